package io.millrace.proxy.feature.drill;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.control.admin.Json;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.udp.DnsClient;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** For random configurations, overrides and plans, a run sends traffic where its preview said, and a stop undoes it. */
@Tag("lab")
@ExtendWith(CleanState.class)
@ExpectedLog({"drill", "FAILOVER", "POOL_EMPTY", "PANIC_ENTERED", "transitions"})
final class DrillPreviewIT {

    private static final int ADDRESS_POOLS = 4;

    private final Random random = new Random(25);
    private final List<String> targets = new ArrayList<>();
    private final List<String> endpointPaths = new ArrayList<>();

    @Test
    void aRunDoesWhatItsPreviewShows(@TempDir Path directory) throws Exception {
        checkRandomCases(directory, 12);
    }

    @Test
    @Tag("soak")
    void aRunDoesWhatItsPreviewShowsInManyCases(@TempDir Path directory) throws Exception {
        checkRandomCases(directory, 40);
    }

    private void checkRandomCases(Path directory, int cases) throws Exception {
        try (AdminNode node = AdminNode.start(directory, configuration(0))) {
            for (int round = 1; round <= cases; round++) {
                String configuration = configuration(round);
                node.edit(configuration);
                node.change("/reload", "{}");
                if (random.nextBoolean()) {
                    node.change(oneOf(endpointPaths), oneOf(List.of("{\"state\": \"draining\"}", "{\"weight\": 7}")));
                }
                Collections.shuffle(targets, random);
                String plan = "fail: " + targets.subList(0, 1 + random.nextInt(4));
                check(node, plan, configuration + plan);
            }
        }
    }

    private void check(AdminNode node, String plan, String description) throws IOException {
        JsonNode preview = node.change("/drills/preview", json(Map.of("plan", plan)));
        assertRouting(node, preview.path("impact"), "shareNow", description);
        boolean refused = !preview.path("refusals").isEmpty();
        if (refused) {
            assertThat(node.post("/drills/start", json(Map.of("plan", plan))).status())
                    .isEqualTo(422);
        }

        node.change("/drills/start", json(Map.of("plan", plan, "force", refused)));
        assertRouting(node, preview.path("impact"), "shareAfter", description);

        node.change("/drills/stop", "{}");
        assertRouting(node, preview.path("impact"), "shareNow", description + "\nafter the stop");
    }

    private static void assertRouting(AdminNode node, JsonNode impact, String share, String description)
            throws IOException {
        assertThat(impact.path("pools")).hasSize(2);
        for (JsonNode pool : impact.path("pools")) {
            List<JsonNode> actual = node.json("/pools/" + pool.path("name").asString())
                    .path("zones")
                    .findParents("warmPercent");
            List<JsonNode> predicted = new ArrayList<>();
            pool.path("zones").forEach(zone -> zone.path("endpoints").forEach(predicted::add));
            assertThat(predicted).hasSameSizeAs(actual);
            for (int i = 0; i < actual.size(); i++) {
                assertThat(actual.get(i).path("share").asDouble())
                        .as("%s of %s in%n%s", share, actual.get(i).path("name"), description)
                        .isCloseTo(100 * predicted.get(i).path(share).asDouble(), within(0.05));
            }
        }
        DnsClient dns = GtmSetup.client(node.node());
        assertThat(impact.path("policies")).hasSize(2);
        for (JsonNode policy : impact.path("policies")) {
            List<String> predicted = new ArrayList<>();
            for (JsonNode pool : policy.path("addressPools")) {
                if (pool.path(share).asDouble() > 0) {
                    predicted.add("192.0.2." + pool.path("name").asString().replaceFirst(".*-", ""));
                }
            }
            assertThat(dns.resolve(policy.path("service").asString()))
                    .as("%s of %s in%n%s", share, policy.path("service"), description)
                    .containsExactlyInAnyOrderElementsOf(predicted);
        }
    }

    /** Pools have new names in each round, so that no state carries over. */
    private String configuration(int round) {
        targets.clear();
        endpointPaths.clear();
        targets.add("{ zone: z0 }");
        String first = "first" + round;
        String second = "second" + round;
        return """
                node: { workers: 1, zone: z1 }
                admin: { bind: 127.0.0.1:0 }
                listeners:
                  - { name: web, bind: 127.0.0.1:0, protocol: http, routes: [ { match: { path: /a }, pool: %s }, { pool: %s } ] }
                pools: [ %s, %s ]
                gtm:
                  bind: 127.0.0.1:0
                  failback: %s
                  domains: [ { name: gtm.example, name-servers: [ ns1.example.com ] } ]
                  address-pools: %s
                  services: [ %s, %s ]
                """.formatted(
                        first,
                        second,
                        pool(first),
                        pool(second),
                        oneOf(List.of("auto", "manual")),
                        addressPools(),
                        service("a"),
                        service("b"));
    }

    private String pool(String name) {
        List<String> zones = new ArrayList<>();
        for (int zone = 0, count = 2 + random.nextInt(3); zone < count; zone++) {
            List<String> endpoints = new ArrayList<>();
            for (int i = random.nextInt(4); i >= 0; i--) {
                String address = "127.0.0.1:" + (100 + 10 * zone + i);
                endpoints.add("{ address: '%s', weight: %d }".formatted(address, 1 + random.nextInt(3)));
                targets.add("{ pool: %s, endpoint: '%s' }".formatted(name, address));
                endpointPaths.add("/pools/" + name + "/endpoints/" + address);
            }
            String role = zone == 0 || random.nextInt(3) == 0 ? "primary" : "backup";
            zones.add("{ name: z%d, role: %s, endpoints: %s }".formatted(zone, role, endpoints));
            targets.add("{ pool: %s, zone: z%d }".formatted(name, zone));
        }
        String failover = "{ overprovisioning: %s, min-available: %s, failback: %s, prefer-local: %s, %s%s }"
                .formatted(
                        oneOf(List.of("off", "1.0", "1.4")),
                        oneOf(List.of("1", "2", "60%")),
                        oneOf(List.of("auto", "manual")),
                        random.nextBoolean(),
                        oneOf(List.of("panic-threshold: 50%, ", "panic-threshold: off, ", "")),
                        "slow-start: 0s, ramp-step: 100%");
        return "{ name: %s, failover: %s, zones: %s }".formatted(name, failover, zones);
    }

    private List<String> addressPools() {
        List<String> pools = new ArrayList<>();
        for (int i = 1; i <= ADDRESS_POOLS; i++) {
            pools.add("{ name: site-%d, addresses: [ 192.0.2.%d ] }".formatted(i, i));
            targets.add("{ address-pool: site-" + i + " }");
        }
        return pools;
    }

    private String service(String label) {
        List<String> pools = new ArrayList<>(List.of("site-1", "site-2", "site-3", "site-4"));
        Collections.shuffle(pools, random);
        int defaults = 1 + random.nextInt(2);
        return "{ name: %s.gtm.example, policies: [ { default: %s, backup: %s } ] }"
                .formatted(label, pools.subList(0, defaults), pools.subList(defaults, 3));
    }

    private String oneOf(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static String json(Map<String, Object> body) {
        return new String(Json.bytes(body), StandardCharsets.UTF_8);
    }
}
