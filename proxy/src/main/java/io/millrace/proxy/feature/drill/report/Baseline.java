package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.stats.outcome.ActivityScan;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The counters of the last few seconds, so that a drill knows the traffic before it without waiting. Thread-safe. */
@NullMarked
final class Baseline {
    static final long INTERVAL_MILLIS = 1_000;
    private static final int KEPT = 5;

    private record Reading(long nanos, List<Counters.OfPool> pools, Map<String, Long> dnsAnswers) {}

    private final Deque<Reading> readings = new ArrayDeque<>();
    private final ActivityScan<Pool> scan =
            new ActivityScan<>(pool -> pool.counters().outcomes());
    private Counters.OfPool[] latest = {};

    /** Adds a reading, which shares the counters of idle pools with the one before. */
    synchronized void read(List<Pool> pools, Map<String, Long> dnsAnswers) {
        Counters.OfPool[] before = latest;
        int shift = before.length - pools.size();
        latest = Arrays.copyOf(latest, pools.size());
        scan.run(pools, index -> {
            Pool pool = pools.get(index);
            if (latest[index] == null || !latest[index].isCurrent(pool)) {
                // Adding or removing a pool moves the later ones.
                boolean moved = index + shift >= 0 && before[index + shift].isCurrent(pool);
                latest[index] = moved ? before[index + shift] : new Counters.OfPool(pool);
            }
            return false;
        });
        if (readings.size() == KEPT) {
            readings.removeFirst();
        }
        readings.addLast(new Reading(NanoClock.now(), Arrays.asList(latest), dnsAnswers));
    }

    /** Oldest first. */
    synchronized List<Counters> readings() {
        return readings.stream()
                .map(each -> Counters.of(each.nanos(), each.pools().stream(), each.dnsAnswers()))
                .toList();
    }
}
