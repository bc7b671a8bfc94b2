package io.millrace.proxy.lab.kubernetes;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** A bounded wait until assertions about a cluster hold. */
final class Eventually {
    private static final Duration PATIENCE = Duration.ofSeconds(Long.getLong("millrace.test.patience", 180));
    private static final Duration MAX_INTERVAL = Duration.ofMillis(500);

    interface Check {
        void run() throws Exception;
    }

    private Eventually() {}

    /** Repeats the check while an assertion or a connection fails, and throws the last failure at the bound. */
    static void eventually(Check check) throws Exception {
        long startNanos = System.nanoTime();
        while (true) {
            try {
                check.run();
                return;
            } catch (AssertionError | IOException | UncheckedIOException e) {
                long waitedNanos = System.nanoTime() - startNanos;
                if (waitedNanos > PATIENCE.toNanos()) {
                    throw e;
                }
                LockSupport.parkNanos(Math.min(waitedNanos, MAX_INTERVAL.toNanos()));
            }
        }
    }
}
