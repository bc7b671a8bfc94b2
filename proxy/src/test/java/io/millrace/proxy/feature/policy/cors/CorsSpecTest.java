package io.millrace.proxy.feature.policy.cors;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.RouteActionsConfigTest;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CorsSpecTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            credentials: true                       | missing key
            origins: "https://a.test/"              | without a path
            origins: "https://*a.test"              | without a path
            origins: "https://a.test:70000"         | 65535
            origins: "*", methods: "GET, PUT"       | one method
            origins: "*", credentials: true         | every website
            origins: "https://*", credentials: true | every website
            origins: "null", credentials: true      | every website
            """)
    void reportsAMistakeOnce(String keys, String message) {
        RouteActionsConfigTest.assertMistake("pool: p, cors: { " + keys + " }", message);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            HTTPS://A.test:443, https://a.test,      true
            https://a.test:80,  https://a.test,      false
            https://a.test,     http://a.test,       false
            https://*,          https://a.test,      true
            https://*,          https://a.test:8443, false
            https://*.a.test,   https://az09.a.test, true
            *,                  http://[::1]:81,     true
            *,                  'http://a, http://b', false
            """)
    void schemeAndPortCount(String pattern, String origin, boolean matches) {
        assertThat(OriginPattern.of(pattern).matches(origin, true)).isEqualTo(matches);
    }

    @Test
    void aWildcardAgreesWithARegularExpression() {
        List<String> pieces = List.of("x", "x.y", ".a.test", "a.test", "/", "@", ":1");
        OriginPattern pattern = OriginPattern.of("https://*.a.test");
        Random random = new Random(1);
        int matched = 0;
        for (int i = 0; i < 2000; i++) {
            String origin = random.ints(i % 5, 0, pieces.size())
                    .mapToObj(pieces::get)
                    .collect(Collectors.joining("", "https://", ""));
            assertThat(pattern.matches(origin, false))
                    .as(origin)
                    .isEqualTo(origin.matches("https://[a-z.]+\\.a\\.test"));
            assertThat(pattern.matches(origin, true)).as(origin).isEqualTo(origin.matches("https://[a-z]+\\.a\\.test"));
            matched += pattern.matches(origin, true) ? 1 : 0;
        }
        assertThat(matched).isPositive();
    }
}
