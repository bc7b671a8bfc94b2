package io.millrace.proxy.feature.policy.redirect;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.TestNode;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@ExtendWith(CleanState.class)
final class RedirectPathIT {
    @ParameterizedTest
    @CsvSource({"path: /new, /new?x=1", "path: //new, /new?x=1", "'path: /, scheme: https', https://a/?x=1"})
    void replacesThePathAndKeepsTheQuery(String keys, String location) throws Exception {
        try (TestNode node =
                TestNode.start("listeners: [ { name: web, bind: '127.0.0.1:0', protocol: http, redirect: { %s } } ]\n"
                        .formatted(keys))) {
            assertThat(node.exchange("GET /old/a?x=1 HTTP/1.1\r\nHost: a\r\n\r\n")
                            .fields()
                            .one("Location"))
                    .isEqualTo(location);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            scheme: https                                            | 307
            host: b.test, port: 81                                   | 307
            location: "https://%{host}%{target}"                     | 307
            location: "%{scheme}://b.test%{path}%{query_suffix}"     | 307
            scheme: https, status: 302                               | 302
            scheme: https, path: /login                              | 302
            prefix: /new                                             | 302
            location: "https://b.test/login?next=%{target}"          | 302
            location: "https://b.test"                               | 302
            """)
    void aWriteKeepsItsMethodIfOnlyTheOriginChanges(String keys, int status) throws Exception {
        try (TestNode node =
                TestNode.start("listeners: [ { name: web, bind: '127.0.0.1:0', protocol: http, redirect: { %s } } ]\n"
                        .formatted(keys))) {
            assertThat(node.exchange("POST /a HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nhi")
                            .status())
                    .isEqualTo(status);
            assertThat(EachVersion.HTTP_1.send(node, "DELETE", "/a").status()).isEqualTo(status);
            assertThat(EachVersion.HTTP_1.get(node, "/a").status()).isEqualTo(302);
            assertThat(EachVersion.HTTP_1.send(node, "HEAD", "/a").status()).isEqualTo(302);
        }
    }
}
