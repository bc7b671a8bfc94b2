package io.millrace.healthcheck.slow;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Trials that bring ordinary requests to a suspect whose late requests are sticky. The balancer avoids an endpoint at which
 * many requests wait, so nothing else would show that only those clients are slow.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class ControlRequests {

    private static final int TRIALS = 6;

    private final List<Trial> trials = new ArrayList<>();
    private final List<History> suspects;
    private final Kinds kinds;

    ControlRequests(List<History> suspects, Kinds kinds) {
        this.suspects = suspects;
        this.kinds = kinds;
    }

    void offer(List<Trial> wanted, long lateNanos, long nowNanos) {
        trials.removeIf(trial -> !trial.taken.getAndSet(true));
        Trial.Terms terms = Trial.Terms.harmless(kinds, lateNanos + lateNanos / 8, nowNanos, true);
        while (trials.size() < TRIALS) {
            Trial trial = new Trial(suspects.get(trials.size() % suspects.size()).sampler, terms);
            trials.add(trial);
            wanted.add(trial);
        }
    }

    /** Whether they are late as well, or the pool has mostly sticky requests. */
    boolean confirm(List<Sample> elsewhere, long lateNanos, long nowNanos) {
        long late = trials.stream()
                .filter(trial -> trial.sample().waitedNanos(nowNanos) > lateNanos)
                .count();
        long inTime = trials.stream()
                .filter(trial -> trial.sample().servedWithin(lateNanos))
                .count();
        long unbound = elsewhere.stream().filter(sample -> !sample.sticky).count();
        return late >= 2 * inTime && (late >= TRIALS / 2 || 2 * unbound < elsewhere.size());
    }
}
