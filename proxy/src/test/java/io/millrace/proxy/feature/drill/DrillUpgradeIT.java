package io.millrace.proxy.feature.drill;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.control.admin.TwoZones;
import io.millrace.proxy.feature.drill.report.DrillReport;
import io.millrace.proxy.feature.drill.report.DrillReport.NodeResult.Coverage;
import io.millrace.proxy.feature.links.NodeLinks;
import io.millrace.proxy.node.InProcessUpgrade;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.UpgradedNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Drills and their reports through upgrades. */
@Tag("lab")
final class DrillUpgradeIT {

    private static final String LOSE_A = "{ fail: [ { zone: a } ], duration: 1h, expect: { failed-requests: 0 } }";

    @TempDir
    private Path directory;

    @AutoClose
    private TwoZones zones;

    @BeforeEach
    void startBackends() throws IOException {
        zones = new TwoZones(directory);
    }

    private String text(String name, String sections) {
        return zones.text(name, sections).replace("slow-start: 0s", "slow-start: 0s, ramp-step: 100%");
    }

    private UpgradedNode start(String name, String text) throws Exception {
        UpgradedNode node = new UpgradedNode(directory.resolve(name), text);
        Await.until(
                "the endpoints are up",
                () -> node.node().health().pools().get(0).members().stream()
                        .allMatch(member -> member.health() == Health.UP));
        TwoZones.awaitRoutingToPrimary(node.node());
        return node;
    }

    private static Drills drills(UpgradedNode node) {
        return node.part(NodeDrillReports.class).drills();
    }

    private static Origin operator() {
        return new Origin("ann", "::1", "", Instant.now());
    }

    private static void run(UpgradedNode node, String plan, boolean hold) throws Exception {
        drills(node).start(DrillPlanReader.read("plan", plan, null), hold, false, operator());
    }

    private static void send(UpgradedNode node, int requests, String expected) {
        for (int i = 0; i < requests; i++) {
            assertThat(node.get()).isEqualTo(expected);
        }
    }

    private static List<DrillReport> reports(UpgradedNode node) {
        return node.part(NodeDrillReports.class).reports().recent();
    }

    private static DrillReport awaitReport(UpgradedNode node, Predicate<DrillReport> wanted) {
        Await.until(
                Duration.ofSeconds(30),
                () -> "another report than " + reports(node),
                () -> reports(node).stream().limit(1).anyMatch(wanted));
        return reports(node).get(0);
    }

    private static DrillEnd awaitEnd(UpgradedNode node) {
        Await.until("the end of the drill", () -> drills(node).latest().end() != null);
        return drills(node).latest().end();
    }

    @Test
    void oneReportCoversUpgradesDuringTheFaultAndDuringTheReturn() throws Exception {
        try (UpgradedNode node = start("n0", text("n0", GtmSetup.twoRegions()).replace(", state-dir: state", ""))) {
            run(node, LOSE_A.replace("{ zone: a } ]", "{ zone: a }, { address-pool: east } ]"), false);
            send(node, 20, "backup");
            try (InProcessUpgrade failing = node.begin()) {
                failing.pause();
                failing.fail();
            }
            InProcessUpgrade upgrade = node.begin();
            send(node, 10, "backup");
            node.finish(upgrade);
            send(node, 10, "backup");
            assertThat(GtmSetup.client(node.node()).resolve(GtmSetup.WWW)).containsExactly(GtmSetup.WEST);
            assertThat(node.node().health().journal().count(Transition.Kind.DRILL_STARTED))
                    .isZero();

            drills(node).stop(null, operator());
            node.upgrade();
            assertThat(drills(node).latest().end().reason()).isEqualTo(DrillEnd.Reason.STOPPED);
            DrillReport report =
                    awaitReport(node, each -> node.get().equals("primary") && each.complete() && !each.returning());

            assertThat(report.summary()).isEqualTo("Every expectation held.");
            assertThat(report.requests().total()).isEqualTo(40);
            assertThat(report.requests().toFailedTargets()).isZero();
            assertThat(report.times().returnMillis()).isNotNull();
            assertThat(report.dns().get(0).during()).containsExactly(GtmSetup.WEST);
            assertThat(report.dns().get(0).returnMillis()).isNotNull();

            node.upgrade();
            assertThat(reports(node)).containsExactly(report);
        }
    }

    @Test
    void targetsThatProbesTookOutDoNotWaitForProbesAgain() throws Exception {
        String links = "links: [ { name: one, source: 127.0.1.1 }, { name: vpn, source: 127.0.3.1 } ]\n";
        String text = text("n0", links) + "    via: { primary: one, backup: vpn }\n";
        try (UpgradedNode node = start("n0", text)) {
            run(node, "{ fail: [ { zone: a }, { link: one } ], depth: probe, duration: 1h }", false);
            awaitReport(node, report -> report.times().detectMillis() != null);

            // The successor could not count enough failed probes within the test.
            node.edit(text.replace("interval: 50ms", "interval: 1m, fast-interval: 1m")
                    .replace("fall: 1", "fall: 9"));
            node.upgrade();

            assertThat(node.get()).isEqualTo("backup");
            assertThat(node.part(NodeLinks.class).health().zones())
                    .filteredOn(link -> link.active())
                    .extracting(link -> link.link())
                    .containsOnly("vpn");
        }
    }

    @Test
    void failuresBeforeAndAfterAnUpgradeAddUpToAnAbort() throws Exception {
        String error = "HTTP/1.1 500 Oops\r\nContent-Length: 4\r\n\r\noops";
        try (RecordingBackend broken = RecordingBackend.start(BackendScript.http(request -> error))) {
            String backup = zones.backupPath().substring(zones.backupPath().lastIndexOf('/') + 1);
            String text = text("n0", "").replace("\"" + backup + "\"", "\"" + broken.address() + "\"");
            try (UpgradedNode node = start("n0", text + "    ejection: off\n")) {
                run(node, "{ fail: [ { zone: a } ], duration: 1h, abort: { error-rate: 10%, window: 5m } }", false);
                send(node, 2, "oops");
                node.upgrade();
                send(node, 1, "oops");

                assertThat(awaitEnd(node).detail()).contains("3 of 3 requests");
                assertThat(node.get()).isEqualTo("primary");
            }
        }
    }

    @Test
    void onlyTheSuccessorEndsTheDrillWhenTheSurvivorReallyFails() throws Exception {
        try (UpgradedNode node = start("n0", text("n0", ""))) {
            run(node, LOSE_A, false);
            Node old = node.node();
            node.upgrade();
            zones.backupCheck.passes(false);

            assertThat(awaitEnd(node).reason()).isEqualTo(DrillEnd.Reason.REAL_FAILURE);
            assertThat(awaitReport(node, DrillReport::complete).summary()).startsWith("The drill was aborted");
            assertThat(old.health().journal().count(Transition.Kind.DRILL_ENDED))
                    .isZero();
        }
    }

    @Test
    void aDrillThatExpiresWhileTheSuccessorWaitsGetsItsVerdict() throws Exception {
        try (UpgradedNode node = start("n0", text("n0", ""))) {
            run(node, LOSE_A.replace("1h", "2s"), false);
            InProcessUpgrade upgrade = node.begin();
            awaitEnd(node);
            node.finish(upgrade);

            assertThat(awaitEnd(node).reason()).isEqualTo(DrillEnd.Reason.EXPIRED);
            assertThat(awaitReport(node, DrillReport::complete).end().reason()).isEqualTo(DrillEnd.Reason.EXPIRED);
            assertThat(node.get()).isEqualTo("primary");
        }
    }

    @Test
    void anUpgradeThatRemovesTheTargetEndsTheDrill() throws Exception {
        try (UpgradedNode node = start("n0", text("n0", ""))) {
            run(node, LOSE_A, false);
            node.edit(text("n0", "").replace("name: a,", "name: c,"));
            node.upgrade();

            assertThat(awaitEnd(node).detail()).isEqualTo("an upgrade removed zone a");
        }
    }

    @Test
    void aHoldThatBeginsWhileTheSuccessorWaitsGoesOn() throws Exception {
        try (UpgradedNode node = start("n0", text("n0", ""))) {
            InProcessUpgrade upgrade = node.begin();
            run(node, "{ fail: [ { zone: a } ] }", true);
            send(node, 5, "backup");
            node.finish(upgrade);
            send(node, 5, "backup");
            drills(node).stop(null, operator());

            assertThat(awaitReport(node, DrillReport::complete).requests().total())
                    .isEqualTo(10);
        }
    }

    @Test
    void aSuccessorRaisesTheAlarmOfAHoldOnlyOnceItServes() throws Exception {
        List<String> calls = new CopyOnWriteArrayList<>();
        HttpServer hook = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        hook.createContext("/", call -> {
            calls.add(call.getRequestURI().getPath());
            call.sendResponseHeaders(200, -1);
            call.close();
        });
        hook.start();
        String text = text(
                "n0",
                "alarms: [ { name: hook, webhook: 'http://127.0.0.1:%d/old', on: [ drill-alarm ] } ]"
                        .formatted(hook.getAddress().getPort()));
        try (UpgradedNode node = start("n0", text)) {
            run(node, "{ fail: [ { zone: a } ] }", true);
            Await.until("the alarm of the old process", () -> calls.contains("/old"));
            node.edit(text.replace("/old", "/failed"));
            try (InProcessUpgrade failing = node.begin()) {
                failing.pause();
                failing.fail();
            }
            node.edit(text.replace("/old", "/new"));
            node.upgrade();
            Await.until("the alarm of the successor", () -> calls.contains("/new"));

            assertThat(calls).containsExactly("/old", "/new");
        } finally {
            hook.stop(0);
        }
    }

    @Test
    void aDrillOfANodeOutlastsUpgradesOfBothNodesAndBothReportAllOfIt() throws Exception {
        List<String> peers = List.of("127.0.0.1:" + ReservedPort.next(), "127.0.0.1:" + ReservedPort.next());
        String cluster = "cluster: { bind: %s, peers: " + peers + " }";
        try (UpgradedNode failed = start("n0", text("n0", cluster.formatted(peers.get(0))));
                UpgradedNode other = start("n1", text("n1", cluster.formatted(peers.get(1))))) {
            Await.until(
                    "n1 can take over",
                    () -> Stream.of(failed, other)
                            .allMatch(node -> !drills(node)
                                    .nodes()
                                    .survivors("n0", List.of("n0"))
                                    .isEmpty()));
            run(failed, "{ fail: [ { node: n0 } ], duration: 1h }", false);
            awaitReport(other, report -> report.failedNodes().stream().anyMatch(each -> each.unreadyMillis() != null));
            send(other, 20, "primary");

            failed.upgrade();
            assertThat(failed.node().context().ready()).isFalse();
            other.upgrade();
            send(other, 20, "primary");
            awaitReport(failed, report -> report.requests().total() == 40);
            assertThat(failed.node().context().ready()).isFalse();
            drills(failed).stop(null, operator());

            for (UpgradedNode node : List.of(failed, other)) {
                DrillReport report = awaitReport(node, each -> each.complete() && !each.returning());
                assertThat(report.end().reason()).isEqualTo(DrillEnd.Reason.STOPPED);
                assertThat(report.requests().total()).isEqualTo(40);
                assertThat(report.nodes())
                        .extracting(DrillReport.NodeResult::state)
                        .containsExactly(Coverage.COMPLETE, Coverage.COMPLETE);
            }
        }
    }
}
