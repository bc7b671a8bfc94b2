package io.millrace.proxy.stats.outcome;

import java.util.List;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A periodic pass over pools or routes that skips the idle ones, of which there may be thousands.
 *
 * <p>Threading: one thread at a time.
 */
@NullMarked
public final class ActivityScan<T> {
    /** Each pass also visits this many in rotation, so a change that no client caused is found too. */
    static final int IN_ROTATION = 16;

    private final Function<T, OutcomeCounts> countsOf;
    private List<T> known = List.of();
    private OutcomeCounts[] counts = {};
    private @Nullable Object[] versions = {};
    private boolean[] due = {};
    private int rotation;

    public ActivityScan(Function<T, OutcomeCounts> countsOf) {
        this.countsOf = countsOf;
    }

    /**
     * Visits the items whose {@link OutcomeCounts#version} has changed, or all if the list is a different object.
     *
     * @param visitor takes an index, and returns whether that item needs the next pass even if it stays idle
     */
    @SuppressWarnings("ReferenceEquality") // Comparing the items is the cost to avoid.
    public void run(List<T> items, IntPredicate visitor) {
        if (items != known) {
            known = items;
            counts = items.stream().map(countsOf).toArray(OutcomeCounts[]::new);
            versions = new Object[counts.length];
            due = new boolean[counts.length];
        }
        for (int left = Math.min(IN_ROTATION, due.length); left > 0; left--) {
            rotation = (rotation + 1) % due.length;
            due[rotation] = true;
        }
        for (int index = 0; index < counts.length; index++) {
            Object version = counts[index].version();
            boolean changed = version != versions[index];
            if (changed || due[index]) {
                // A change gets a second visit, because a worker updates its other counters a moment later.
                due[index] = visitor.test(index) || changed;
                versions[index] = version;
            }
        }
    }
}
