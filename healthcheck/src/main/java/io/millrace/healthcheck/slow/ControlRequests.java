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

    ControlRequests(List<History> suspects, Kinds kinds, long nowNanos) {
        Trial.Terms terms = new Trial.Terms(kinds, Trial.Cost.HIGH, nowNanos, 1, true);
        for (int i = 0; i < TRIALS; i++) {
            trials.add(new Trial(suspects.get(i % suspects.size()).sampler, terms));
        }
    }

    void offer(List<Trial> wanted) {
        trials.stream().filter(trial -> !trial.taken.get()).forEach(wanted::add);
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
