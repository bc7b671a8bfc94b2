package io.millrace.proxy.traffic.h2;

import java.util.concurrent.TimeUnit;

/**
 * The count of streams that were reset from here on one connection, by which a client keeps below what its server takes for a flood.
 *
 * <p>Time: nanoseconds of a monotonic clock, as arguments. Threading: the connection's worker.
 */
final class SentResets {

    /*
     * `sinceNanos` is the beginning of a window while resets are few, and the last of them once they are many. So a connection that is
     * used again has been without any for a whole window.
     */

    /** As long as servers count. */
    static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** From here on they are many. */
    static final int MANY = 50;

    /**
     * From here on there is no room for more. The strictest servers that count by time, those on Netty, end a connection at more than 200
     * in their window. That sees 199 at most: these, and 49 from the end of the window before. A connection of the usual 100 streams never
     * comes here: there are 99 others when the 50th is reset, and no new ones.
     */
    static final int MOST = 150;

    private int resets;
    private long sinceNanos;

    void count(long nowNanos) {
        if (nowNanos - sinceNanos >= WINDOW_NANOS) {
            resets = 0;
        }
        if (resets == 0 || resets >= MANY - 1) {
            sinceNanos = nowNanos;
        }
        resets++;
    }

    /** Whether there was one in this window. */
    boolean any(long nowNanos) {
        return resets > 0 && nowNanos - sinceNanos < WINDOW_NANOS;
    }

    /** Whether there are so many that new streams belong on another connection. */
    boolean many(long nowNanos) {
        return resets >= MANY && any(nowNanos);
    }

    /** Whether one more might be taken for a flood. */
    boolean full(long nowNanos) {
        return resets >= MOST && any(nowNanos);
    }
}
