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

    /** That of a URL without a stored response. */
    static final Timing UNKNOWN = new Timing(0, 0, 0);

    private static final long MAX_REMEMBERED_NANOS = TimeUnit.SECONDS.toNanos(8);

    static Timing of(long sentNanos, long receivedNanos) {
        return new Timing(receivedNanos, receivedNanos - sentNanos, receivedNanos - sentNanos);
    }

    /** A quick 304 says nothing about how long a changed page takes. But one very slow response must not count forever. */
    Timing revalidated(long sentNanos, long nowNanos) {
        return new Timing(nowNanos, nowNanos - sentNanos, Math.min(fullLatencyNanos, MAX_REMEMBERED_NANOS));
    }

    boolean sentAfter(Timing other) {
        return (receivedNanos - latencyNanos) - (other.receivedNanos - other.latencyNanos) > 0;
    }

    /** The time after which a refresh is overdue. */
    long patienceNanos() {
        return PATIENCE_NANOS + Math.max(latencyNanos, fullLatencyNanos) / 2 * 3;
    }

    /** The time after which one of the clients that wait for a refresh sends a request of its own. */
    long retryNanos() {
        return PATIENCE_NANOS + latencyNanos;
    }
}
