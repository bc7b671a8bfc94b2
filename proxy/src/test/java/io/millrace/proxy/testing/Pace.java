package io.millrace.proxy.testing;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Time as a test's input: the pause of a slow peer, or the length of a load or a measurement. To wait for the node, use
 * {@link Await}.
 */
public final class Pace {
    private Pace() {}

    /** Returns early only if the thread is interrupted. */
    public static void pause(Duration length) {
        long endNanos = System.nanoTime() + length.toNanos();
        while (endNanos - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(endNanos - System.nanoTime());
        }
    }
}
