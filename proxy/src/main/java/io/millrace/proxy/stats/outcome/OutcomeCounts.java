package io.millrace.proxy.stats.outcome;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The outcomes at one listener, route, pool or endpoint since it was first configured.
 *
 * <p>Threading: any thread, without a lock. Limits: one counter for each cause that has occurred here.
 */
@NullMarked
public final class OutcomeCounts {

    private record Counter(Cause cause, LongAdder count) {}

    private static final Counter[] NONE = {};

    private static final AtomicReferenceFieldUpdater<OutcomeCounts, Counter[]> COUNTERS =
            AtomicReferenceFieldUpdater.newUpdater(OutcomeCounts.class, Counter[].class, "counters");

    private volatile Counter[] counters = NONE;
    private volatile @Nullable Object version;

    /** Notes activity that has no outcome yet. Only the first call after {@link #version} writes to shared memory. */
    public void touch() {
        if (version != null) {
            version = null;
        }
    }

    /** A different object after each outcome or {@link #touch}. */
    Object version() {
        Object current = version;
        if (current == null) {
            current = new Object();
            version = current;
        }
        return current;
    }

    public void add(Cause cause) {
        add(cause, 1);
    }

    public void add(Cause cause, long count) {
        while (true) {
            Counter[] known = counters;
            for (Counter counter : known) {
                if (counter.cause().equals(cause)) {
                    counter.count().add(count);
                    touch();
                    return;
                }
            }
            Counter[] grown = Arrays.copyOf(known, known.length + 1);
            grown[known.length] = new Counter(cause, new LongAdder());
            COUNTERS.compareAndSet(this, known, grown);
        }
    }

    public long count(Outcome outcome) {
        long sum = 0;
        for (Counter counter : counters) {
            if (counter.cause().outcome() == outcome) {
                sum += counter.count().sum();
            }
        }
        return sum;
    }

    public long total() {
        long sum = 0;
        for (Counter counter : counters) {
            sum += counter.count().sum();
        }
        return sum;
    }

    public OutcomeSnapshot snapshot() {
        Map<Cause, Long> counts = new HashMap<>();
        for (Counter counter : counters) {
            counts.put(counter.cause(), counter.count().sum());
        }
        return new OutcomeSnapshot(counts);
    }
}
