package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.AdminConfig;
import io.millrace.proxy.config.value.FileRef;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import java.net.InetAddress;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who may call the admin API. */
final class AccessTest {
    private static final String TOKEN = "t".repeat(32);

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            false | Host: localhost                                 | anonymous
            false | Host: 127.0.0.1:9000~Origin: http://127.0.0.1:9000 | anonymous
            false | Host: [::1]                                     | anonymous
            false | Host: [::1]:9000                                | anonymous
            false | Host: other.test:9000                           | 403
            false | Host: localhost:x                               | 403
            false | Host: localhost~Origin: http://other.test       | 403
            false | Host: localhost~Host: localhost                 | 400
            false | Accept: */*                                     | 400
            true  | Host: other.test~Authorization: Bearer TOKEN    | ann
            true  | Host: localhost~Authorization: Bearer TOKENx    | 401
            true  | Host: localhost~Authorization: Digest TOKEN     | 401
            true  | Host: localhost                                 | 401
            """)
    void namesTheCallerOrRefuses(boolean withTokens, String headers, String expected) {
        AdminConfig config =
                new AdminConfig(null, withTokens ? new FileRef(Path.of("tokens"), null) : null, null, null);
        Access access = new Access(config, withTokens ? Tokens.of("ann " + TOKEN, false) : null, null);
        HttpRequest request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, "/");
        for (String line : headers.replace("TOKEN", TOKEN).split("~", -1)) {
            String[] header = line.split(": ", 2);
            request.headers().add(header[0], header[1]);
        }

        assertThat(callerOrStatus(access, request)).isEqualTo(expected);
    }

    @Test
    void http10MayOmitTheHostButNotNameAForeignOne() {
        Access access = new Access(new AdminConfig(null, null, null, null), null, null);
        HttpRequest request = new DefaultHttpRequest(HttpVersion.HTTP_1_0, HttpMethod.GET, "/");
        assertThat(callerOrStatus(access, request)).isEqualTo("anonymous");

        request.headers().add("Host", "other.test");
        assertThat(callerOrStatus(access, request)).isEqualTo("403");
    }

    @Test
    void aClientCertificateReplacesTheToken() throws Problem {
        AdminConfig config = new AdminConfig(null, new FileRef(Path.of("tokens"), null), null, null);
        Access access = new Access(config, Tokens.of("ann " + TOKEN, false), null);
        InetAddress from = InetAddress.getLoopbackAddress();

        assertThat(access.caller(EmptyHttpHeaders.INSTANCE, "bob", from).name()).isEqualTo("bob");
        assertThatThrownBy(() -> access.caller(EmptyHttpHeaders.INSTANCE, null, from))
                .hasMessageContaining("Bearer");
    }

    private static String callerOrStatus(Access access, HttpRequest request) {
        try {
            access.refuseForeign(request);
            return access.caller(request.headers(), null, InetAddress.getLoopbackAddress())
                    .name();
        } catch (Problem refused) {
            return String.valueOf(refused.status().code());
        }
    }
}
