package io.millrace.proxy.feature.drill;

import static io.millrace.proxy.control.admin.TwoZones.awaitValue;
import static io.millrace.proxy.control.admin.TwoZones.read;
import static io.millrace.proxy.control.admin.TwoZones.whoServes;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.control.admin.TwoZones;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.ReservedPort;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** What ends a drill and what outlasts it, on a pool with manual failback. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_DOWN", "FAILOVER", "PANIC_ENTERED", "POOL_EMPTY", "DRILL_ALARM", "cluster"})
@Tag("lab")
final class DrillControlIT {

    private static final String START = "{\"plan\": \"{ name: test, fail: [ { zone: a } ], duration: 1h }\"}";

    @TempDir
    private Path directory;

    @AutoClose
    private TwoZones zones;

    @BeforeEach
    void startBackends() throws Exception {
        zones = new TwoZones(directory);
    }

    private AdminNode start(String name, String sections) throws Exception {
        AdminNode node = zones.start(name, zones.text(name, sections));
        awaitValue(node, "/pools/app", "/zones/0/endpoints/0/health", "up");
        awaitValue(node, "/pools/app", "/zones/1/endpoints/0/health", "up");
        return node;
    }

    private static List<String> events(AdminNode node, boolean marked) {
        List<String> names = new ArrayList<>();
        for (JsonNode event : read(node, "/events", "/events")) {
            if (event.has("drill") == marked) {
                names.add(event.path("event").asString());
            }
        }
        return names;
    }

    @Test
    void depthProbeMovesTheTrafficAndAnOverrideOutlastsTheDrill() throws Exception {
        AdminNode node = start("n0", "");
        node.change("/drills/start", START.replace("duration", "depth: probe, duration"));
        awaitValue(node, "/pools/app", "/zones/1/endpoints/0/share", "100.0");
        assertThat(whoServes(node)).isEqualTo("backup");
        assertThat(node.post("/drills/start", START).status()).isEqualTo(409);
        node.change(zones.backupPath(), "{\"weight\": 5}");

        node.change("/drills/stop", "{}");

        assertThat(whoServes(node)).isEqualTo("primary");
        assertThat(read(node, zones.backupPath(), "/weight").asInt()).isEqualTo(5);
        assertThat(read(node, "/overrides", "/holds")).isEmpty();
        assertThat(events(node, true))
                .containsExactly(
                        "DRILL_STARTED",
                        "ENDPOINT_DOWN",
                        "FAILOVER",
                        "DRILL_ENDED",
                        "ENDPOINT_UP",
                        "FAILBACK_BEGUN",
                        "FAILBACK_DONE");
        assertThat(events(node, false)).containsExactly("ENDPOINT_UP", "ENDPOINT_UP", "ADMIN_CHANGED");
    }

    @Test
    @Tag("drills")
    void anEndpointThatReallyDiedStaysOutAndItsFailureHoldsTheTraffic() throws Exception {
        AdminNode node = start("n0", "");
        node.change("/drills/start", START);
        zones.primaryCheck.passes(false);
        awaitValue(node, "/overrides", "/holds/0/pool", "app");

        node.change("/drills/stop", "{}");
        assertThat(whoServes(node)).isEqualTo("backup");
        zones.primaryCheck.passes(true);
        awaitValue(node, "/pools/app", "/mayFailBack", "true");

        assertThat(whoServes(node)).isEqualTo("backup");
    }

    @Test
    @Tag("drills")
    void drainingTheLastSurvivorOrRenamingTheTargetEndsTheDrill() throws Exception {
        AdminNode node = start("n0", "");
        node.change("/drills/start", START);
        node.change("/zones/b", "{\"state\": \"draining\"}");
        awaitValue(node, "/drills", "/last/end/detail", "pool app has no other available endpoint left");
        assertThat(whoServes(node)).isEqualTo("primary");
        node.change("/zones/b", "{\"state\": \"ready\"}");

        node.change("/drills/start", START);
        node.edit(zones.text("n0", "").replace("name: a,", "name: c,"));
        node.change("/reload", "{}");

        awaitValue(node, "/drills", "/last/end/detail", "a reload removed zone a");
    }

    @Test
    @Tag("drills")
    void aTimedDrillResumesAfterARestartWithItsEndTimeAndItsAbortRules() throws Exception {
        AdminNode node = start("n0", "");
        JsonNode started = node.change("/drills/start", START).path("drill");
        zones.stop(node);

        AdminNode restarted = start("n0", "");
        assertThat(read(restarted, "/drills", "/running/id")).isEqualTo(started.path("id"));
        assertThat(read(restarted, "/drills", "/running/endsAt")).isEqualTo(started.path("endsAt"));
        assertThat(whoServes(restarted)).isEqualTo("backup");
        zones.backupCheck.passes(false);
        awaitValue(restarted, "/drills", "/last/end/reason", "real-failure");
        assertThat(whoServes(restarted)).isEqualTo("primary");
        zones.backupCheck.passes(true);
        zones.stop(restarted);

        assertThat(read(start("n0", ""), "/drills", "").has("running")).isFalse();
    }

    /** Starts a drill as if the clock of the node that started it differed from this one. */
    private static void startWithClockOffset(AdminNode node, String duration, Duration offset) throws Exception {
        DrillPlan plan = DrillPlanReader.read("plan", "{ fail: [ { zone: a } ], duration: " + duration + " }", null);
        node.node()
                .context()
                .part(NodeDrillReports.class)
                .drills()
                .start(
                        plan,
                        false,
                        false,
                        new Origin("alice", "", "", Instant.now().plus(offset)));
    }

    @Test
    @Tag("drills")
    void aWrongClockCannotProlongADrill() throws Exception {
        AdminNode node = start("n0", "");
        startWithClockOffset(node, "1m", Duration.ofMinutes(-10));
        assertThat(read(node, "/drills", "").has("running")).isFalse();
        assertThat(whoServes(node)).isEqualTo("primary");

        startWithClockOffset(node, "1s", Duration.ofMinutes(10));

        awaitValue(node, "/drills", "/last/end/reason", "expired");
        assertThat(whoServes(node)).isEqualTo("primary");
    }

    @Test
    @Tag("drills")
    void aHoldSurvivesARestartAndRaisesAnAlarmInsteadOfEnding() throws Exception {
        AdminNode node = start("n0", "");
        node.change("/drills/start", START.replace("{\"plan", "{\"hold\": true, \"plan"));
        zones.stop(node);

        AdminNode restarted = start("n0", "");
        assertThat(whoServes(restarted)).isEqualTo("backup");
        zones.backupCheck.passes(false);
        Await.until("an alarm", () -> read(restarted, "/status", "/drill").has("alarm"));
        assertThat(read(restarted, "/drills", "/running").has("endsAt")).isFalse();
        Await.until(
                "two events",
                () -> events(restarted, true).stream()
                                .filter("DRILL_ALARM"::equals)
                                .count()
                        == 2);
        restarted.change("/drills/stop", "{}");

        assertThat(whoServes(restarted)).isEqualTo("primary");
    }

    @Test
    @Tag("drills")
    void ofSimultaneousDrillsOneRunsOnAllNodesUntilTheSurvivorReallyFails() throws Exception {
        List<AdminNode> nodes = startCluster(3);

        assertThat(startOnAll(nodes)).containsExactlyInAnyOrder(200, 409, 409);
        for (AdminNode node : nodes) {
            String id = read(nodes.get(0), "/drills", "/running/id").asString();
            awaitValue(node, "/drills", "/running/id", id);
            Await.until("the backup serves", () -> whoServes(node).equals("backup"));
        }

        zones.backupCheck.passes(false);
        for (AdminNode node : nodes) {
            awaitValue(node, "/drills", "/last/end/reason", "real-failure");
            assertThat(whoServes(node)).isEqualTo("primary");
        }
    }

    @Test
    @Tag("drills")
    void aFailedNodeIsUnreadyAndStillServesUntilTheDrillEndsOrNoOtherIsLeft() throws Exception {
        List<AdminNode> nodes = startCluster(2);
        AdminNode failed = nodes.get(0);
        AdminNode other = nodes.get(1);
        failFirstNode(other, false);

        awaitValue(failed, "/status", "/node/readiness/ready", "false");
        assertThat(failed.get("/ready").status()).isEqualTo(503);
        assertThat(failed.get("/ready").text()).contains("lose-n0");
        assertThat(other.get("/ready").status()).isEqualTo(200);
        assertThat(whoServes(failed)).isEqualTo("primary");
        awaitReported(other, "unreadyMillis");

        other.change("/drills/stop", "{}");

        awaitReported(other, "readyMillis");
        assertThat(failed.get("/ready").status()).isEqualTo(200);

        failFirstNode(failed, false);
        zones.stop(other);

        awaitValue(failed, "/drills", "/last/end/reason", "real-failure");
        assertThat(failed.get("/ready").status()).isEqualTo(200);
    }

    @Test
    @Tag("drills")
    void aHeldNodeIsReadyAndRaisesAnAlarmWhenNoOtherIsLeft() throws Exception {
        List<AdminNode> nodes = startCluster(2);
        AdminNode failed = nodes.get(0);
        failFirstNode(failed, true);
        assertThat(failed.get("/ready").status()).isEqualTo(503);

        zones.stop(nodes.get(1));

        awaitValue(failed, "/drills", "/running/alarm", "no ready node is left to take over from node n0");
        assertThat(failed.get("/ready").status()).isEqualTo(200);
    }

    private static void failFirstNode(AdminNode through, boolean hold) throws Exception {
        Await.until(
                "n1 can take over",
                () -> through.node()
                        .context()
                        .part(NodeDrillReports.class)
                        .drills()
                        .nodes()
                        .refusals(List.of("n0"))
                        .isEmpty());
        String both = "{\"force\": true, \"plan\": \"fail: [ { node: n0 }, { node: n1 } ]\"}";
        assertThat(through.post("/drills/start", both).status()).isEqualTo(409);
        String plan = "\"plan\": \"{ name: lose-n0, fail: { node: n0 }, duration: 1h }\"";
        assertThat(through.change("/drills/preview", "{" + plan + "}").at("/nodes/0/survivors"))
                .hasToString("[\"n1\"]");
        through.change("/drills/start", "{\"hold\": " + hold + ", " + plan + "}");
    }

    private static void awaitReported(AdminNode node, String time) {
        Await.until("a report", () -> !read(node, "/drills/reports", "/reports").isEmpty());
        Await.until(
                time,
                () -> read(node, "/drills/reports/latest", "/failedNodes/0").has(time));
    }

    private List<AdminNode> startCluster(int size) throws Exception {
        List<String> peers = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            peers.add("127.0.0.1:" + ReservedPort.next());
        }
        List<AdminNode> nodes = new ArrayList<>();
        for (String bind : peers) {
            nodes.add(start("n" + nodes.size(), "cluster: { bind: %s, peers: %s }".formatted(bind, peers)));
        }
        for (AdminNode node : nodes) {
            Await.until("all peers", () -> read(node, "/cluster", "/peers").size() == size - 1);
        }
        return nodes;
    }

    private static List<Integer> startOnAll(List<AdminNode> nodes) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(nodes.size());
        try {
            List<Future<Integer>> calls = nodes.stream()
                    .map(node -> threads.submit(
                            () -> node.post("/drills/start", START).status()))
                    .toList();
            List<Integer> statuses = new ArrayList<>();
            for (Future<Integer> call : calls) {
                statuses.add(call.get());
            }
            return statuses;
        } finally {
            threads.shutdown();
        }
    }
}
