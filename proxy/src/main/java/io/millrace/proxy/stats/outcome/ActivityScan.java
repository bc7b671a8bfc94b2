package io.millrace.proxy.stats.outcome;

import java.util.ArrayList;
import java.util.BitSet;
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
    private @Nullable List<T> known;

    // These are filled in place, since a new copy for each reload would end up in the old generation.
    private final List<OutcomeCounts> counts = new ArrayList<>();
    private final List<@Nullable Object> versions = new ArrayList<>();
    private final BitSet due = new BitSet();

    private int rotation;

    public ActivityScan(Function<T, OutcomeCounts> countsOf) {
        this.countsOf = countsOf;
    }

    /** Call it after a change within the list. The next pass then visits all items. */
    public void restart() {
        known = null;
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
            counts.clear();
            versions.clear();
            due.clear();
            for (T item : items) {
                counts.add(countsOf.apply(item));
                versions.add(null);
            }
        }
        for (int left = Math.min(IN_ROTATION, counts.size()); left > 0; left--) {
            rotation = (rotation + 1) % counts.size();
            due.set(rotation);
        }
        for (int index = 0; index < counts.size(); index++) {
            Object version = counts.get(index).version();
            boolean changed = version != versions.get(index);
            if (changed || due.get(index)) {
                // A change gets a second visit, because a worker updates its other counters a moment later.
                due.set(index, visitor.test(index) || changed);
                versions.set(index, version);
            }
        }
    }
}
