package io.millrace.bench.compare.forwarding;

import io.millrace.bench.compare.PairedRatio;
import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.LiveHeap;
import io.millrace.bench.compare.host.Proc;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Two nodes with many open flows. The first carries them, and the second has the copies. */
@NullMarked
final class FlowsTrial {
    static final int BACKUP = 8;
    static final List<Integer> BACKENDS = List.of(4, 5, 6, 7, BACKUP);

    private static final List<Integer> PRIMARIES = BACKENDS.subList(0, 4);
    private static final int FIRST = 2;
    private static final int SECOND = 3;
    private static final String VIP = "10.78.0.1";
    private static final String CLIENTS = "10.79.0.0/24";
    private static final InetSocketAddress SERVICE = new InetSocketAddress(VIP, Testbed.PORT);
    private static final int PORTS = 60_000;

    /** With 1 % of the buckets unchanged, this many probes in a row would rarely miss them. */
    private static final int SETTLED_PROBES = 300;

    private static final String POOL = """
            health-check: { type: tcp, port: %s, interval: 250ms, timeout: 2s, rise: 1, fall: 1 }, \
            failover: { hold-down: 0s, slow-start: 0s, ramp-step: 100%%, ramp-interval: 100ms }, \
            zones: [ { name: a, endpoints: %s }, { name: b, role: backup, endpoints: [ %s ] } ]""";

    /** The nodes never see these clients' connections end, so their flows stay open without sockets. */
    private static final String DROP_RESETS = """
            nft 'add table bench; add chain bench out { type filter hook output priority 0; }
                 add rule bench out tcp flags rst %s drop'""";

    private final Testbed bed;
    private final Backends backends;
    private final Route mode;
    private final PrintWriter progress;
    private final Map<String, String> results = new LinkedHashMap<>();
    private int probes;

    FlowsTrial(Testbed bed, Backends backends, Route mode, PrintWriter progress) {
        this.bed = bed;
        this.backends = backends;
        this.mode = mode;
        this.progress = progress;
    }

    /** Returns the rows of the table. The thread must be on the client's host. */
    Map<String, String> run(int flows, int seconds, int rounds) throws Exception {
        Linux.pinThisThread(bed.loadCore);
        prepareHosts();
        start(FIRST);
        report("Start until ready without flows, s", "%.1f", start(SECOND));
        bed.awaitCopies(SECOND, 0);
        double[] empty = mebibytes();
        steadyState("Without flows", seconds * 250L);
        copy(flows);
        steadyState("With idle flows", seconds * 1000L);
        double[] full = mebibytes();
        report("Added live heap, MiB: first node; second", "%.1f; %.1f", full[0] - empty[0], full[1] - empty[1]);
        report("Added kernel memory for each node, MiB", "%.1f", (full[2] - empty[2]) / 2);
        steer("Drain of one endpoint", PRIMARIES.subList(0, 1), "endpoints/" + endpoint(PRIMARIES.get(0)), rounds);
        steer("Drain of the zone", PRIMARIES, "zones/a", rounds);
        steer("One endpoint DOWN", PRIMARIES.subList(0, 1), null, rounds);
        steer("The zone DOWN", PRIMARIES, null, rounds);
        bed.requireNoLostSyn();
        join(flows);
        printWarnings(FIRST);
        return results;
    }

    private void prepareHosts() {
        bed.addAddress(Testbed.CLIENT, CLIENTS);
        bed.addRoute(Testbed.CLIENT, VIP, FIRST);
        bed.shell(Testbed.CLIENT, DROP_RESETS.formatted("ip saddr " + CLIENTS));
        bed.addRoute(FIRST, CLIENTS, Testbed.CLIENT);
        for (int host : BACKENDS) {
            bed.shell(host, DROP_RESETS.formatted("tcp sport " + Testbed.PORT));
            if (mode == Route.NAT) {
                bed.addRoute(host, VIP, FIRST);
            } else {
                bed.addAddress(host, VIP);
                bed.addRoute(host, CLIENTS, Testbed.CLIENT);
            }
        }
    }

    /** Returns the seconds until the node is ready. */
    private double start(int host) throws Exception {
        String pool = POOL.formatted(
                Testbed.HEALTH_PORT, PRIMARIES.stream().map(this::endpoint).toList(), endpoint(BACKUP));
        boolean first = host == FIRST;
        bed.startNode(host, first ? bed.proxyCore : bed.loadCore, first ? SECOND : FIRST, mode.toString(), VIP, pool);
        long startNanos = System.nanoTime();
        bed.awaitReady(host);
        return secondsSince(startNanos);
    }

    private void copy(int flows) throws Exception {
        List<CpuMeter> meters = meters();
        long startNanos = System.nanoTime();
        for (int i = 0; i < flows; i++) {
            backends.probe(new InetSocketAddress("10.79.0." + (1 + i / PORTS), 1024 + i % PORTS), SERVICE);
        }
        double opened = secondsSince(startNanos);
        bed.awaitCopies(SECOND, flows);
        report("Until all are open; until all are copied, s", "%.1f; %.1f", opened, secondsSince(startNanos));
        reportCpu("Copying, CPU s", meters, 1e9);
    }

    private void steadyState(String title, long millis) throws InterruptedException {
        List<CpuMeter> meters = meters();
        // The interval over which CPU time is measured.
        Thread.sleep(millis);
        reportCpu(title + ", % of a core", meters, (double) millis * 1e6 / 100);
    }

    /** Takes hosts out of service by a drain of {@code scope}, or by failing their health checks if that is null. */
    private void steer(String title, List<Integer> hosts, @Nullable String scope, int rounds) throws Exception {
        double[] millis = new double[rounds];
        for (int round = 0; round < rounds; round++) {
            Duration delay = scope == null ? fail(hosts) : drain(hosts, "/pools/bench/" + scope);
            millis[round] = (double) Math.max(0, delay.toMillis());
            for (int host : hosts) {
                probeUntil(1, reached -> reached == host);
            }
            probeUntil(SETTLED_PROBES, PRIMARIES::contains);
        }
        report(
                title + ", ms: median; slowest",
                "%.0f; %.0f",
                PairedRatio.of(millis).median(),
                Arrays.stream(millis).max().orElseThrow());
    }

    private Duration drain(List<Integer> hosts, String path) throws Exception {
        var response = Linux.start(bed.lan.namespace(FIRST), () -> bed.admin(FIRST, path, "{\"state\": \"draining\"}"));
        Instant moved = probeUntil(SETTLED_PROBES, host -> !hosts.contains(host));
        response.get();
        Instant decided = latestEvent("ADMIN_CHANGED");
        if (path.contains("/zones/")) {
            bed.admin(FIRST, path, "{\"state\": \"ready\"}");
        } else {
            bed.admin(FIRST, path + "/restore", "{}");
        }
        return Duration.between(decided, moved);
    }

    private Duration fail(List<Integer> hosts) throws Exception {
        for (int host : hosts) {
            backends.failChecks(host);
        }
        Instant moved = probeUntil(SETTLED_PROBES, host -> !hosts.contains(host));
        Instant decided = latestEvent("ENDPOINT_DOWN");
        for (int host : hosts) {
            backends.passChecks(host);
        }
        return Duration.between(decided, moved);
    }

    private Instant latestEvent(String name) throws Exception {
        return bed.admin(FIRST, "/events?limit=20", "").findParents("event").stream()
                .filter(event -> event.path("event").asText().equals(name))
                .map(event -> Instant.parse(event.path("at").asText()))
                .max(Comparator.naturalOrder())
                .orElseThrow();
    }

    /** Connects until {@code count} probes in a row reach wanted hosts. Returns when one last reached another. */
    private Instant probeUntil(int count, IntPredicate wanted) throws IOException {
        Instant last = Instant.now();
        Instant end = last.plusMillis(Backends.TIMEOUT_MILLIS);
        int streak = 0;
        while (streak < count) {
            streak++;
            var from = new InetSocketAddress(bed.lan.address(Testbed.CLIENT), 1024 + probes++ % PORTS);
            if (!wanted.test(backends.probe(from, SERVICE))) {
                streak = 0;
                last = Instant.now();
            }
            if (last.isAfter(end)) {
                throw new CannotCompare("new connections did not move:\n" + bed.log(FIRST));
            }
            LockSupport.parkNanos(500_000);
        }
        return last;
    }

    private void join(int flows) throws Exception {
        bed.awaitCopies(SECOND, flows);
        printWarnings(SECOND);
        bed.replace(SECOND);
        double seconds = start(SECOND);
        // Killed at once, so that the count shows what it had when it became ready.
        bed.kill(SECOND);
        report("Start until ready with the flows, s", "%.1f", seconds);
        String list = mode == Route.NAT
                ? "grep 'ESTABLISHED src=10.79' /proc/net/nf_conntrack"
                : "nft list map $(nft list tables | cut -d' ' -f2-) flows | grep -o expires";
        report("Flows in its kernel by then", "%.0f", Double.parseDouble(bed.shell(SECOND, list + " | wc -l")));
        printWarnings(SECOND);
    }

    private void printWarnings(int host) {
        bed.log(host)
                .lines()
                .filter(line -> line.matches(".*(ERROR|WARN.*forwarding).*"))
                .forEach(progress::println);
    }

    /** The live heap of each node, and the kernel's memory for the whole machine. */
    private double[] mebibytes() {
        double kernelKibibytes = Proc.read("/proc/meminfo")
                .lines()
                .filter(line -> line.startsWith("SUnreclaim:") || line.startsWith("VmallocUsed:"))
                .mapToDouble(line -> Double.parseDouble(line.replaceAll("\\D", "")))
                .sum();
        return new double[] {heapMebibytes(FIRST), heapMebibytes(SECOND), kernelKibibytes / 1024};
    }

    private double heapMebibytes(int host) {
        return (double) LiveHeap.bytes(bed.pids(host).get(0)) / (1 << 20);
    }

    private List<CpuMeter> meters() {
        return Stream.of(bed.pids(FIRST), bed.pids(SECOND), CpuMeter.kernelWorkers())
                .map(CpuMeter::new)
                .toList();
    }

    private void reportCpu(String title, List<CpuMeter> meters, double unitNanos) {
        report(
                title + ": first node; second; kernel workers",
                "%.1f; %.1f; %.1f",
                meters.stream()
                        .mapToDouble(meter -> (double) meter.nanos() / unitNanos)
                        .toArray());
    }

    private void report(String title, String format, double... values) {
        results.put(
                title,
                String.format(Locale.ROOT, format, Arrays.stream(values).boxed().toArray()));
        progress.println(mode + ": " + title + ": " + results.get(title));
    }

    private String endpoint(int host) {
        return bed.lan.address(host) + ":" + Testbed.PORT;
    }

    private static double secondsSince(long startNanos) {
        return (double) (System.nanoTime() - startNanos) / 1e9;
    }
}
