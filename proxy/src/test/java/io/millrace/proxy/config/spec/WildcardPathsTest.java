package io.millrace.proxy.config.spec;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReaderTest;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.Samples;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Asterisks in the match of a route. */
final class WildcardPathsTest {

    private static String file(String... matches) {
        return Stream.of(matches)
                .map(match -> "      - { match: { " + match + " }, pool: p }\n")
                .collect(Collectors.joining("", """
                        pools: [ { name: p, endpoints: [ a:80 ] } ]
                        listeners:
                          - name: l
                            bind: 80
                            protocol: http
                            routes:
                        """, ""));
    }

    private static List<RouteConfig> routes(String file) {
        return ConfigReaderTest.valid(file).listeners().get(0).routes();
    }

    @ParameterizedTest
    @CsvSource({"/api/*, /api/", "/api/**, /api/", "/*, /", "=/api/*, =/api/*"})
    void readAFinalWildcardAsAPrefix(String written, String meant) {
        String file = file("path: " + written);

        assertThat(routes(file)).extracting(RouteConfig::path).containsExactly(meant);
        assertThat(Samples.warnings(file)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"/api", "/api/"})
    void keepItBesideThatPrefix(String prefix) {
        String file = file("path: /api/*", "path: " + prefix);

        assertThat(routes(file)).extracting(RouteConfig::path).containsExactly("/api/*", prefix);
    }

    @Test
    void ignoreThePrefixesOfOtherHosts() {
        assertThat(routes(file("path: /api/*, host: a", "path: /api/, host: b")))
                .extracting(RouteConfig::path)
                .containsExactly("/api/", "/api/");
    }

    @ParameterizedTest
    @CsvSource({"/api*", "/*.php", "/a/*/b", "/api/.*"})
    void warnOfOtherAsterisksInAnOpenRoute(String path) {
        String file = file("path: " + path);

        assertThat(routes(file)).extracting(RouteConfig::path).containsExactly(path);
        assertThat(Samples.warnings(file)).singleElement().asString().contains("matches only a literal asterisk");
    }

    @Test
    void readAnAsteriskAsAnyHostAndDropTheFinalDotOfAHost() {
        assertThat(routes(file("host: '*'", "host: API.Example.")))
                .extracting(RouteConfig::host)
                .containsExactly(null, "api.example");
    }
}
