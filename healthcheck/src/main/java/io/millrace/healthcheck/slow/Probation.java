package io.millrace.healthcheck.slow;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The ejection of one slow endpoint, with the series of trials that can end it. Threading: the health loop. */
@NullMarked
final class Probation {

    /** How many more trials must be in time than late. A series fails when it loses its lead. */
    private static final int LEAD = 6;

    private static final int MAX_TRIALS = 32;
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(20);
    static final long LONGEST_WAIT_NANOS = TimeUnit.MINUTES.toNanos(5);

    enum Outcome {
        PENDING,
        PASSED,
        FAILED,
        /** No request came that could be a trial. */
        UNTESTED
    }

    final String reason;
    final Kinds kinds;
    final long beganNanos;

    /** When its last series began; before the first, when that may begin. */
    long turnNanos;

    private final EndpointSampler target;
    private @Nullable Trial trial;
    private long untakenNanos;
    private int lead;
    private int trials;

    Probation(EndpointSampler target, String reason, Kinds kinds, long beganNanos, long turnNanos) {
        this.target = target;
        this.reason = reason;
        this.kinds = kinds;
        this.beganNanos = beganNanos;
        this.turnNanos = turnNanos;
    }

    boolean testing() {
        return trial != null;
    }

    void beginSeries(List<History> serving, long nowNanos) {
        lead = 0;
        trials = 0;
        turnNanos = nowNanos;
        nextTrial(allowedNanos(serving, nowNanos), nowNanos);
    }

    void endSeries() {
        trial = null;
    }

    private Trial nextTrial(long timeoutNanos, long nowNanos) {
        trials++;
        untakenNanos = nowNanos;
        trial = new Trial(target, Trial.Terms.harmless(kinds, timeoutNanos, nowNanos, false));
        return trial;
    }

    /** Continues the series, and adds the trial that it wants to {@code wanted}. */
    Outcome advance(List<History> serving, List<Trial> wanted, long nowNanos) {
        Trial current = Objects.requireNonNull(trial);
        if (!current.taken.get()) {
            untakenNanos = nowNanos;
            wanted.add(current);
            return nowNanos - current.terms.sinceNanos() < LONGEST_WAIT_NANOS ? Outcome.PENDING : Outcome.UNTESTED;
        }
        Sample sample = current.sample();
        Sample.State state = sample.state;
        if (state == Sample.State.UNSENT) {
            return nowNanos - untakenNanos < RECENT_NANOS ? Outcome.PENDING : Outcome.FAILED;
        }
        long allowedNanos = allowedNanos(serving, nowNanos);
        if (state == Sample.State.WAITING && sample.waitedNanos(nowNanos) <= allowedNanos) {
            return Outcome.PENDING;
        }
        lead += sample.servedWithin(allowedNanos) ? 1 : -1;
        if (lead == LEAD) {
            return Outcome.PASSED;
        }
        if (lead <= 0 || trials == MAX_TRIALS) {
            return Outcome.FAILED;
        }
        wanted.add(nextTrial(allowedNanos, nowNanos));
        return Outcome.PENDING;
    }

    /** Three quarters of what would be late now, so that an endpoint at the threshold does not flap. */
    private long allowedNanos(List<History> serving, long nowNanos) {
        List<Sample> elsewhere = History.since(serving, nowNanos - RECENT_NANOS);
        elsewhere.removeIf(sample -> sample.state != Sample.State.SERVED || !kinds.contains(sample.kind));
        return Math.max(Sample.LATE_NANOS, Comparison.FACTOR * Sample.medianNanos(elsewhere)) * 3 / 4;
    }
}
