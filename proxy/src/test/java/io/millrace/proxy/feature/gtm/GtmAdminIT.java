package io.millrace.proxy.feature.gtm;

import static io.millrace.proxy.testing.udp.GtmSetup.EAST;
import static io.millrace.proxy.testing.udp.GtmSetup.WEST;
import static io.millrace.proxy.testing.udp.GtmSetup.WWW;
import static io.millrace.proxy.testing.udp.GtmSetup.client;
import static io.millrace.proxy.testing.udp.GtmSetup.twoRegions;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.MockReceiver;
import io.millrace.proxy.testing.SwitchableCheck;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.udp.DnsClient;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** The traffic manager's admin routes, and its alarms. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_DOWN", "POOL_EMPTY", "FAILOVER", "PANIC_ENTERED", "more transitions"})
@Tag("lab")
class GtmAdminIT {

    private static final String ADMIN = "admin: { bind: 127.0.0.1:0 }\n";
    private static final String SERVICE = "/gtm/services/" + WWW;

    @TempDir
    private Path directory;

    @Test
    void overridesChangeTheAnswersAndSurviveAReload() throws Exception {
        try (AdminNode node = AdminNode.start(directory, ADMIN + twoRegions())) {
            DnsClient dns = client(node.node());
            JsonNode forced = node.change(
                    "/gtm/pools/east/addresses/" + EAST,
                    "{\"state\": \"offline\", \"reason\": \"rack\", \"expires\": \"1h\"}");
            assertThat(forced.at("/pools/0/addresses/0/override/reason").asString())
                    .isEqualTo("rack");
            assertThat(dns.resolve(WWW)).containsExactly(WEST);
            node.change("/reload", "{}");
            assertThat(dns.resolve(WWW)).containsExactly(WEST);
            assertThat(node.json("/gtm/overrides").at("/overrides/0").has("until"))
                    .isTrue();
            assertThat(node.json("/status").at("/gtm/problems").findValuesAsString("summary"))
                    .containsExactly("address pool east is unavailable", WWW + " (policy anyone) is on backup west");
            assertThat(node.json("/events").findValuesAsString("event"))
                    .containsExactly("ADMIN_CHANGED", "POOL_EMPTY", "FAILOVER");
            assertThat(node.post(SERVICE + "/failback", "{}").status()).isEqualTo(409);

            node.change("/gtm/pools/east/addresses/" + EAST, "{\"state\": \"auto\"}");
            assertThat(node.json(SERVICE).at("/policies/1/state").asString()).isEqualTo("held");
            node.change(SERVICE + "/failback", "{}");
            assertThat(dns.resolve(WWW)).containsExactly(EAST);

            node.change(SERVICE, "{\"state\": \"backup\", \"policy\": \"2\", \"expires\": \"1h\"}");
            assertThat(node.json("/events").findValuesAsString("words"))
                    .anyMatch(cause -> cause.startsWith("pinned to backup"));
            assertThat(dns.resolve(WWW)).containsExactly(WEST);
            node.change(SERVICE, "{\"state\": \"backup\", \"policy\": \"2\", \"expires\": \"1s\"}");
            dns.await(WWW, EAST);
        }
    }

    @Test
    void anOverrideOfSomethingRemovedCanBeCleared() throws Exception {
        try (AdminNode node = AdminNode.start(directory, ADMIN + twoRegions())) {
            node.change("/gtm/addresses/" + EAST, "{\"state\": \"online\"}");
            node.change(SERVICE, "{\"state\": \"default\", \"policy\": \"anyone\"}");
            node.edit(ADMIN + twoRegions().replace(EAST, "192.0.2.2").replace("www", "shop"));
            node.change("/reload", "{}");
            node.change("/gtm/addresses/" + EAST, "{\"state\": \"auto\"}");
            node.change(SERVICE, "{\"state\": \"auto\", \"policy\": \"anyone\"}");
            assertThat(node.json("/gtm/overrides").path("overrides")).isEmpty();
        }
    }

    @Test
    void aPrivateClientSubnetIsAnsweredByTheResolversAddress() throws Exception {
        try (AdminNode node =
                AdminNode.start(directory, ADMIN + twoRegions().replace("203.0.113.0/24", "127.0.0.0/8"))) {
            DnsClient dns = client(node.node());
            assertThat(dns.resolve(WWW, "192.168.1.0")).containsExactly(WEST);
            assertThat(dns.resolve(WWW, "203.0.113.0")).containsExactly(EAST);
            assertThat(node.json("/gtm/explain?name=" + WWW + "&from=192.168.1.0")
                            .path("reasons")
                            .toString())
                    .contains("the resolver's address decides");
        }
    }

    @Test
    void explainsAndRefusesMistakes() throws Exception {
        try (AdminNode node = AdminNode.start(directory, ADMIN + twoRegions())) {
            JsonNode explained = node.json("/gtm/explain?name=WWW.gtm.example.&from=203.0.113.0/24");
            assertThat(explained.at("/answers/0").asString()).isEqualTo(WEST);
            assertThat(explained.path("policy").asString()).isEqualTo("203.0.113.0/24");
            assertThat(node.json("/gtm/explain?name=" + WWW + "&from=::1&type=aaaa")
                            .path("answers"))
                    .isEmpty();

            assertRefused(node.get("/gtm/explain?name=x.gtm.example&from=::1"), 404, "NXDOMAIN");
            assertRefused(node.get("/gtm/explain?name=example.org&from=::1"), 404, "REFUSED");
            assertRefused(node.get("/gtm/explain?name=a..b&from=::1"), 400, "name");
            assertRefused(node.get("/gtm/explain?name=" + WWW + "&from=localhost"), 400, "an IP address");
            assertRefused(node.get("/gtm/explain?name=" + WWW + "&from=::1&type=MX"), 400, "AAAA");
            assertRefused(node.get("/gtm/services?limit=1001"), 400, "limit");
            assertRefused(node.get("/gtm/pools/eats"), 404, "did you mean east?");
            assertRefused(node.post("/gtm/pools/east", "null"), 400, "JSON object");
            assertRefused(node.post("/gtm/pools/east", "{\"state\": \"backup\"}"), 400, "online, offline or auto");
            assertRefused(
                    node.post("/gtm/pools/east", "{\"state\": \"offline\", \"expires\": \"soon\"}"), 400, "expires");
            assertRefused(
                    node.post("/gtm/pools/east", "{\"state\": \"offline\", \"reason\": \"a\\nb\"}"), 400, "one line");
            assertRefused(node.post("/gtm/pools/east", "{\"state\": \"auto\"}"), 409, "no override");
            assertRefused(
                    node.post("/gtm/pools/east/addresses/" + WEST, "{\"state\": \"offline\"}"), 404, "no such address");
            assertRefused(node.post(SERVICE, "{\"state\": \"backup\", \"policy\": \"1\"}"), 409, "no backup pools");
            assertRefused(node.post(SERVICE, "{\"state\": \"backup\", \"policy\": \"3\"}"), 404, "anyone");
            assertThat(node.json("/events").path("events")).isEmpty();
        }
    }

    private static void assertRefused(WireResponse response, int status, String detail) {
        assertThat(response.text()).contains(detail);
        assertThat(response.status()).as(response.text()).isEqualTo(status);
    }

    @Test
    void listsArePagedWithProblemsFirst() throws Exception {
        try (AdminNode node = AdminNode.start(directory, ADMIN + twoRegions() + GtmSetup.services(150))) {
            node.change("/gtm/services/s149.gtm.example", "{\"state\": \"backup\"}");
            JsonNode first = node.json("/gtm/services");
            assertThat(first.path("total").asInt()).isEqualTo(151);
            assertThat(first.path("services")).hasSize(100);
            assertThat(first.at("/services/0/name").asString()).isEqualTo("s149.gtm.example");
            assertThat(node.json("/gtm/services?offset=100").path("services")).hasSize(51);
            assertThat(node.json("/gtm/services?filter=S14").path("total").asInt())
                    .isEqualTo(11);
            assertThat(node.json("/gtm/pools?filter=198.51").at("/pools/0/name").asString())
                    .isEqualTo("west");

            node.change("/gtm/pools/east", "{\"state\": \"offline\"}");
            assertThat(node.json("/gtm").path("problems").findValuesAsString("summary"))
                    .containsExactly("address pool east is unavailable", "150 policies are on their backup pools");
        }
    }

    @Test
    void dnsLeavesARegionWhoseBackendsAreDeadAndEveryAlarmIsCalled() throws Exception {
        Path called = directory.resolve("called");
        try (SwitchableCheck backend = new SwitchableCheck();
                MockReceiver receiver = new MockReceiver();
                AdminNode region = AdminNode.start(
                        Files.createDirectory(directory.resolve("region")), ADMIN + """
                        listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: web } ]
                        pools:
                          - name: web
                            health-check: { type: http, interval: 50ms, longest-interval: 50ms, timeout: 5s, rise: 1, fall: 1 }
                            endpoints: [ 127.0.0.1:%d ]
                        """.formatted(backend.port()))) {
            Await.until(
                    "the region serves",
                    () -> region.node().inForce().pools().get(0).canServe());
            String alarms = """
                    alarms:
                      - { name: am, on: [ endpoint-down, pool-empty, failover ], webhook: "%s", format: alertmanager, rate-limit: 600 }
                      - { name: json, on: failover, webhook: "%s" }
                      - { name: slack, on: failover, webhook: "%s", format: slack }
                      - { name: ding, on: failover, webhook: "%s", format: dingtalk }
                      - { name: program, on: failover, command: [ /usr/bin/touch, "%s" ] }
                    """.formatted(
                            receiver.respond("/am", 200, ""),
                            receiver.respond("/json", 200, ""),
                            receiver.respond("/slack", 200, "ok"),
                            receiver.respond("/ding", 200, "{\"errcode\": 0}"),
                            called);
            String gtm = GtmSetup.checkingEast(region.admin().address().getPort(), "/ready?pool=web");
            try (AdminNode node = AdminNode.start(directory, ADMIN + alarms + gtm)) {
                assertThat(region.get("/gtm").status()).isEqualTo(404);
                backend.passes(false);
                client(node.node()).await(WWW, WEST);
                awaitFiring(receiver, "MillraceEndpointDown", "MillracePoolEmpty", "MillraceFailover");
                for (String path : List.of("/json", "/slack", "/ding")) {
                    Await.until(
                            path + " is called", () -> !receiver.requests(path).isEmpty());
                    assertThat(receiver.requests(path).get(0).body()).contains("FAILOVER", WWW, "192.0.2.1 is down");
                }
                Await.until("the program runs", () -> Files.exists(called));

                backend.passes(true);
                awaitFiring(receiver, "MillraceFailover");
                node.edit(ADMIN + alarms + gtm.replace("www", "shop"));
                node.change("/reload", "{}");
                awaitFiring(receiver);
            }
        }
    }

    /** Waits until the latest call to Alertmanager leaves exactly these alerts firing. */
    private static void awaitFiring(MockReceiver receiver, String... names) {
        Await.until("firing: " + List.of(names), () -> {
            List<MockReceiver.Request> calls = receiver.requests("/am");
            return !calls.isEmpty()
                    && firing(calls.get(calls.size() - 1).body()).equals(Set.of(names));
        });
    }

    private static Set<String> firing(String body) {
        Set<String> names = new TreeSet<>();
        for (JsonNode alert : new ObjectMapper().readTree(body)) {
            if (Instant.parse(alert.path("endsAt").asString()).isAfter(Instant.now())) {
                names.add(alert.at("/labels/alertname").asString());
            }
        }
        return names;
    }
}
