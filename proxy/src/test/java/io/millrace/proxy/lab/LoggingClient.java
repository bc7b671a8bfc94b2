package io.millrace.proxy.lab;

import io.millrace.proxy.testing.Background;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;

/** Sends requests at a steady rate and logs when each was sent and who served it. It never retries. */
final class LoggingClient implements AutoCloseable {

    /** One request: when it was sent, by the wall clock, and who served it, or why it failed. */
    record Entry(int node, long sentMillis, String servedBy) {}

    private final Queue<Entry> log = new ConcurrentLinkedQueue<>();
    private final Background threads = new Background();

    /** Repeats {@code request}, which returns who served it, on a thread of its own. */
    void repeat(int node, Duration interval, Callable<String> request) {
        var unused = threads.start(() -> {
            while (!Thread.currentThread().isInterrupted()) {
                long nextNanos = System.nanoTime() + interval.toNanos();
                long sentMillis = System.currentTimeMillis();
                try {
                    log.add(new Entry(node, sentMillis, request.call()));
                } catch (IOException | UncheckedIOException | AssertionError failure) {
                    log.add(new Entry(node, sentMillis, "failed: " + failure));
                }
                LockSupport.parkNanos(nextNanos - System.nanoTime());
            }
            return null;
        });
    }

    int count() {
        return log.size();
    }

    /** The log so far, oldest first. */
    List<Entry> entries() {
        return log.stream().sorted(Comparator.comparingLong(Entry::sentMillis)).toList();
    }

    @Override
    public void close() {
        threads.close();
    }
}
