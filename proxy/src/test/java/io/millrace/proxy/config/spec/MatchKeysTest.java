package io.millrace.proxy.config.spec;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.Samples;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Mistakes and warnings around the order of routes and the keys that depend on it. */
final class MatchKeysTest {

    private static String file(String listener, String routes) {
        return """
                pools: [ { name: p, endpoints: a:1 } ]
                listeners: { name: l, bind: 80, %s, routes: [ %s ] }
                """.formatted(listener.replace("FILE", "route-order: file"), routes.replace(" >", ", pool: p"));
    }

    private static String read(String listener, String routes) {
        return ConfigReader.read("t.yaml", file(listener, routes)) instanceof ConfigReader.Invalid invalid
                ? invalid.problems().toString()
                : "valid";
    }

    @ParameterizedTest(name = "{0}: {1}")
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            http                  | path-prefix: /a                           | route-order: file on the listener
            http                  | path-suffix: .a                           | route-order: file on the listener
            http                  | host-regex: a                             | route-order: file on the listener
            http                  | path: /a, ignore-case: true               | route-order: file on the listener
            http                  | scheme: http, source: 10.0.0.0/8, not: { path-suffix: .a } | valid
            http, FILE            | path-prefix: a                            | a percent-encoded start of a path
            http, FILE            | path-suffix: '%2'                         | a percent-encoded end of a path
            http, FILE            | host: a, ignore-case: true                | ignore-case without a path
            http, FILE            | not: { not: { host: a } }                 | unknown key "not"
            http                  | raw: { query: '' }, file-exists: missing  | valid
            http                  | raw: { path: /a }                         | target or query
            http                  | file-exists: ''                           | a file path
            tls-passthrough, FILE | raw: { query: a }                         | raw of a route by server name
            http, FILE            | not: {}                                   | excludes every request
            http, FILE            | not: []                                   | empty list
            http, FILE            | not: [ a, { path: b } ]                   | not[1].path: not valid
            http, FILE            | source: office                            | unknown network
            http, FILE            | headers: { A: { prefix: a, suffix: b } }  | not one condition
            http, FILE            | headers: { A: { ignore-case: true } }     | not one condition
            http, route-order: x  | path-prefix: /a                           | unknown value
            tls-passthrough, FILE | host-regex: a, not: { source: 10.0.0.0/8 } | valid
            tls-passthrough, FILE | not: { scheme: http }                     | scheme of a route by server name
            tls-passthrough, path-form: raw | host: a                         | http only key
            tcp, FILE             | host: a                                   | route-order of a tcp listener
            """)
    void namesTheMistake(String listener, String match, String expected) {
        String outcome = read("protocol: " + listener, "{ match: { " + match + " } > }");

        assertThat(outcome).contains(expected);
        assertThat(outcome.equals("valid")).isEqualTo(expected.equals("valid"));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            location: 'https://a$1'                              | unknown group $1
            location: /$2, regex: (a)                            | unknown group $2
            location: 'https://$1.a', regex: (a)                 | no variable in the host
            location: 'https://a%{query_suffix}%{header.x}'      | no variable in the host
            scheme: https, regex: (a)                            | missing key "location"
            """)
    void refusesARedirectWhoseGroupsAreMissingOrChooseTheHost(String redirect, String expected) {
        assertThat(read("protocol: http", "{ redirect: { " + redirect + " } }")).contains(expected);
    }

    @Test
    void equalRoutesInFileOrderGetNamesOfTheirOwnAndAWarning() {
        String routes = "{ match: { host: a } > }, { match: { host: a } > }, { name: a > }";
        ConfigReader.Valid valid =
                (ConfigReader.Valid) ConfigReader.read("t.yaml", file("protocol: http, FILE", routes));

        assertThat(valid.config().listeners().get(0).routes())
                .extracting(RouteConfig::label)
                .containsExactly("a#2", "a#3", "a");
        assertThat(valid.warnings()).singleElement().asString().contains("routes[1]", "never match: routes[0]");
    }

    @Test
    void doesNotCallARouteUnreachableThatAnotherFormReaches() {
        assertThat(Samples.warnings(file(
                        "protocol: http, path-form: raw", "{ match: { path: /a } > }, { match: { path: /%61 } > }")))
                .isEmpty();
        assertThat(Samples.warnings(file("protocol: http, path-form: decoded", "{ match: { path-regex: a b } > }")))
                .isEmpty();
    }
}
