package io.millrace.healthcheck.link;

import org.jspecify.annotations.NullMarked;

/**
 * The bad checks of a link beyond what one limit allows: a cumulative sum (CUSUM), or leaky bucket. A large excess fills
 * it quickly, and a small one must last. Once full, it leaks at two thirds of the allowance and counts as exceeded until
 * it is empty, so that a link near the limit does not flap.
 *
 * @param points {@value #BAD} for each bad check, which keeps both leaks whole numbers
 */
@NullMarked
public record Excess(int points, boolean exceeded) {

    static final Excess NONE = new Excess(0, false);

    private static final int BAD = 300;

    /** It holds the allowance of 100 checks, and this many bad checks more. */
    private static final int MARGIN = 5;

    /** The state after one more check, if {@code allowedPercent} of all checks may be bad. */
    Excess after(boolean bad, int allowedPercent) {
        int full = (allowedPercent + MARGIN) * BAD;
        int next = Math.clamp((long) points + (bad ? BAD : 0) - leak(allowedPercent), 0, full);
        return new Excess(next, exceeded ? next > 0 : next == full);
    }

    int goodChecksUntilEmpty(int allowedPercent) {
        return Math.ceilDiv(points, leak(allowedPercent));
    }

    private int leak(int allowedPercent) {
        return (exceeded ? 2 : 3) * allowedPercent;
    }
}
