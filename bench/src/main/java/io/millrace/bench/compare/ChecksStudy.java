package io.millrace.bench.compare;

import io.millrace.bench.compare.host.CpuTime;
import io.millrace.bench.compare.host.Proc;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;

/**
 * Health checks per CPU second of a proxy without traffic. Only checks that reach an endpoint count. Each run starts a
 * new process, because a proxy that waited for its turn would go on checking.
 */
@NullMarked
record ChecksStudy(String name, String title, Door door) implements Study.OnFresh {
    /** As in the templates. Runs last whole intervals, because some proxies send all checks at once. */
    private static final int INTERVAL_SECONDS = 2;

    private static final double RATE_TOLERANCE = 0.1;

    @Override
    public List<Figure> figures() {
        return List.of(
                Figure.CHECKS_PER_CPU_SECOND,
                Figure.CORE_PERCENT,
                Figure.CHECKS_PER_SECOND,
                Figure.CONNECTIONS_PER_SECOND,
                Figure.HELD,
                Figure.RESIDENT_MIB);
    }

    @Override
    public Measured measure(Lab lab, Contender contender) {
        try (Server backend = lab.startFleet(Fleet.CHECKED);
                Server server = lab.start(contender, door.group())) {
            // One more interval, in which a peer may still load its configuration.
            awaitIntervals(lab.settings().warmupSecondsOf(contender) + INTERVAL_SECONDS);
            Fleet.Arrivals arrivalsBefore = Fleet.arrivals(backend);
            CpuTime cpuBefore = Proc.cpuTime(server.pid());
            long startNanos = System.nanoTime();
            awaitIntervals(lab.settings().seconds());
            Fleet.Arrivals arrivals = Fleet.arrivals(backend).since(arrivalsBefore);
            CpuTime cpu = Proc.cpuTime(server.pid()).minus(cpuBefore);
            return measured(arrivals, cpu, (System.nanoTime() - startNanos) / 1e9, Proc.residentBytes(server.pid()));
        }
    }

    Measured measured(Fleet.Arrivals arrivals, CpuTime cpu, double seconds, long residentBytes) {
        long checks = door == Door.HTTP_CHECKS ? arrivals.requests() : arrivals.connections();
        double due = Fleet.CHECKED.size() * seconds / INTERVAL_SECONDS;
        return Measured.of(Map.of(
                Figure.CHECKS_PER_CPU_SECOND, cpu.seconds() > 0 ? checks / cpu.seconds() : 0,
                Figure.CORE_PERCENT, 100 * cpu.seconds() / seconds,
                Figure.CHECKS_PER_SECOND, checks / seconds,
                Figure.CONNECTIONS_PER_SECOND, arrivals.connections() / seconds,
                Figure.HELD, Math.abs(checks - due) <= RATE_TOLERANCE * due ? 1.0 : 0.0,
                Figure.RESIDENT_MIB, residentBytes / 1048576.0));
    }

    private static void awaitIntervals(int leastSeconds) {
        long intervals = (leastSeconds + INTERVAL_SECONDS - 1L) / INTERVAL_SECONDS;
        long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(intervals * INTERVAL_SECONDS);
        while (endNanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(endNanos - System.nanoTime());
        }
    }
}
