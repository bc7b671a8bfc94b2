package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.tls.keys.Loading;
import java.util.List;
import org.junit.jupiter.api.Test;

class CookieClashesTest {

    private static final String ONE_AND_TWO_OF =
            "pools one and two: each gives clients of %s a cookie LB, in place of that of the other (expected: a name for each)";

    /**
     * What is warned of.
     *
     * @param routes of a listener; a second one has those of {@code others}
     * @param cookies of the pools one and two
     */
    private static List<String> warnings(String routes, String others, String... cookies) {
        String text = """
                listeners:
                  - { name: web, bind: "127.0.0.1:80", protocol: http, routes: [ %s ] }
                  - { name: other, bind: "127.0.0.1:81", protocol: http, routes: [ %s, { match: { host: x.test }, pool: plain } ] }
                pools:
                  - { name: one, affinity: { cookie: %s }, zones: [ { name: z, endpoints: [ 10.0.0.1:80 ] } ] }
                  - { name: two, affinity: { cookie: %s }, zones: [ { name: z, endpoints: [ 10.0.0.1:80 ] } ] }
                  - { name: plain, zones: [ { name: z, endpoints: [ 10.0.0.1:80 ] } ] }
                """.formatted(routes, others, cookies[0], cookies[1]);
        Loading loading = new Loading();
        CookieClashes.warn(((ConfigReader.Valid) ConfigReader.read("t.yaml", text)).config(), loading);
        return loading.warnings();
    }

    private static String route(String host, String path, String pool) {
        return "{ match: { host: \"" + host + "\", path: " + path + " }, pool: " + pool + " }";
    }

    @Test
    void poolsThatShareAHostUndoEachOthersCookies() {
        String shared = route("a.test", "/x", "one") + ", " + route("a.test", "/", "two");
        String twice = shared + ", " + route("b.test", "/x", "one") + ", " + route("b.test", "/", "two");
        assertThat(warnings(twice, shared, "LB", "LB")).containsExactly(ONE_AND_TWO_OF.formatted("a.test"));
        assertThat(warnings(shared, shared, "LB", "LB2")).as("another name").isEmpty();
        assertThat(warnings(shared, shared, "LB", "{ name: LB, path: /x }"))
                .as("another path")
                .isEmpty();
    }

    @Test
    void portsAreOneHost() {
        assertThat(warnings(route("a.test", "/", "one"), route("a.test", "/", "two"), "LB", "LB"))
                .containsExactly(ONE_AND_TWO_OF.formatted("a.test"));
    }

    @Test
    void hostsOfTheirOwnAreFine() {
        String hosts = route("a.test", "/", "one") + ", " + route("b.test", "/", "two");
        assertThat(warnings(hosts, hosts, "LB", "LB")).isEmpty();
        String withRest = route("a.test", "/", "one") + ", { pool: two }";
        assertThat(warnings(withRest, withRest, "LB", "LB")).isEmpty();
    }

    @Test
    void aHostWithoutARouteForEachPathSharesWhatIsForLessSpecificOnes() {
        String bySuffix = route("a.b.test", "/x", "one") + ", " + route("*.test", "/", "two");
        assertThat(warnings(bySuffix, bySuffix, "LB", "LB")).containsExactly(ONE_AND_TWO_OF.formatted("a.b.test"));
        String byRest = route("*.test", "/x", "one") + ", { pool: two }";
        assertThat(warnings(byRest, byRest, "LB", "LB")).containsExactly(ONE_AND_TWO_OF.formatted("*.test"));
    }

    @Test
    void cookiesOfOneDomainMeetWhateverTheHost() {
        String hosts = route("a.test", "/", "one") + ", " + route("b.test", "/", "two");
        String cookie = "{ name: LB, domain: test }";
        assertThat(warnings(hosts, hosts, cookie, cookie)).containsExactly(ONE_AND_TWO_OF.formatted("test"));
    }
}
