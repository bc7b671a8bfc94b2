package io.millrace.proxy.feature.cache;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * When a stored response was fetched, and how long the backend took to begin it.
 *
 * @param latencyNanos of the latest request, which may have been a revalidation
 * @param fullLatencyNanos of the request that brought the body
 */
@NullMarked
record Timing(long receivedNanos, long latencyNanos, long fullLatencyNanos) {

    /** How long a backend may be silent, beyond its usual time, before clients stop relying on that request. */
    static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    static Timing of(long sentNanos, long receivedNanos) {
        return new Timing(receivedNanos, receivedNanos - sentNanos, receivedNanos - sentNanos);
    }

    /** A quick 304 says nothing about how long a changed page takes. */
    Timing revalidated(long sentNanos, long nowNanos) {
        return new Timing(nowNanos, nowNanos - sentNanos, fullLatencyNanos);
    }

    boolean sentAfter(Timing other) {
        return (receivedNanos - latencyNanos) - (other.receivedNanos - other.latencyNanos) > 0;
    }

    /** The time after which a refresh is overdue. */
    long patienceNanos() {
        return PATIENCE_NANOS + Math.max(latencyNanos, fullLatencyNanos) / 2 * 3;
    }
}
