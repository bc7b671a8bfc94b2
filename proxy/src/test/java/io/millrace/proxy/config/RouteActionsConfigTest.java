package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.policy.PolicyConfig;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rules that hold for all actions and policies of a route. */
public class RouteActionsConfigTest {

    private static String file(String routeKeys) {
        return "listeners:\n  - { name: w, bind: \":80\", protocol: http, routes: [\n      { " + routeKeys
                + " } ] }\npools: [ { name: p, endpoints: [ 10.0.0.1:80 ] } ]";
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            name: a                                                          | missing key "pool"
            pool: p, respond: {}                                             | respond beside pool
            """)
    void reportsAMistakeOnceWithItsPosition(String routeKeys, String message) {
        assertMistake(routeKeys, message);
    }

    /** Asserts that a route with these keys has one problem. */
    public static void assertMistake(String routeKeys, String message) {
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
