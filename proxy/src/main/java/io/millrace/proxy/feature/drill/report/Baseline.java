package io.millrace.proxy.feature.drill.report;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The counters of the last few seconds, so that a drill knows the traffic before it without waiting. Thread-safe. */
@NullMarked
final class Baseline {
    static final long INTERVAL_MILLIS = 1_000;
    private static final int KEPT = 5;

    private final Deque<Counters> readings = new ArrayDeque<>();

    synchronized void add(Counters reading) {
        if (readings.size() == KEPT) {
            readings.removeFirst();
        }
        readings.addLast(reading);
    }

    synchronized Map<String, Counters.OfPool> latestPools() {
        return readings.isEmpty() ? Map.of() : readings.getLast().pools();
    }

    /** Oldest first. */
    synchronized List<Counters> readings() {
        return List.copyOf(readings);
    }
}
