package io.millrace.proxy.config.spec;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReaderTest;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.Samples;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of matches and access lists. */
public final class GuardSpecsTest {

    /** The keys of the first route begin at line 7, column 20. */
    public static String file(String... routes) {
        StringBuilder file = new StringBuilder("""
                pools: [ { name: p, endpoints: [ a:80 ] } ]
                listeners:
                  - name: l
                    bind: 80
                    protocol: http
                    routes:
                """);
        for (String route : routes) {
            file.append("      - { pool: p, ").append(route).append(" }\n");
        }
        return file.toString();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            match: { path-regex: "(" }                             | 41 | missing closing )
            match: { path: /a, path-regex: b }                     | 51 | path-regex beside path
            match: { host: [ a, "b c" ] }                          | 40 | not valid "b c"
            match: { path: [] }                                    | 35 | empty list
            match: { path: [ /a, /a/ ] }                           |  9 | duplicate match
            match: { method: "GET, POST" }                         | 37 | a method such as GET
            match: { headers: { a: 1, A: 2 } }                     | 46 | duplicate name "a"
            match: { headers: { a: } }                             | 42 | no value
            match: { headers: [ a ] }                              | 38 | wrong type
            match: { query: { a: { regex: b, present: true } } }   | 41 | not one condition
            access: {}                                             | 28 | empty access
            access: { allow: 10.0.0.1/8 }                          | 37 | 10.0.0.0/8
            """)
    void reportsAMistakeOnceWithItsPosition(String keys, int column, String message) {
        assertMistake(keys, column, message);
    }

    /** Asserts that a route with these keys has one problem. */
    public static void assertMistake(String keys, int column, String message) {
        assertThat(Samples.problems(file(keys), Map.of()))
                .singleElement()
                .asString()
                .startsWith("t.yaml:7:" + column + ": ")
                .contains(message);
    }

    @Test
    void routesMayShareAPathOnlyWithDifferentConditions() {
        String get = "match: { path: /a, method: [ GET, HEAD ] }";
        assertThat(ConfigReaderTest.valid(file(get, "match: { path: /a }"))
                        .listeners()
                        .get(0)
                        .routes())
                .extracting(RouteConfig::label)
                .containsExactly("/a[GET,HEAD]", "/a");
        assertThat(Samples.problems(file(get, "match: { path: [ /b, /a/ ], method: [ head, get ] }"), Map.of()))
                .singleElement()
                .asString()
                .contains("duplicate match");
    }

    @Test
    void theLabelOfALongListIsShortened() {
        RouteConfig route = ConfigReaderTest.valid(file("match: { host: [ a, b, c, d, e ], path: /x }"))
                .listeners()
                .get(0)
                .routes()
                .get(0);

        assertThat(route.label()).isEqualTo("a,b,c,d,.../x");
        assertThat(route.host()).isEqualTo("a,b,c,d,e");
    }

    @Test
    void theAdminApiHidesTheValuesOfConditions() {
        String shown = Samples.valid(file("match: { headers: { X-Token: hunter2 } }"), Map.of())
                .text()
                .withoutSecrets()
                .toString();

        assertThat(shown).contains("X-Token").doesNotContain("hunter2");
    }
}
