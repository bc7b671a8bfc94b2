package io.millrace.proxy.behaviour;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One browser, and several pools of one host whose sticky cookies have the same name. */
@ExtendWith(CleanState.class)
final class SharedCookieNameIT {
    private static final String ONLY_A = "{ pool: a }";
    private static final String A_AND_B = "{ match: { path: /b }, pool: b }, { pool: a }";

    private final List<RecordingBackend> backends = new ArrayList<>();
    private final Map<String, String> jar = new LinkedHashMap<>();

    @BeforeEach
    void start() throws IOException {
        for (String name : List.of("a0", "a1", "b0", "b1", "c0", "c1")) {
            backends.add(RecordingBackend.start(BackendScript.http(
                    request -> Answers.ok(name, "X-Cookies: " + request.fields().all("cookie") + "\r\n"))));
        }
    }

    @AfterEach
    void stop() throws IOException {
        for (RecordingBackend each : backends) {
            each.close();
        }
    }

    private String config(String routes) {
        return """
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, routes: [ ROUTES ] } ]
                pools:
                  - { name: a, balance: round-robin, affinity: { cookie: LB }, endpoints: [ "%s", "%s" ] }
                  - { name: b, balance: round-robin, affinity: { cookie: LB }, endpoints: [ "%s", "%s" ] }
                  - { name: c, balance: round-robin, affinity: { cookie: LB }, endpoints: [ "%s", "%s" ] }
                """.formatted(backends.stream().map(RecordingBackend::address).toArray())
                .replace("ROUTES", routes);
    }

    private String withMaintenance(String routes, String endpoint) {
        String address = '"' + backends.get(endpoint.equals("a0") ? 0 : 1).address() + '"';
        return config(routes).replace(address, "{ address: " + address + ", state: maintenance }");
    }

    private static String split(int weightOfA, int weightOfB) {
        return "{ split: [ { pool: a, weight: %d }, { pool: b, weight: %d } ] }".formatted(weightOfA, weightOfB);
    }

    private WireResponse get(TestNode node, String path) throws IOException {
        String cookies = jar.entrySet().stream().map(Object::toString).collect(joining("; "));
        WireResponse response = node.exchange("GET " + path + " HTTP/1.1\r\nHost: a\r\n"
                + (jar.isEmpty() ? "" : "Cookie: " + cookies + "\r\n") + "\r\n");
        assertThat(response.status()).isEqualTo(200);
        for (String header : response.fields().all("set-cookie")) {
            String[] parts = header.split("[=;]", -1);
            jar.put(parts[0], parts[1]);
        }
        return response;
    }

    /** The endpoints of a few rounds over these paths. */
    private Set<String> visit(TestNode node, String... paths) throws IOException {
        Set<String> endpoints = new HashSet<>();
        for (int round = 0; round < 4; round++) {
            for (String path : paths) {
                endpoints.add(get(node, path).text());
            }
        }
        return endpoints;
    }

    @ParameterizedTest
    @ValueSource(strings = {"LB", "__Host-LB"})
    void aBrowserKeepsOneEndpointInEachPool(String name) throws Exception {
        try (TestNode node = TestNode.start(1, config(A_AND_B).replace("LB", name))) {
            assertThat(visit(node, "/", "/b")).hasSize(2);
            assertThat(jar).containsOnlyKeys(name + "-ca978112", name + "-3e23e816");
            assertThat(node.meter("millrace.pool.affinity.given", "pool", "b")).isOne();
            assertThat(node.meter("millrace.pool.affinity.ignored", "pool", "b"))
                    .isZero();
        }
    }

    @Test
    void backendsGetNoStickyCookieButAllOthers() throws Exception {
        try (TestNode node = TestNode.start(1, config(A_AND_B))) {
            jar.put("LB-theme", "1");
            visit(node, "/", "/b");
            jar.put("LB", "old");
            jar.put("LB-settings", "2");
            jar.put("XB-ca978112", "3");

            assertThat(get(node, "/").fields().one("x-cookies"))
                    .isEqualTo("[LB-theme=1; LB-settings=2; XB-ca978112=3]");
        }
    }

    @Test
    void aCookieStaysValidWhenAReloadAddsAndRemovesTheSecondPool() throws Exception {
        try (TestNode node = TestNode.start(1, config(ONLY_A))) {
            String own = get(node, "/").text();
            assertThat(jar).containsOnlyKeys("LB");

            node.reload(config(A_AND_B));
            assertThat(visit(node, "/b", "/")).hasSize(2).contains(own);

            jar.remove("LB");
            node.reload(config(ONLY_A));
            assertThat(visit(node, "/")).containsOnly(own);
            assertThat(get(node, "/").fields().all("set-cookie")).isEmpty();
        }
    }

    @Test
    void aClientThatHasMovedDoesNotReturnToTheEndpointOfItsOlderCookie() throws Exception {
        try (TestNode node = TestNode.start(1, config(ONLY_A))) {
            String first = get(node, "/").text();
            node.reload(withMaintenance(A_AND_B, first));
            String second = get(node, "/").text();
            node.reload(config(ONLY_A));
            assertThat(visit(node, "/")).containsOnly(second).doesNotContain(first);

            node.reload(withMaintenance(ONLY_A, second));
            assertThat(get(node, "/").text()).isEqualTo(first);
            node.reload(config(A_AND_B));
            assertThat(visit(node, "/")).containsOnly(first);
        }
    }

    @Test
    void aSplitBesideAnotherPoolStillRemembersTheLastOfItsPools() throws Exception {
        String other = "{ match: { path: /c }, pool: c }, ";
        try (TestNode node = TestNode.start(1, config(other + split(1, 0)))) {
            assertThat(visit(node, "/", "/c")).hasSize(2);
            node.reload(config(other + split(0, 1)));
            Set<String> moved = visit(node, "/", "/c");

            node.reload(config(other + split(9, 1)));
            assertThat(visit(node, "/", "/c")).hasSize(2).isEqualTo(moved);
        }
    }

    @Test
    void aSplitFindsASessionUnderTheNameWithTheSuffix() throws Exception {
        String other = "{ match: { path: /a }, pool: a }, ";
        try (TestNode node = TestNode.start(1, config(other + split(0, 1)))) {
            String own = get(node, "/").text();
            node.reload(config(other + split(9, 1)));

            assertThat(jar).containsOnlyKeys("LB-3e23e816");
            assertThat(visit(node, "/")).containsOnly(own);
        }
    }

    @Test
    void theCacheNeitherStoresNorVariesOnTheseCookies() throws Exception {
        for (int i = 0; i < 2; i++) {
            backends.add(
                    i,
                    RecordingBackend.start(BackendScript.http(
                            request -> Answers.ok("page", "Cache-Control: max-age=600\r\nVary: Cookie\r\n"))));
        }
        try (TestNode node = TestNode.start(1, config(A_AND_B.replace("pool: a", "pool: a, cache: on")))) {
            get(node, "/b");
            assertThat(get(node, "/").fields().one("set-cookie")).startsWith("LB-ca978112=");
            jar.clear();

            WireResponse hit = get(node, "/");
            assertThat(hit.fields().has("age")).isTrue();
            assertThat(jar).isEmpty();
        }
    }
}
