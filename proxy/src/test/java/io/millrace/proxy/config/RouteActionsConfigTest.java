package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of header edits, redirects, fixed responses, rewrites, splits and limits. */
class RouteActionsConfigTest {

    private static String file(String routeKeys) {
        return "listeners:\n  - { name: w, bind: \":80\", protocol: http, routes: [\n      { " + routeKeys
                + " } ] }\npools: [ { name: p, endpoints: [ 10.0.0.1:80 ] } ]";
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            name: a                                                          | missing key "pool"
            pool: p, respond: {}                                             | respond beside pool
            pool: p, request-headers: { set: { Content-Length: 1 } }         | framing or hop-by-hop header
            pool: p, response-headers: { remove: [ connection ] }            | framing or hop-by-hop header
            pool: p, request-headers: { add: { Host: a } }                   | cannot add or remove
            pool: p, request-headers: { set: { "A b": c } }                  | not valid
            pool: p, request-headers: { set: { A: "b\\r\\nC: d" } }          | not valid
            pool: p, request-headers: { set: { A: b, a: c } }                | duplicate header
            pool: p, request-headers: { set: { A: "%{clinet}" } }            | %{client}
            pool: p, request-headers: { set: { A: "%{status}" } }            | known only in response-headers
            pool: p, response-headers: { set: { A: "%{bytes_out}" } }        | known only in the access log
            pool: p, request-headers: { remove: [ "*" ] }                    | not valid
            pool: p, request-headers: { status: 200, remove: A }             | unknown key "status"
            pool: p, response-headers: { status: 399-200, remove: A }        | not a status
            pool: p, response-headers: [ { status: 200 }, { remove: A } ]    | status without edits
            pool: p, response-headers: [ remove ]                            | wrong type
            pool: p, response-headers: { sett: { A: b } }                    | did you mean "set"
            redirect: { status: 301 }                                        | redirect to the same URL
            redirect: { scheme: https, status: 304 }                         | not a redirect status
            redirect: { location: /a, port: 1 }                              | port beside location
            redirect: { host: "%{header.to}" }                               | no other variable
            redirect: { location: "https://a.test%{header.to}" }             | no variable in the host
            redirect: { location: "%{header.to}" }                           | no variable in the host
            redirect: { location: "//%{path}" }                              | no variable in the host
            redirect: { prefix: / }, rewrite: { host: a }                    | rewrite has no effect on redirect
            respond: { status: 204, body: a }                                | body with status 204
            respond: { status: 101 }                                         | out of range
            pool: p, rewrite: {}                                             | nothing to rewrite
            pool: p, rewrite: { prefix: /a/.. }                              | dot segment
            pool: p, rewrite: { regex: a }                                   | missing key "to"
            pool: p, rewrite: { regex: "(a)", to: /$2 }                      | unknown group
            pool: p, rewrite: { regex: "(?=a)", to: / }                      | RE2 syntax
            pool: p, match: { path-regex: a }, rewrite: { prefix: / }        | matches no prefix
            split: [ { pool: p, weight: 0 } ]                                | all weights are 0
            split: [ { pool: p }, { pool: p } ]                              | duplicate pool
            split: [ { pool: q } ]                                           | unknown pool
            pool: p, max-body: 0                                             | off or a size
            pool: p, retries: { statuses: [ 200 ] }                          | out of range
            """)
    void reportsAMistakeOnceWithItsPosition(String routeKeys, String message) {
        assertThat(ConfigReaderTest.invalid(file(routeKeys)))
                .singleElement()
                .asString()
                .matches("t\\.yaml:3:[0-9]+: .*")
                .contains(message);
    }

    @Test
    void describesPoliciesInTheirOrderWithoutHeaderValues() {
        RouteConfig route =
                ConfigReaderTest.valid(file("""
                        split: [ { pool: p, weight: 5% } ], retries: { statuses: 503 }, max-body: 1KiB, \
                        timeouts: { request: off, response-head: 5m }, rewrite: { prefix: /, host: h }, \
                        request-headers: { set: { Authorization: secret }, remove: X-* }""")).listeners().get(0).routes().get(0);

        assertThat(route.action().describe()).isEqualTo("split: pool p weight 5");
        assertThat(route.policies().all())
                .map(PolicyConfig::describe)
                .containsExactly(
                        "split: pool p weight 5",
                        "max-body: 1024 bytes",
                        "rewrite: prefix to /, host to h",
                        "request-headers: remove X-*, set Authorization",
                        "timeouts: request off, response-head 300s",
                        "retries: 2, also for statuses [503]");
    }

    @Test
    void readsResponseHeadersAsOneMappingOrAsAList() {
        for (String mapping : List.of("{}", "{ remove: A }", "{ status: 2xx, add: { A: b } }")) {
            assertThat(ConfigReaderTest.valid(file("pool: p, response-headers: " + mapping)))
                    .isEqualTo(ConfigReaderTest.valid(file("pool: p, response-headers: [ " + mapping + " ]")));
        }
        String list = "pool: p, response-headers: [ { add: { A: b } }, { status: [ 2xx, 304 ], remove: A } ]";
        assertThat(ConfigReaderTest.valid(file(list))
                        .listeners()
                        .get(0)
                        .routes()
                        .get(0)
                        .policies()
                        .all())
                .map(PolicyConfig::describe)
                .containsExactly("response-headers: add A, remove A if status 200-299 or 304");
    }

    @Test
    void needsPoolsOnlyIfAListenerNamesOne() {
        String listener = "listeners: [ { name: w, bind: \":80\", protocol: http, ";

        assertThat(ConfigReaderTest.valid(listener + "redirect: { scheme: https } } ]")
                        .pools())
                .isEmpty();
        assertThat(ConfigReaderTest.invalid(listener + "routes: [ { split: [ { pool: p } ] } ] } ]"))
                .singleElement()
                .asString()
                .contains("missing key \"pools\"");
    }

    @Test
    void refusesActionsWhereNoHttpIsRead() {
        assertThat(ConfigReaderTest.invalid(file("respond: {}").replace("http", "tls-passthrough")))
                .singleElement()
                .asString()
                .contains("http only key \"respond\"");
    }
}
