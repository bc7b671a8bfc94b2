package io.millrace.healthcheck.link;

import static io.millrace.healthcheck.schedule.RoundTrips.LOST;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The last {@value #WINDOW} checks of one link, and the verdict on its loss and delay. It is degraded while an
 * {@link Excess} is exceeded, and for its hold-down after that. Pure. Time: monotonic nanoseconds, passed in.
 */
@NullMarked
final class LinkQuality {

    private static final int WINDOW = 100;

    /** The delay is a median, so half of the checks may be slower. */
    private static final int SLOW_PERCENT = 50;

    /** Oldest first. */
    private final Deque<Long> roundTripsNanos = new ArrayDeque<>();

    private String source = "";
    private QualityLimits limits = QualityLimits.NONE;
    private long holdDownNanos;
    private Excess loss = Excess.NONE;
    private Excess delay = Excess.NONE;
    private boolean degraded;
    private @Nullable Long returningSinceNanos;

    /** {@code nextSource} names what is probed. The checks of another source say nothing about the new limits. */
    void configure(String nextSource, QualityLimits nextLimits, Duration holdDown) {
        boolean same = nextSource.equals(source);
        if (!same) {
            roundTripsNanos.clear();
        }
        source = nextSource;
        limits = nextLimits;
        holdDownNanos = holdDown.toNanos();
        loss = same && limits.maxLossPercent() != null ? loss : Excess.NONE;
        delay = same && limits.maxDelay() != null ? delay : Excess.NONE;
        degraded &= !limits.equals(QualityLimits.NONE);
    }

    /** Adds the round trip of one check, or {@code LOST}. */
    void add(long roundTripNanos, long nowNanos) {
        if (roundTripsNanos.size() == WINDOW) {
            roundTripsNanos.removeFirst();
        }
        roundTripsNanos.addLast(roundTripNanos);
        Integer maxLoss = limits.maxLossPercent();
        if (maxLoss != null) {
            loss = loss.after(roundTripNanos == LOST, maxLoss);
        }
        // Lost checks are not part of the median.
        Duration maxDelay = limits.maxDelay();
        if (maxDelay != null && roundTripNanos != LOST) {
            delay = delay.after(roundTripNanos > maxDelay.toNanos(), SLOW_PERCENT);
        }
        if (loss.exceeded() || delay.exceeded()) {
            degraded = true;
            returningSinceNanos = null;
        } else if (degraded) {
            returningSinceNanos = returningSinceNanos == null ? (Long) nowNanos : returningSinceNanos;
            degraded = remainingNanos(nowNanos) > 0;
        }
    }

    /** The link is DOWN. That time counts neither against it nor towards its hold-down. */
    void interrupt() {
        returningSinceNanos = null;
    }

    boolean degraded() {
        return degraded;
    }

    /** Why it is degraded, and what it takes to return. */
    String cause() {
        List<String> causes = new ArrayList<>();
        int needed = 0;
        Integer maxLoss = limits.maxLossPercent();
        if (loss.exceeded() && maxLoss != null) {
            causes.add(count(nanos -> nanos == LOST) + " were lost, and max-loss is " + maxLoss + "%");
            needed = loss.goodChecksUntilEmpty(maxLoss);
        }
        Duration maxDelay = limits.maxDelay();
        if (delay.exceeded() && maxDelay != null) {
            causes.add(count(nanos -> nanos > maxDelay.toNanos()) + " took longer than the max-delay of "
                    + maxDelay.toMillis() + "ms");
            needed = Math.max(needed, delay.goodChecksUntilEmpty(SLOW_PERCENT));
        }
        return causes.isEmpty()
                ? "recovered, in hold-down"
                : String.join("; ", causes) + "; good checks needed: " + needed;
    }

    private String count(LongPredicate bad) {
        return roundTripsNanos.stream().filter(bad::test).count() + " of " + roundTripsNanos.size() + " checks";
    }

    /** The rest of the hold-down; 0 if none is running. */
    long remainingNanos(long nowNanos) {
        return degraded && returningSinceNanos != null
                ? Math.max(0, holdDownNanos - (nowNanos - returningSinceNanos))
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
                link, source, List.copyOf(roundTripsNanos), loss, delay, degraded, returningSinceNanos);
    }

    /** Call it before {@link #configure}. */
    void restore(SavedLinks.OfLink saved) {
        source = saved.source();
        saved.roundTripsNanos().stream().limit(WINDOW).forEach(roundTripsNanos::addLast);
        loss = saved.loss();
        delay = saved.delay();
        degraded = saved.degraded();
        returningSinceNanos = saved.returningSinceNanos();
    }
}
