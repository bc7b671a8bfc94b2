package io.millrace.healthcheck.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EnvironmentProxyTest {

    private static String route(Map<String, String> environment, String url) {
        EnvironmentProxy proxy = new EnvironmentProxy(environment, ProxySelector.of(null));
        return proxy.select(URI.create(url)).get(0).address() instanceof InetSocketAddress address
                ? address.getHostString() + ":" + address.getPort()
                : "direct";
    }

    @Test
    void eachSchemeHasItsVariableAndLowerCaseWins() {
        Map<String, String> environment = Map.of("https_proxy", "a:1", "HTTPS_PROXY", "b:2", "HTTP_PROXY", "c:3");

        assertThat(route(environment, "https://x.test")).isEqualTo("a:1");
        assertThat(route(environment, "http://x.test")).isEqualTo("c:3");
        assertThat(route(environment, "socket://x.test:80")).isEqualTo("direct");
        assertThat(route(Map.of("https_proxy", "a:1"), "http://x.test")).isEqualTo("direct");
    }

    @ParameterizedTest
    @CsvSource({
        "http://squid:3128/, squid:3128",
        "my_proxy, my_proxy:80",
        "http://ann:p%40ss@[2001:db8::1]:8080, [2001:db8::1]:8080",
        "socks5://squid:1080, direct",
        "https://squid:3128, direct",
        "http://squid:65536, direct",
        "http://ann:12/34@squid:3128, direct",
        "http://ann:12#34@squid:3128, direct",
        "http:///, direct"
    })
    void readsTheProxyUrl(String value, String expected) {
        assertThat(route(Map.of("https_proxy", value), "https://x.test")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                 | http://localhost:9900    | true
            ''                 | http://127.0.0.5         | true
            ''                 | http://[::1]:9900        | true
            ''                 | http://a.test            | false
            ', ,'              | http://a.test.           | false
            *                  | http://192.0.2.1         | true
            b.test, A.test     | http://x.a.TEST.         | true
            .a.test            | http://a.test            | true
            *.a.test           | http://x.a.test          | true
            a.test             | http://ba.test           | false
            a.test:80          | http://a.test            | true
            a.test:443         | http://a.test            | false
            2.1                | http://192.0.2.1         | false
            192.0.2.1          | http://192.0.2.1:8       | true
            192.0.2.0/25       | http://192.0.2.127       | true
            192.0.2.0/25       | http://192.0.2.128       | false
            192.0.2.1/33       | http://192.0.2.1         | false
            2001:db8::/32      | http://[2001:db8:1::1]   | true
            [2001:db8::1]:8080 | http://[2001:db8::1]:8080 | true
            ::/0               | http://192.0.2.1         | false
            """)
    void thisMachineAndTheHostsOfNoProxyAreCalledDirectly(String noProxy, String url, boolean direct) {
        assertThat(route(Map.of("http_proxy", "p:1", "no_proxy", noProxy), url)).isEqualTo(direct ? "direct" : "p:1");
    }

    @Test
    void noValueSendsLoopbackCallsToAProxyOrThrows() {
        List<String> pieces =
                List.of("http://", "a", ".", ":", "/", "@", "[", "]", "::1", "%", "99999", "8", ",", "*", "10.0.0.1");
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 1000; i++) {
            String value = random.ints(random.nextInt(6), 0, pieces.size())
                    .mapToObj(pieces::get)
                    .collect(Collectors.joining());
            Map<String, String> environment = Map.of("http_proxy", value, "https_proxy", "p:1", "no_proxy", value);
            assertThat(route(environment, "http://127.0.0.1")).as(value).isEqualTo("direct");
            assertThat(route(environment, "https://192.0.2.1")).as(value).isIn("direct", "p:1");
        }
    }
}
