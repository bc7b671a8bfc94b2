package io.millrace.healthcheck.link;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Judges the last {@value #WINDOW} checks of one link. Pure. Time: monotonic nanoseconds, passed in.
 *
 * <p>Each limit allows a number of bad checks: lost ones up to the percentage, and slow ones up to half of all, which
 * limits the median. A hundred checks are a small sample, so three rules keep chance from moving traffic:
 *
 * <ul>
 *   <li>The link is degraded when the bad checks beyond that number, summed after each check, reach {@value #PROOF}. A
 *       large excess acts quickly, and a small one must last.
 *   <li>It returns when at most half of that number were bad throughout its hold-down.
 *   <li>The hold-down doubles if it is degraded again within an hour.
 * </ul>
 */
@NullMarked
final class LinkQuality {

    /** Stands for a lost check among the round trips. */
    static final long LOST = -1;

    private static final int WINDOW = 100;
    private static final int PROOF = 150;
    private static final int MAX_FACTOR = 32;
    private static final long STABLE_NANOS = TimeUnit.HOURS.toNanos(1);

    /** Counts the checks in the window that are bad by one limit. */
    private static final class Count {
        private final LongPredicate isBad;
        private final int allowed;
        private final String description;
        private int bad;

        Count(LongPredicate isBad, int allowed, String description) {
            this.isBad = isBad;
            this.allowed = allowed;
            this.description = description;
        }

        boolean good() {
            return bad <= allowed / 2;
        }
    }

    /** Oldest first. Until it is full, the missing checks count as good. */
    private final Deque<Long> roundTripsNanos = new ArrayDeque<>();

    private final List<Count> counts = new ArrayList<>();
    private String source = "";
    private long holdDownNanos;
    private long excess;
    private boolean degraded;
    private int factor = 1;
    private @Nullable Long goodSinceNanos;
    private @Nullable Long returnedNanos;

    /** {@code nextSource} names what is probed. The checks of another source say nothing about the new limits. */
    void configure(String nextSource, QualityLimits limits, Duration holdDown) {
        if (!nextSource.equals(source)) {
            roundTripsNanos.clear();
        }
        source = nextSource;
        holdDownNanos = holdDown.toNanos();
        counts.clear();
        Integer maxLoss = limits.maxLossPercent();
        if (maxLoss != null) {
            String description = "were lost, and max-loss is " + maxLoss + "%";
            counts.add(new Count(nanos -> nanos == LOST, maxLoss * WINDOW / 100, description));
        }
        Duration maxDelay = limits.maxDelay();
        if (maxDelay != null) {
            String description = "took longer than the max-delay of " + maxDelay.toMillis() + "ms";
            counts.add(new Count(nanos -> nanos > maxDelay.toNanos(), WINDOW / 2, description));
        }
        roundTripsNanos.forEach(nanos -> count(nanos, 1));
        degraded &= !counts.isEmpty();
    }

    /** Adds the round trip of one check, or {@link #LOST}. */
    void add(long roundTripNanos, long nowNanos) {
        if (roundTripsNanos.size() == WINDOW) {
            count(roundTripsNanos.removeFirst(), -1);
        }
        roundTripsNanos.addLast(roundTripNanos);
        count(roundTripNanos, 1);
        if (degraded) {
            returnIfGood(nowNanos);
        } else {
            degradeIfBad(nowNanos);
        }
    }

    /** The link is DOWN. That time counts neither against it nor towards its hold-down. */
    void interrupt() {
        goodSinceNanos = null;
    }

    private void degradeIfBad(long nowNanos) {
        long beyond = 0;
        for (Count count : counts) {
            beyond = Math.max(beyond, count.bad - count.allowed);
        }
        excess = beyond == 0 ? 0 : excess + beyond;
        if (excess >= PROOF) {
            boolean again = returnedNanos != null && nowNanos - returnedNanos < STABLE_NANOS;
            factor = again ? Math.min(MAX_FACTOR, 2 * factor) : 1;
            degraded = true;
            excess = 0;
            goodSinceNanos = null;
        }
    }

    private void returnIfGood(long nowNanos) {
        if (!counts.stream().allMatch(Count::good)) {
            goodSinceNanos = null;
            return;
        }
        if (goodSinceNanos == null) {
            goodSinceNanos = nowNanos;
        }
        if (remainingNanos(nowNanos) == 0) {
            degraded = false;
            returnedNanos = nowNanos;
        }
    }

    private void count(long roundTripNanos, int change) {
        for (Count count : counts) {
            count.bad += count.isBad.test(roundTripNanos) ? change : 0;
        }
    }

    boolean degraded() {
        return degraded;
    }

    /** Why it is degraded. */
    String cause() {
        List<String> causes = counts.stream()
                .filter(count -> !count.good())
                .map(count -> count.bad + " of " + roundTripsNanos.size() + " checks " + count.description
                        + (count.bad > count.allowed ? "" : "; it returns at " + count.allowed / 2))
                .toList();
        return causes.isEmpty() ? "recovered, in hold-down" : String.join("; ", causes);
    }

    /** The rest of the hold-down; 0 if none is running. */
    long remainingNanos(long nowNanos) {
        return degraded && goodSinceNanos != null
                ? Math.max(0, factor * holdDownNanos - (nowNanos - goodSinceNanos))
                : 0;
    }

    QualityStatus status() {
        List<Long> answered =
                roundTripsNanos.stream().filter(nanos -> nanos != LOST).sorted().toList();
        int checks = roundTripsNanos.size();
        return new QualityStatus(
                checks == 0 ? Double.NaN : (double) (checks - answered.size()) / checks,
                answered.isEmpty() ? Double.NaN : (double) answered.get((answered.size() - 1) / 2) / 1e9,
                degraded);
    }

    SavedLinks.OfLink save(String link) {
        return new SavedLinks.OfLink(
                link, source, List.copyOf(roundTripsNanos), excess, degraded, factor, goodSinceNanos, returnedNanos);
    }

    /** Call it before {@link #configure}. */
    void restore(SavedLinks.OfLink saved) {
        source = saved.source();
        saved.roundTripsNanos().stream().limit(WINDOW).forEach(roundTripsNanos::addLast);
        excess = saved.excess();
        degraded = saved.degraded();
        factor = saved.factor();
        goodSinceNanos = saved.goodSinceNanos();
        returnedNanos = saved.returnedNanos();
    }
}
