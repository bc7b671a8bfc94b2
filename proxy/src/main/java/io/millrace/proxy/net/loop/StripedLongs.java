package io.millrace.proxy.net.loop;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.NullMarked;

/**
 * A number for each CPU, each on its own cache line. Threads get their stripes in turn, so workers seldom share one.
 *
 * <p>Threading: any thread; every operation is atomic.
 */
@NullMarked
public final class StripedLongs {
    public static final int STRIPES = Runtime.getRuntime().availableProcessors();

    /** 128 bytes, because CPUs fetch cache lines in pairs. */
    private static final int SPACING = 16;

    private static final AtomicInteger THREADS = new AtomicInteger();
    private static final ThreadLocal<Integer> OWN =
            ThreadLocal.withInitial(() -> Math.floorMod(THREADS.getAndIncrement(), STRIPES));

    private final AtomicLongArray values = new AtomicLongArray((STRIPES + 1) * SPACING);

    public static int ownStripe() {
        return OWN.get();
    }

    public long get(int stripe) {
        return values.get(index(stripe));
    }

    public long getAndSet(int stripe, long value) {
        return values.getAndSet(index(stripe), value);
    }

    public long getAndIncrement(int stripe) {
        return values.getAndIncrement(index(stripe));
    }

    /** Fails if the number is below {@code amount}, or if another thread changes it meanwhile. */
    public boolean trySubtract(int stripe, long amount) {
        long seen = get(stripe);
        return seen >= amount && values.compareAndSet(index(stripe), seen, seen - amount);
    }

    private static int index(int stripe) {
        return (stripe + 1) * SPACING;
    }
}
