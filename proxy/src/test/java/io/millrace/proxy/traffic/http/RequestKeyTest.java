package io.millrace.proxy.traffic.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.backend.pool.KeyRule;
import io.millrace.proxy.backend.pool.SourceKey;
import io.millrace.proxy.config.HashConfig;
import io.millrace.proxy.config.HashConfig.On;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestKeyTest {
    private static final HeadRules RULES = new HeadRules(65_536, 1_024, 100, HeadRules.UnderscoreNames.DROP);
    private static final InetSocketAddress ADDRESS = new InetSocketAddress("192.0.2.7", 4000);
    private static final Client CLIENT = Client.of(ADDRESS, ADDRESS);

    private static long key(On on, String name, String request) {
        RequestHead head = new RequestHead(RULES);
        byte[] bytes = request.getBytes(US_ASCII);
        System.arraycopy(bytes, 0, head.room(bytes.length), head.filled(), bytes.length);
        head.fed(bytes.length);
        assertThat(head.advance()).as(request).isEqualTo(Progress.COMPLETE);
        return RequestKey.of(KeyRule.of(new HashConfig(on, name, 1.25)), head, CLIENT);
    }

    private static long text(String value) {
        byte[] bytes = value.getBytes(US_ASCII);
        return HashKey.of(bytes, 0, bytes.length);
    }

    private static long source() {
        return SourceKey.of(ADDRESS.getAddress()).hash();
    }

    private static String get(String target, String... lines) {
        return "GET " + target + " HTTP/1.1\r\nHost: a\r\n" + String.join("", lines) + "\r\n";
    }

    @Test
    void aHeaderIsFoundInAnyCaseAndTheFirstOneCounts() {
        String request = get("/", "X-User-Id: nobody\r\n", "X-User: \r\n", "x-uSER:  bob \r\n", "X-User: eve\r\n");
        assertThat(key(On.HEADER, "X-User", request)).isEqualTo(text("bob"));
    }

    @Test
    void aHeaderThatIsNotForwardedIsNone() {
        String request = get("/", "Connection: X-User\r\n", "X-User: eve\r\n");
        assertThat(key(On.HEADER, "X-User", request)).isEqualTo(source());
    }

    @ParameterizedTest
    @CsvSource({
        "'session=abc', abc",
        "'a=1; session=abc; b=2', abc",
        "'a=1;session=abc', abc",
        "'xsession=no; session=abc', abc",
        "'session=abc; session=def', abc",
        "'session=a=b', a=b",
        "'Session=no; session=\"abc\"', '\"abc\"'",
    })
    void aCookieIsFoundAmongOthersAsItIsWritten(String cookies, String value) {
        assertThat(key(On.COOKIE, "session", get("/", "Cookie: " + cookies + "\r\n")))
                .isEqualTo(text(value));
    }

    @Test
    void aCookieIsFoundInTheSecondField() {
        String request = get("/", "Cookie: a=1\r\n", "Cookie: session=abc\r\n");
        assertThat(key(On.COOKIE, "session", request)).isEqualTo(text("abc"));
    }

    @ParameterizedTest
    @CsvSource({
        "/?user=bob, bob",
        "/p?a=1&user=bob&b=2, bob",
        "/?user=b%6Fb, b%6Fb",
        "/?xuser=no&user=bob, bob",
        "/?user=a=b, a=b",
        "http://other/?user=bob, bob",
        "http://other?user=bob, bob",
    })
    void aQueryParameterIsFoundAsItIsWritten(String target, String value) {
        assertThat(key(On.QUERY, "user", get(target))).isEqualTo(text(value));
    }

    @ParameterizedTest
    @CsvSource({"/a/b, /a/b", "/a/b?c=d, /a/b", "http://other, /", "http://other?x, /", "http://other/y, /y"})
    void thePathIsWhatComesBeforeTheQuery(String target, String path) {
        assertThat(key(On.PATH, null, get(target))).isEqualTo(text(path));
    }

    @ParameterizedTest
    @CsvSource({
        "HEADER, /, ''",
        "HEADER, /, 'session:'",
        "HEADER, /, 'sessions: x'",
        "COOKIE, /, ''",
        "COOKIE, /, 'Cookie: session='",
        "COOKIE, /, 'Cookie: session'",
        "COOKIE, /, 'Cookie: sessio=n; =;;'",
        "COOKIE, /, 'Cookie: sessions=x'",
        "QUERY, /, ''",
        "QUERY, /?, ''",
        "QUERY, /?session, ''",
        "QUERY, /?session=, ''",
        "QUERY, /?session=&a=b, ''",
        "QUERY, /session=a, ''",
        "SOURCE, /?session=a, 'session: b'",
    })
    void theClientsAddressStandsInForWhatIsMissing(On on, String target, String line) {
        String name = on == On.SOURCE ? null : "session";
        String request = line.isEmpty() ? get(target) : get(target, line + "\r\n");
        assertThat(key(on, name, request)).isEqualTo(source());
    }
}
