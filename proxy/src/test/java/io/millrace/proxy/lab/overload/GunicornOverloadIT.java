package io.millrace.proxy.lab.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.proxy.lab.overload.Period.Result;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.TestNode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Overload control in front of gunicorn. Four workers of 100 ms serve 40 requests a second.
 *
 * <p>The tests print their figures. The bounds leave room for a busy machine; the simulation holds the exact targets.
 */
@Tag("lab")
@Timeout(180)
@ExtendWith(OwnNetwork.class)
class GunicornOverloadIT {
    private static final Duration PATIENCE = Duration.ofSeconds(2);
    private static final int SETTLING_SECONDS = 8;
    private static final double LEAST_GOODPUT = 75;

    private static final String ON = "overload: on";
    private static final String PAGE = "/?100";
    private static final String CHECKOUT = "/checkout?100";
    private static final String EXPORT = "/?1200";
    private static final List<String> PAGES = List.of(PAGE);

    private final CapturedLog log = CapturedLog.attached();

    @Test
    void aBackupWithTwiceItsLoadServesWhatItCanAndHighPriorityFirst(@TempDir Path directory) throws Exception {
        List<String> shopping = List.of(CHECKOUT, PAGE, PAGE, PAGE, PAGE);
        try (Gunicorn primary = Gunicorn.withSpareThreads(directory, 8001);
                Gunicorn backup = Gunicorn.withWorkers(directory, 8002, 4);
                TestNode node = start(config(ON, zones(primary, backup)));
                Clients clients = new Clients(PATIENCE, node.web())) {
            clients.send(80, 2, shopping);
            primary.kill();
            clients.send(80, SETTLING_SECONDS, shopping);
            Period overload = clients.send(80, 6, shopping);
            clients.send(20, 5, shopping);
            Period afterwards = clients.send(20, 2, shopping);

            assertGoodput("failover", overload, 40, LEAST_GOODPUT);
            assertGoodput(
                    "failover, high", overload.only(result -> result.target().equals(CHECKOUT)), 40, 90);
            Period shed = overload.only(Result::shed);
            assertThat(shed.results())
                    .hasSizeGreaterThan(overload.count() / 3)
                    .allSatisfy(result -> assertThat(result.response()).containsPattern("(?i)\nretry-after: [1-9]"));
            assertThat(shed.medianMillis()).isLessThan(1000);
            assertNormal("failover, afterwards", afterwards, 40);
            assertThat(removals(primary)).isNotEmpty();
            assertThat(removals(backup)).isEmpty();
        }
    }

    @Test
    @Tag("overload")
    void whatThePrimaryCannotTakeSpillsToTheBackup(@TempDir Path directory) throws Exception {
        try (Gunicorn primary = Gunicorn.withWorkers(directory, 8011, 4);
                Gunicorn backup = Gunicorn.withWorkers(directory, 8012, 4);
                TestNode node = start(config(ON, zones(primary, backup)));
                Clients clients = new Clients(PATIENCE, node.web())) {
            clients.send(20, 3, PAGES);
            clients.send(50, SETTLING_SECONDS, PAGES);
            Period overload = clients.send(50, 12, PAGES);
            clients.send(10, 10, PAGES);
            Period afterwards = clients.send(10, 3, PAGES);

            // The primary alone would reach 80 %.
            assertGoodput("spill", overload, 80, 90);
            assertThat(overload.percent(result -> result.servedBy(primary))).isGreaterThan(55);
            assertThat(afterwards.percent(result -> result.servedBy(primary))).isGreaterThan(90);
            assertThat(removals(primary)).isEmpty();
        }
    }

    @Test
    @Tag("overload")
    void aSlowZoneThatPassesItsChecksLosesItsTrafficAndGetsItBack(@TempDir Path directory) throws Exception {
        String quickFailback = "failover: { hold-down: 2s, ramp-step: 50%, ramp-interval: 1s }";
        try (Gunicorn primary = Gunicorn.withSpareThreads(directory, 8021);
                Gunicorn backup = Gunicorn.withWorkers(directory, 8022, 4);
                TestNode node = start(config(ON, quickFailback, zones(primary, backup)));
                Clients clients = new Clients(PATIENCE, node.web())) {
            clients.send(20, 5, PAGES);
            primary.slowDown();
            clients.send(20, SETTLING_SECONDS, PAGES);
            assertGoodput("slow zone", clients.send(20, 20, PAGES), 40, LEAST_GOODPUT);

            primary.restore();
            Await.until(
                    Duration.ofSeconds(90),
                    () -> "all traffic back in the primary zone",
                    () -> clients.send(20, 2, PAGES).percent(result -> result.servedBy(primary)) == 100);
        }
    }

    @Test
    @Tag("overload")
    void nothingIsShedWhenTrafficTriplesAndSomeOfItIsSlowByNature(@TempDir Path directory) throws Exception {
        // So far apart that no choice of samples is mostly slow. SlowZoneSimulationTest has a larger share, seeded.
        List<String> mixed = Stream.concat(Stream.of(EXPORT), Collections.nCopies(17, PAGE).stream())
                .toList();
        try (Gunicorn primary = Gunicorn.withSpareThreads(directory, 8031);
                Gunicorn backup = Gunicorn.withSpareThreads(directory, 8032);
                TestNode node = start(config(ON, zones(primary, backup)));
                Clients clients = new Clients(PATIENCE, node.web())) {
            clients.send(30, 6, PAGES);
            Period tripled = clients.send(90, 20, mixed);

            assertGoodput("spare workers", tripled, 90, 98);
            assertThat(tripled.percent(Result::shed)).isZero();
            assertThat(removals(primary)).isEmpty();
            assertThat(tripled.percent(result -> result.servedBy(backup))).isZero();
        }
    }

    @Test
    @Tag("overload")
    void aBackupForTenRequestsASecondSurvivesFifteen(@TempDir Path directory) throws Exception {
        List<String> pages = List.of("/?400");
        try (Gunicorn primary = Gunicorn.withSpareThreads(directory, 8041);
                Gunicorn first = Gunicorn.withWorkers(directory, 8042, 2);
                Gunicorn second = Gunicorn.withWorkers(directory, 8043, 2);
                TestNode node = start(config(ON, zones(primary, first, second)));
                Clients clients = new Clients(Duration.ofSeconds(3), node.web())) {
            clients.send(15, 3, pages);
            primary.kill();
            Period overload = clients.send(15, 40, pages);
            clients.send(7, 10, pages);
            Period afterwards = clients.send(7, 10, pages);

            assertGoodput("small backup", overload, 10, LEAST_GOODPUT);
            assertGoodput("small backup, afterwards", afterwards, 10, 95);
            assertThat(removals(first, second)).isEmpty();
        }
    }

    @Test
    @Tag("overload")
    void twoNodesInFrontOfTheSameBackendsReachTheSameTotal(@TempDir Path directory) throws Exception {
        try (Gunicorn first = Gunicorn.withWorkers(directory, 8051, 4);
                Gunicorn second = Gunicorn.withWorkers(directory, 8052, 4);
                TestNode one = start(config(ON, endpoints(first, second)));
                TestNode other = start(config(ON, endpoints(first, second)));
                Clients clients = new Clients(PATIENCE, one.web(), other.web())) {
            clients.send(40, 3, PAGES);
            clients.send(160, SETTLING_SECONDS, PAGES);
            Period overload = clients.send(160, 15, PAGES);
            clients.send(40, 10, PAGES);
            Period afterwards = clients.send(40, 3, PAGES);

            assertGoodput("two nodes", overload, 80, LEAST_GOODPUT);
            assertNormal("two nodes, afterwards", afterwards, 80);
            assertThat(removals(first, second)).isEmpty();
        }
    }

    @Test
    @Tag("overload")
    void aNodeThatStartsUnderOverloadFindsTheLimit(@TempDir Path directory) throws Exception {
        try (Gunicorn backend = Gunicorn.withWorkers(directory, 8061, 4);
                Clients direct =
                        new Clients(PATIENCE, new InetSocketAddress(InetAddress.getLoopbackAddress(), backend.port()));
                TestNode node = TestNode.start(config(ON, endpoints(backend)));
                Clients clients = new Clients(PATIENCE, node.web())) {
            // Leaves a queue of a second, so that even the node's first request does not show the unloaded latency.
            direct.send(80, 1, PAGES);
            clients.send(80, SETTLING_SECONDS, PAGES);

            assertGoodput("start", clients.send(80, 15, PAGES), 40, LEAST_GOODPUT);
        }
    }

    @Test
    @Tag("overload")
    void theLimitSurvivesReloadsUnderOverload(@TempDir Path directory) throws Exception {
        try (Gunicorn backend = Gunicorn.withWorkers(directory, 8071, 4);
                TestNode node = start(config(ON, endpoints(backend)));
                Clients clients = new Clients(PATIENCE, node.web())) {
            clients.send(20, 3, PAGES);
            clients.send(160, SETTLING_SECONDS + 4, PAGES);
            node.reload(config(ON, endpoints(backend)));
            Period unchanged = clients.send(160, 4, PAGES);
            node.reload(config(ON, "limits: { per-endpoint: 1000 }", endpoints(backend)));
            Period changed = clients.send(160, 4, PAGES);
            clients.send(160, 2, PAGES);

            assertGoodput("reload", unchanged, 40, LEAST_GOODPUT);
            assertGoodput("reload of a changed pool", changed, 40, LEAST_GOODPUT);
            // Without a limit, the backend's queue would grow by 3 s every second.
            for (Period period : List.of(unchanged, changed)) {
                assertThat(period.only(Result::served).percent(result -> result.millis() > 1200))
                        .isLessThan(10);
            }
            assertThat(removals(backend)).isEmpty();
        }
    }

    private static String config(String... poolKeys) {
        return """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    routes:
                      - { match: { path: /checkout }, pool: shop, priority: high }
                      - { pool: shop }
                pools:
                  - { name: shop, health-check: { type: http, path: /health }, %s }
                """.formatted(String.join(", ", poolKeys));
    }

    private static String zones(Gunicorn primary, Gunicorn... backups) {
        return "zones: [ { name: a, %s }, { name: b, role: backup, %s } ]"
                .formatted(endpoints(primary), endpoints(backups));
    }

    private static String endpoints(Gunicorn... servers) {
        return "endpoints: " + Stream.of(servers).map(Gunicorn::address).toList();
    }

    private static TestNode start(String config) throws Exception {
        TestNode node = TestNode.start(config);
        Await.until("all endpoints UP, and all traffic in the primary zone", () -> {
            var pool = node.node().health().pools().get(0);
            return pool.selection().share(0) == 1
                    && pool.members().stream().allMatch(member -> member.health() == Health.UP);
        });
        return node;
    }

    /** The log lines that take one of these servers out. No two tests use the same port. */
    private List<String> removals(Gunicorn... servers) {
        return log.lines().stream()
                .map(CapturedLog.Line::message)
                .filter(line -> line.matches("(?i).*\\b(down|ejected)\\b.*"))
                .filter(line -> Stream.of(servers).map(Gunicorn::address).anyMatch(line::contains))
                .toList();
    }

    private static void assertGoodput(String name, Period period, int capacityPerSecond, double leastPercent) {
        double goodput = period.goodput(capacityPerSecond);
        String figures = String.format(Locale.ROOT, "%s: goodput %.1f %%; %s", name, goodput, period);
        OwnNetwork.report(figures);
        assertThat(goodput).as(figures).isGreaterThanOrEqualTo(leastPercent);
    }

    private static void assertNormal(String name, Period period, int capacityPerSecond) {
        assertGoodput(name, period, capacityPerSecond, 95);
        assertThat(period.medianMillis()).as(name).isLessThan(400);
    }
}
