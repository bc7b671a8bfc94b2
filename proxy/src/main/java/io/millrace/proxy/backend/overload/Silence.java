package io.millrace.proxy.backend.overload;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The requests that were given up since an endpoint's last response. A queue that is already longer than the clients' patience
 * shows in no latency, only here.
 *
 * @param patienceNanos the longest that one of them waited
 */
@NullMarked
record Silence(long sinceNanos, int requests, long patienceNanos, long kinds) {

    private static final int MIN_REQUESTS = 6;
    private static final long MIN_NANOS = TimeUnit.SECONDS.toNanos(1);

    static Silence plus(@Nullable Silence before, long kind, long waitedNanos, long nowNanos) {
        return before == null
                ? new Silence(nowNanos, 1, waitedNanos, kind)
                : new Silence(
                        before.sinceNanos,
                        Math.min(before.requests + 1, MIN_REQUESTS),
                        Math.max(before.patienceNanos, waitedNanos),
                        before.kinds | kind);
    }

    /** Many clients that disconnect at one instant are not enough. */
    boolean lasts(long nowNanos) {
        return requests >= MIN_REQUESTS && nowNanos - sinceNanos >= MIN_NANOS;
    }
}
