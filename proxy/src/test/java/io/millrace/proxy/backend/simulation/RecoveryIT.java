package io.millrace.proxy.backend.simulation;

import static io.millrace.proxy.backend.simulation.Yardstick.DEFAULTS;
import static io.millrace.proxy.backend.simulation.Yardstick.OVERLOAD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.millrace.proxy.backend.simulation.Backend.Fault;
import io.millrace.proxy.backend.simulation.Backend.Model;
import io.millrace.proxy.backend.simulation.Clients.Result;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** The main cases of {@link RecoverySimulationTest} over real sockets, all at once. Instants are seconds from the start. */
@Tag("overload")
@ExtendWith(CleanState.class)
@ExpectedLog(Replay.EVENTS)
final class RecoveryIT {
    private static final int SPARE = 1_000;
    private static final int FAULT_AT = 20;
    private static final int SECONDS = 160;

    private final Map<Site, String> poolKeys = new LinkedHashMap<>();
    private final List<DynamicTest> checks = new ArrayList<>();

    @TestFactory
    @Timeout(300)
    List<DynamicTest> clientsAreServed() throws Exception {
        slowZoneWithSmallBackup();
        fullEndpoints(DEFAULTS, 1, 35);
        fullEndpoints(DEFAULTS, 0, 65);
        fullEndpoints(OVERLOAD, 1, 95);
        fullEndpoints(OVERLOAD, 0, 125);
        failingZone(OVERLOAD, Fault.STALLS, 1, 20);
        failingZone(OVERLOAD + ", timeouts: { stream-idle: 2s }", Fault.STALLS, 1, 20);
        failingZone(OVERLOAD, Fault.STATUS_500, 1, 20);
        failingZone(OVERLOAD, Fault.STATUS_500, 0.3, 30);
        failingZone(OVERLOAD, Fault.HANGS, 0.3, 30);
        IntStream.of(429, 500, 502, 503, 504).forEach(this::zoneThatFailsThreeInTen);
        failingEndpoint();
        peakOnSharedCores(Model.THRASHING, 20);
        peakOnSharedCores(Model.THRASHING, 30);
        peakOnSharedCores(Model.SHARED_CORES, 30);
        slowWrites(16);
        slowWrites(SPARE);
        costlyPage();
        queueThatNoClientLeaves();
        try (Replay replay = new Replay()) {
            for (Map.Entry<Site, String> each : poolKeys.entrySet()) {
                replay.add(each.getKey(), each.getValue());
            }
            replay.run(SECONDS);
        }
        return checks;
    }

    private void slowZoneWithSmallBackup() {
        Site site = site(OVERLOAD).zone(2, SPARE, false).zone(1, 1, true);
        site.backends.get(2).factor = 2;
        Clients clients = clients(site, 15, 0.1, 10);
        site.time.after(FAULT_AT, () -> site.slowPrimary(40));
        expect("a slow zone with a small backup", share(clients, FAULT_AT, SECONDS - 10), 0.95);
    }

    /** These have the highest rate, so they take turns. */
    private void fullEndpoints(String keys, int backups, int from) {
        Site site = site(keys).zone(3, 2, false).zone(backups, 2, true);
        site.backends.forEach(each -> each.model = Model.REJECTS_503);
        Clients clients = clients(site, 0, 0.3, 3);
        site.time.after(from, () -> clients.rate(40));
        site.time.after(from + 32, () -> clients.rate(0));
        expect(
                "full endpoints, %d backups, %s, a second".formatted(backups, keys),
                perSecond(site, clients, from + 2, from + 32),
                15);
    }

    private void failingZone(String keys, Fault fault, double share, int within) {
        Site site = site(keys).zone(2, SPARE, false).zone(2, SPARE, true);
        site.zones.get(0).forEach(backend -> {
            backend.faultShare = share;
            site.time.after(FAULT_AT, () -> backend.fault = fault);
        });
        expectFailover("a zone with %s on %s, %s".formatted(fault, share, keys), site, within);
    }

    private void zoneThatFailsThreeInTen(int status) {
        Site site = site(OVERLOAD).zone(2, SPARE, false).zone(2, SPARE, true);
        site.zones.get(0).forEach(backend -> {
            backend.faultShare = 0.3;
            backend.errorStatus = status;
            site.time.after(FAULT_AT, () -> backend.fault = Fault.STATUS_500);
        });
        expect(
                "a zone with %d on 0.3".formatted(status),
                share(clients(site, 6, 0.03, 3), FAULT_AT + 30, SECONDS - 10),
                0.9);
    }

    private void failingEndpoint() {
        Site site = site(OVERLOAD).zone(3, SPARE, false);
        site.time.after(FAULT_AT, () -> site.backends.get(0).fault = Fault.STATUS_500);
        expectFailover("one of three endpoints with STATUS_500", site, 20);
    }

    private void expectFailover(String name, Site site, int within) {
        Clients clients = clients(site, 6, 0.03, 3);
        int from = FAULT_AT + within;
        expect(name + ", at first", share(clients, from, from + 30), 0.9);
        expect(name + ", later", share(clients, from + 30, SECONDS - 10), 0.9);
    }

    private void peakOnSharedCores(Model model, int peak) {
        Site site = site(OVERLOAD).zone(1, 4, false);
        site.backends.get(0).model = model;
        Clients clients = clients(site, 5, 0.4, 5);
        site.time.after(FAULT_AT, () -> clients.rate(peak));
        site.time.after(FAULT_AT + 15, () -> clients.rate(5));
        expect(model + " after a peak of " + peak, share(clients, FAULT_AT + 25, FAULT_AT + 45), 0.95);
    }

    private void slowWrites(int workers) {
        Site site = site(OVERLOAD).zone(2, workers, false);
        Clients clients = clients(site, 1.5, 12.5, 30);
        clients.cost = random -> random.nextDouble(5, 20);
        clients.writes = true;
        site.time.after(60, () -> clients.rate(5));
        if (workers == SPARE) {
            expect("slow writes with spare workers", share(clients, 0, SECONDS - 30), 1);
        } else {
            double capacity = 2 * workers / 12.5;
            expect("slow writes, a second", perSecond(site, clients, 90, 150), 0.7 * capacity);
        }
    }

    private void costlyPage() {
        Site site = site(OVERLOAD).zone(1, 4, false);
        site.backends.get(0).model = Model.SHARED_CORES;
        Clients cheap = clients(site, 20, 0.01, 2);
        Clients reports = clients(site, 2, 0.5, 2);
        reports.paths = 1;
        site.time.after(FAULT_AT, () -> reports.rate(16));
        expect("a costly page", share(reports, FAULT_AT + 20, FAULT_AT + 80), 0.3);
        expect("the pages beside a costly one", share(cheap, FAULT_AT + 20, FAULT_AT + 80), 0.95);
    }

    private void queueThatNoClientLeaves() {
        Site site = site(OVERLOAD).zone(1, 4, false);
        Clients clients = clients(site, 10, 0.2, 30);
        site.time.after(FAULT_AT, () -> clients.rate(28));
        site.time.after(FAULT_AT + 10, () -> clients.rate(10));
        expect("a queue that no client leaves", share(clients, FAULT_AT, FAULT_AT + 40), 0.99);
    }

    private Site site(String keys) {
        Site site = new Site(Long.getLong("millrace.test.seed", 1), 1);
        poolKeys.put(site, keys + ", health-check: { type: http }");
        return site;
    }

    private static Clients clients(Site site, double rate, double service, double patience) {
        Clients clients = site.clients(site.clients.size() + 1, 0, random -> service * random.nextDouble(0.5, 1.5));
        clients.paths = 6;
        clients.patience = patience;
        site.time.after(1, () -> clients.rate(rate));
        return clients;
    }

    /** The served share of the requests that arrive in a period. */
    private static DoubleSupplier share(Clients clients, int from, int to) {
        IntSummaryStatistics results = new IntSummaryStatistics();
        clients.listener = clients.listener.andThen((call, result) -> {
            if (call.arrivedAt >= from && call.arrivedAt < to) {
                results.accept(result == Result.SERVED ? 1 : 0);
            }
        });
        return results::getAverage;
    }

    /** The rate at which clients are served in a period. */
    private static DoubleSupplier perSecond(Site site, Clients clients, int from, int to) {
        long[] served = new long[2];
        site.time.after(from, () -> served[0] = clients.served);
        site.time.after(to, () -> served[1] = clients.served);
        return () -> (double) (served[1] - served[0]) / (to - from);
    }

    private void expect(String name, DoubleSupplier served, double least) {
        checks.add(dynamicTest(name, () -> {
            System.out.printf(Locale.ROOT, "| %s | %.3f | at least %.2f |%n", name, served.getAsDouble(), least);
            assertThat(served.getAsDouble()).as(name).isGreaterThanOrEqualTo(least);
        }));
    }
}
