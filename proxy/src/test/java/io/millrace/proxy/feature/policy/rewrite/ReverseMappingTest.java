package io.millrace.proxy.feature.policy.rewrite;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.Localhost;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How URLs and cookies are mapped back through a rewrite. */
final class ReverseMappingTest {

    private static final List<EndpointConfig> ENDPOINTS =
            List.of(endpoint("10.0.0.1", "app.svc"), endpoint("fd00::1", null));

    private static EndpointConfig endpoint(String address, String name) {
        return new EndpointConfig(
                new InetSocketAddress(IpLiteral.parseOrNull(address), 8080),
                name,
                null,
                1,
                null,
                null,
                null,
                Localhost.fallbackOf(new InetSocketAddress(IpLiteral.parseOrNull(address), 8080)),
                false,
                null,
                null);
    }

    private static ReverseMapping mapping(String client, String forwarded, ReversePrefix prefix) {
        return new ReverseMapping(false, UrlHost.parse(client), UrlHost.parse(forwarded), ENDPOINTS::stream, prefix);
    }

    private static ReverseMapping tool() {
        return mapping("www.example.com:81", "app.corp.test", ReversePrefix.ofPath("/tool/", "/v2/"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /v2/a?next=/v2/b#c                    | /tool/a?next=/v2/b#c
            http://app.corp.test/v2/a             | http://www.example.com:81/tool/a
            HTTPS://App.Corp.Test:443/v2/         | http://www.example.com:81/tool/
            //app.corp.test/v2/a                  | http://www.example.com:81/tool/a
            http://app.corp.test:8080/other       | http://www.example.com:81/other
            http://app.corp.test?a                | http://www.example.com:81/?a
            http://10.0.0.1:8080/v2/a             | http://www.example.com:81/tool/a
            http://[fd00:0::1]:8080/v2/a          | http://www.example.com:81/tool/a
            http://app.svc:8080/v2/a              | http://www.example.com:81/tool/a
            https://www.example.com:81/v2/a       | https://www.example.com:81/tool/a
            /v2x/a                                |
            v2/a                                  |
            ?a=/v2/                               |
            http://10.0.0.1:9090/v2/a             |
            http://app.corp.test:9090/v2/a        |
            http://app.corp.test.example.net/v2/a |
            http://app.corp.test@example.net/v2/a |
            //example.net/v2/a                    |
            ftp://app.corp.test/v2/a              |
            """)
    void mapsOnlyTheUrlsOfTheBackend(String url, String expected) {
        assertThat(tool().url(url)).isEqualTo(expected == null ? url : expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /api    | /    | /           | /api/
            /api/   | /v2  | /v2         | /api
            /api/   | /    | /a          | /api/a
            /api    | /v2  | /v2/        | /api/
            /       | /v2/ | /v2         | /
            /       | /v2  | /v2//a.test | /a.test
            /       | /v2  | /v2/\\a.test | /a.test
            =/login | /    | /           | /login
            =/login | /    | /home       | /home
            """)
    void mapsEachKindOfPrefix(String matched, String forwarded, String path, String expected) {
        assertThat(mapping("a", "a", ReversePrefix.ofPath(matched, forwarded)).url(path))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            a:8443, http://a:8443/dir/, https://a:8443/dir/
            a:8443, http://a:8443/dir,  https://a:8443/dir
            a,      http://a/dir/,      https://a/dir/
            a,      http://a:443/dir/,  https://a/dir/
            a,      http://a/dir,       http://a/dir
            a,      http://A/dir#x,     http://a/dir#x
            a:8443, http://a:81/dir/,   http://a:81/dir/
            a:8443, http://b:8443/dir/, http://b:8443/dir/
            """)
    void aRedirectKeepsTheClientOnTlsUnlessItsOnlyPurposeIsToLeave(String client, String url, String expected) {
        UrlHost host = UrlHost.parse(client);
        assertThat(new ReverseMapping(true, host, host, ENDPOINTS::stream, null).redirect(url, "/dir"))
                .isEqualTo(expected);
    }

    @Test
    void keepsARedirectToTlsOnTheClientsOwnHost() {
        ReverseMapping withoutPort = mapping("example.com:81", "example.com", null);
        assertThat(withoutPort.url("https://example.com/a")).isEqualTo("https://example.com/a");
        assertThat(withoutPort.url("http://example.com/a")).isEqualTo("http://example.com:81/a");
    }

    @Test
    void aClientWithoutAHostGetsAPathAndAHostOnlyCookie() {
        assertThat(mapping("", "b", null).url("http://b//a.test/")).isEqualTo("/a.test/");
        assertThat(mapping("", "b", null).cookie("a=1; Domain=b; Secure")).isEqualTo("a=1; Secure");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            5; url=/v2/a                      | 5; url=/tool/a
            0;URL='http://app.corp.test/v2/a' | 0;URL='http://www.example.com:81/tool/a'
            0, /v2/a                          | 0, /tool/a
            5                                 | 5
            """)
    void mapsRefresh(String value, String expected) {
        assertThat(tool().refresh(value)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a=1; Path=/v2/x; Domain=app.corp.test; Secure | a=1; Path=/tool/x; Domain=www.example.com; Secure
            a=1;path = /v2;domain=.CORP.test              | a=1;path =/tool/;domain=www.example.com
            a=1; Domain=10.0.0.1                          | a=1; Domain=www.example.com
            Path=/v2/; Path=/; Domain=example.com         |
            a=1; Path=/v2x; Domain=example.net; Domain=   |
            """)
    void mapsCookies(String value, String expected) {
        assertThat(tool().cookie(value)).isEqualTo(expected == null ? value : expected);
    }

    @Test
    void aCookieForTheWholeBackendCoversTheBarePrefix() {
        assertThat(mapping("a", "a", ReversePrefix.ofPath("/tool", "/")).cookie("a=1; Path=/"))
                .isEqualTo("a=1; Path=/tool");
    }

    @Test
    void aHostCookieKeepsThePathThatBrowsersRequire() {
        ReverseMapping mapping = mapping("a", "a", ReversePrefix.ofPath("/tool/", "/"));
        assertThat(mapping.cookie("a=1; Path=/")).isEqualTo("a=1; Path=/tool/");
        assertThat(mapping.cookie("__Host-a=1; Path=/")).isEqualTo("__Host-a=1; Path=/");
    }

    @Test
    void aChangedUrlAlwaysLeadsToTheClientsHost() {
        String[] pieces = {"/", "/", "/v2", "\\", "\t", "http:", "//b", "x.test", "@", "?", "#", ":", ";", "=", "["};
        for (int seed = 0; seed < 3000; seed++) {
            Random random = new Random(seed);
            String text = random.ints(random.nextInt(7), 0, pieces.length)
                    .mapToObj(index -> pieces[index])
                    .collect(Collectors.joining());
            ReverseMapping mapping = mapping(random.nextBoolean() ? "a" : "", "b", ReversePrefix.ofPath("/", "/v2"));
            String mapped = mapping.url(text);
            if (!mapped.equals(text)) {
                assertThat(mapped).as("seed %d", seed).matches("http://a/.*|/(?![/\\\\\t]).*");
            }
            assertThat(mapping.cookie("a=1; Domain=x" + text))
                    .as("seed %d", seed)
                    .isEqualTo("a=1; Domain=x" + text);
        }
    }
}
