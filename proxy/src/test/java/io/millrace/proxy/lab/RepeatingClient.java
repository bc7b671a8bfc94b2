package io.millrace.proxy.lab;

import io.millrace.proxy.testing.Await;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** A thread that repeats one exchange until it is closed. The first failure ends it. */
final class RepeatingClient implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    /** Sends and checks exchange {@code number}, counted from 1. */
    interface Step {
        void run(long number) throws Exception;
    }

    private final String name;
    private final Thread thread;
    private final AtomicLong completed = new AtomicLong();
    private final AtomicLong longestNanos = new AtomicLong();
    private volatile boolean closed;
    private volatile Throwable failure;

    RepeatingClient(String name, Duration pause, Step step) {
        this.name = name;
        thread = new Thread(() -> repeat(pause, step), name);
        thread.setDaemon(true);
        thread.start();
    }

    private void repeat(Duration pause, Step step) {
        try {
            while (!closed) {
                long beganNanos = System.nanoTime();
                step.run(completed.get() + 1);
                longestNanos.accumulateAndGet(System.nanoTime() - beganNanos, Math::max);
                completed.incrementAndGet();
                LockSupport.parkNanos(pause.toNanos());
            }
        } catch (Exception | AssertionError failed) {
            failure = failed;
        }
    }

    /** Waits for an exchange that begins after this call. */
    void awaitProgress() {
        long wanted = completed.get() + 2;
        Await.until(PATIENCE, () -> "progress of " + name, () -> failure != null || completed.get() >= wanted);
        assertNoFailure();
    }

    /** The duration of the longest exchange since the last call. */
    long takeLongestMillis() {
        return longestNanos.getAndSet(0) / 1_000_000;
    }

    private void assertNoFailure() {
        if (failure != null) {
            throw new AssertionError(name + " failed after " + completed + " exchanges", failure);
        }
    }

    @Override
    public void close() {
        closed = true;
        Await.until(PATIENCE, () -> "the end of " + name, () -> !thread.isAlive());
        assertNoFailure();
        System.out.println(name + ": " + completed + " exchanges, none failed");
    }
}
