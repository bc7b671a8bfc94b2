package io.millrace.proxy.control.admin;

import java.util.concurrent.TimeUnit;

/**
 * What may be spent of a processor: some percent of it in the long run.
 *
 * <p>Everyday picture: an allowance. Work is paid from it, and what was not spent is saved up to a point; so a flood of questions gets its
 * percent, and whoever asks now and then is answered at once.
 *
 * <p>Time: nanoseconds; what is spent is time of a processor, what is earned passes on the clock. Limits: no pause is longer than a second,
 * so that something large does not silence the node that an operator wants to steer.
 */
final class Budget {

    static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** 0.3 s: some dozen answers for a large configuration. */
    static final long MOST_SAVED_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    /** 0.5 s: the first questions load what the later ones find loaded. */
    static final long FIRST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final int percent;
    private long leftNanos = FIRST_NANOS;
    private long paidNanos;

    Budget(int percent, long nowNanos) {
        this.percent = percent;
        paidNanos = nowNanos;
    }

    /** Pays for something, and returns for how long nothing more may be spent then. */
    long spend(long spentNanos, long nowNanos) {
        long savedNanos = leftNanos + (nowNanos - paidNanos) * percent / 100;
        long payableNanos = Math.min(savedNanos, Math.max(leftNanos, MOST_SAVED_NANOS));
        leftNanos = Math.max(payableNanos - spentNanos, -LONGEST_PAUSE_NANOS * percent / 100);
        paidNanos = nowNanos;
        return Math.max(0, -leftNanos * 100 / percent);
    }
}
