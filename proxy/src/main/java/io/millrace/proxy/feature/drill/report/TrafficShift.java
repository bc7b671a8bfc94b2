package io.millrace.proxy.feature.drill.report;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds when traffic left the targets and when it came back.
 *
 * <p>The <em>excess</em> is the number of requests that went to the targets, less a fraction of those that would have
 * gone there without the drill. It grows while the targets get more than that fraction and shrinks otherwise, so its
 * maximum is the moment at which traffic has left for good, and its minimum the moment at which it has returned. This
 * needs no averaging window, which would blur the time, and it does not depend on the request rate.
 */
@NullMarked
final class TrafficShift {
    /** Traffic has returned when the targets get this fraction of their former share. */
    private static final double RETURNED = 0.95;
    /** With the former routing in place, this fraction is put down to chance. */
    private static final double RETURNED_WHEN_RESTORED = 0.8;
    /** A change counts only if at least this many requests for the targets follow it. */
    private static final double MIN_EVIDENCE = 5;

    private TrafficShift() {}

    /** When {@code fraction} of the targets' traffic had moved; null if it had not by {@code endMillis}. */
    static @Nullable Long moved(Totals totals, double fraction, long endMillis) {
        long millis = turningPoint(totals, 1 - fraction, 1, 0, endMillis);
        return totals.expected(millis, endMillis) >= MIN_EVIDENCE ? millis : null;
    }

    /** When traffic had returned after a rollback at {@code endMillis}; null if it has not. */
    static @Nullable Long returned(Totals totals, long endMillis, @Nullable Long restoredMillis) {
        long last = totals.lastMillis();
        long millis = turningPoint(totals, RETURNED, -1, endMillis, last);
        if (restoredMillis != null) {
            double expected = totals.expected(restoredMillis, last);
            if (expected >= MIN_EVIDENCE
                    && totals.between(Timeline.AT_TARGETS, restoredMillis, last) >= RETURNED_WHEN_RESTORED * expected) {
                return Math.min(millis, restoredMillis);
            }
        }
        return totals.expected(millis, last) >= 4 * MIN_EVIDENCE ? millis : null;
    }

    /** The instants whose samples decide the times, as far as one node can tell. */
    static List<Long> turningPoints(Totals totals, @Nullable Long endMillis) {
        long last = totals.lastMillis();
        long end = endMillis == null ? last : endMillis;
        return List.of(
                turningPoint(totals, 0.5, 1, 0, end),
                turningPoint(totals, 0.1, 1, 0, end),
                turningPoint(totals, RETURNED, -1, end, last));
    }

    /** The first instant at which the excess, times {@code sign}, is largest. */
    private static long turningPoint(Totals totals, double fraction, int sign, long fromMillis, long toMillis) {
        long best = fromMillis;
        double largest = 0;
        for (long millis : totals.times().toArray()) {
            if (millis > fromMillis && millis <= toMillis) {
                double excess = totals.between(Timeline.AT_TARGETS, fromMillis, millis)
                        - fraction * totals.expected(fromMillis, millis);
                if (sign * excess > largest) {
                    largest = sign * excess;
                    best = millis;
                }
            }
        }
        return best;
    }
}
