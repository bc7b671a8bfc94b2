package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.testing.TestNode;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CookieSuffixesTest {
    private static final String CONFIG = """
            listeners:
              - { name: web, bind: "127.0.0.1:80", protocol: http, route-order: %s, routes: [ %s ] }
              - { name: other, bind: "127.0.0.1:81", protocol: http, routes: [ { match: { host: port.test }, pool: c } ] }
            pools:
              - { name: a, affinity: { cookie: %s }, endpoints: [ %s ] }
              - { name: b, affinity: { cookie: %s }, endpoints: [ %s ] }
              - { name: c, affinity: { cookie: LB }, endpoints: [ 10.0.0.1:80 ] }
              - { name: plain, endpoints: [ 10.0.0.1:80 ] }
            """;
    private static final String ENDPOINT = "10.0.0.1:80";
    private static final String ONE_HOST = "a.test/x=a a.test/=b";

    private final CookieSuffixes suffixes = new CookieSuffixes();

    /** From {@code HOST/PATH=POOL}, with {@code +} between the pools of a split. */
    private static String routes(String text) {
        return text.replaceAll("(\\S*?)(/\\S*)=(\\S+) ?", "{ match: { host: '$1', path: $2 }, pool: $3 }, ")
                .replace("host: '', ", "")
                .replaceAll("pool: (\\w)\\+(\\w)", "split: [ { pool: $1, weight: 1 }, { pool: $2, weight: 1 } ]");
    }

    private static Config config(String order, String routes) {
        return TestNode.config(1, CONFIG.formatted(order, routes(routes), "LB", ENDPOINT, "LB", ENDPOINT));
    }

    private String suffixed(Config config) {
        return String.join(" ", suffixes.of(config).stream().sorted().toList());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            specific | a.test/x=a a.test/=b             | a b
            specific | a.test/=a b.test/=b              | ''
            specific | a.test/=a /=b                    | b c
            specific | port.test/=a                     | a c
            specific | a.b.test/x=a *.b.test/=b         | a b
            specific | a.b.test/x=a a.b.test/=plain *.b.test/=b | ''
            specific | *.b.test/x=b a.b.test/=a         | ''
            file     | *.b.test/x=b a.b.test/=a         | a b
            file     | a.b.test/=a *.b.test/x=b         | ''
            specific | a.test/=a+b a.test/x=b+a         | ''
            specific | a.test/=a+b a.test/x=c           | c
            specific | a.test/=a+b a.test/x=a           | a b
            """)
    void poolsGetASuffixIfOneBrowserCanAlternateBetweenThem(String order, String routes, String expected) {
        assertThat(suffixed(config(order, routes))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a.test/x=a a.test/=b | LB                           | LB2                          | ''
            a.test/x=a a.test/=b | { name: LB, path: /x }       | LB                           | ''
            a.test/x=a a.test/=b | { name: LB, domain: test }   | LB                           | ''
            a.test/x=a a.test/=b | { name: LB, domain: a.test } | LB                           | a b
            a.test/=a b.test/=b  | { name: LB, domain: test }   | { name: LB, domain: TEST }   | a b
            a.test/x=a a.test/=b | { name: LB, mode: prefix }   | LB                           | b
            """)
    void soItDependsOnTheirCookies(String routes, String ofA, String ofB, String expected) {
        String text = CONFIG.formatted("specific", routes(routes), ofA, ENDPOINT, ofB, ENDPOINT);
        assertThat(suffixed(TestNode.config(1, text))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"one, one, ''", "one, two, a b"})
    void poolsWithACommonFixedValueShareTheirCookie(String ofA, String ofB, String expected) {
        String fixed = "{ address: 10.0.0.1:80, cookie: %s }";
        String text =
                CONFIG.formatted("specific", routes(ONE_HOST), "LB", fixed.formatted(ofA), "LB", fixed.formatted(ofB));
        assertThat(suffixed(TestNode.config(1, text))).isEqualTo(expected);
    }

    @Test
    void theChoiceFollowsTheRoutesAndIsNotRepeatedWithoutAChange() {
        Config shared = config("specific", ONE_HOST);
        Set<String> first = suffixes.of(shared);

        assertThat(suffixes.of(shared)).isSameAs(first).containsOnly("a", "b");
        assertThat(suffixes.of(config("specific", "a.test/=a"))).isEmpty();
    }
}
