package io.millrace.proxy.stats.outcome;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The outcomes up to an instant, or between two. Causes with a count of zero are left out. */
@NullMarked
public record OutcomeSnapshot(Map<Cause, Long> counts) {

    public static final OutcomeSnapshot NONE = new OutcomeSnapshot(Map.of());

    public OutcomeSnapshot {
        Map<Cause, Long> occurred = new HashMap<>(counts);
        occurred.values().removeIf(count -> count == 0);
        counts = Map.copyOf(occurred);
    }

    public long total() {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }

    public long count(Cause cause) {
        return counts.getOrDefault(cause, 0L);
    }

    public long count(Outcome outcome) {
        return count(Set.of(outcome));
    }

    public long count(Set<Outcome> outcomes) {
        return counts.keySet().stream()
                .filter(cause -> outcomes.contains(cause.outcome()))
                .mapToLong(this::count)
                .sum();
    }

    /** The most frequent cause of these outcomes; null if none has occurred. */
    public @Nullable Cause mainCause(Set<Outcome> outcomes) {
        return counts.keySet().stream()
                .filter(cause -> outcomes.contains(cause.outcome()))
                .max(Comparator.<Cause>comparingLong(this::count).thenComparing(Cause::word))
                .orElse(null);
    }

    public OutcomeSnapshot plus(OutcomeSnapshot other) {
        return merge(other, 1);
    }

    public OutcomeSnapshot minus(OutcomeSnapshot earlier) {
        return merge(earlier, -1);
    }

    private OutcomeSnapshot merge(OutcomeSnapshot other, int sign) {
        Map<Cause, Long> merged = new HashMap<>(counts);
        other.counts.forEach((cause, count) -> merged.merge(cause, sign * count, Long::sum));
        return new OutcomeSnapshot(merged);
    }
}
