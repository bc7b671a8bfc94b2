package io.millrace.healthcheck.slow;

import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A set of request kinds, see {@link Sample#sent}. Threading: immutable. */
@NullMarked
final class Kinds {

    /** For traffic whose paths hardly ever repeat. */
    static final Kinds ALL = new Kinds(List.of());

    private final int[] sorted;

    /** An empty collection stands for all kinds. */
    Kinds(Collection<Integer> kinds) {
        sorted = kinds.stream().mapToInt(Integer::intValue).sorted().toArray();
    }

    private boolean all() {
        return sorted.length == 0;
    }

    boolean contains(int kind) {
        return all() || Arrays.binarySearch(sorted, kind) >= 0;
    }

    /** Those of them with at least {@code lead} more samples served in time than not; null for none. */
    @Nullable
    Kinds mostlyServed(List<Sample> samples, long withinNanos, int lead) {
        Map<Integer, Integer> leads = new HashMap<>();
        for (Sample sample : samples) {
            if (contains(sample.kind)) {
                leads.merge(all() ? 0 : sample.kind, sample.servedWithin(withinNanos) ? 1 : -1, Integer::sum);
            }
        }
        leads.values().removeIf(each -> each < lead);
        return leads.isEmpty() ? null : all() ? ALL : new Kinds(leads.keySet());
    }

    /** One of them, or 0 for all. */
    int example() {
        return all() ? 0 : sorted[0];
    }
}
