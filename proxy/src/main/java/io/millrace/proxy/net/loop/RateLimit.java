package io.millrace.proxy.net.loop;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A limit on how often something may happen within a second, which begins when it first happens after the second before.
 *
 * <p>Threading: any thread; races may let a few more through. Time: {@link NanoClock}; instants of different threads need not be in order.
 */
public final class RateLimit {

    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final AtomicLong taken = new AtomicLong();
    private volatile long windowStartNanos;

    /** Whether it may happen once more at {@code nowNanos}. */
    public boolean tryTake(int perSecond, long nowNanos) {
        if (nowNanos - windowStartNanos >= WINDOW_NANOS) {
            windowStartNanos = nowNanos;
            taken.set(0);
        }
        return taken.getAndIncrement() < perSecond;
    }
}
