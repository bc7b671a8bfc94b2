package io.millrace.proxy.backend.overload;

import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Watches for an endpoint whose clients all leave unanswered. A queue that is already longer than their patience shows in no
 * latency, only here. Long polls, impatient clients and a slow database look the same, so each is ruled out where the responses allow.
 *
 * <p>Threading: any thread, without a lock. A race costs one observation.
 */
@NullMarked
final class SilenceDetector {

    /**
     * The requests that were given up since the last response.
     *
     * @param patienceNanos the longest that one of them waited
     */
    record Silence(long sinceNanos, int requests, long patienceNanos, long kinds) {}

    private record Response(long atNanos, long latencyNanos) {}

    private static final int MIN_REQUESTS = 6;

    /** A silence lasts this many usual gaps between responses, within the next two bounds. */
    private static final int GAPS = 6;

    private static final long MIN_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final long EXCUSED_NANOS = TimeUnit.SECONDS.toNanos(20);

    private final AtomicReference<@Nullable Silence> silence = new AtomicReference<>();
    private volatile long excusedNanos;

    /** The first response of this silence that came later than its clients leave. */
    private volatile @Nullable Response firstLate;

    /** The latency that has turned out to be the requests' own; 0 for none. */
    private volatile long naturalNanos;

    SilenceDetector(long nowNanos) {
        excusedNanos = nowNanos - EXCUSED_NANOS;
    }

    /** Returns the silence if it has lasted long enough. */
    @Nullable
    Silence onLeft(long kind, long waitedNanos, long usualGapNanos, long nowNanos) {
        Silence longer = Objects.requireNonNull(silence.updateAndGet(before -> before == null
                ? new Silence(nowNanos, 1, waitedNanos, kind)
                : new Silence(
                        before.sinceNanos,
                        Math.min(before.requests + 1, MIN_REQUESTS),
                        Math.max(before.patienceNanos, waitedNanos),
                        before.kinds | kind)));
        long neededNanos = Math.max(MIN_NANOS, Math.min(GAPS * usualGapNanos, MAX_NANOS));
        return longer.requests == MIN_REQUESTS && nowNanos - longer.sinceNanos >= neededNanos ? longer : null;
    }

    /** A client has had its response. One that is prompt without a limit shows that those who leave wait in no queue. */
    void onResponse(long latencyNanos, boolean limited, long nowNanos) {
        Silence broken = silence.get();
        if (broken != null) {
            silence.set(null);
            if (!limited && broken.requests > 1 && latencyNanos < broken.patienceNanos / 2) {
                excuse(nowNanos);
            }
            renewExcuse(latencyNanos, nowNanos);
        }
    }

    void renewExcuse(long latencyNanos, long nowNanos) {
        if (latencyNanos > naturalNanos / 2 && latencyNanos < naturalNanos * 4 / 3 && excused(nowNanos)) {
            excuse(nowNanos);
        }
    }

    /**
     * Takes a late response to a request that was sent before the limit that began at {@code limitedNanos}. Returns whether it took
     * no longer than one that was sent well before it, as it would have in a queue.
     */
    boolean showsNoQueue(long latencyNanos, long limitedNanos, long nowNanos) {
        Response first = firstLate;
        if (first == null || first.atNanos - limitedNanos < 0) {
            firstLate = new Response(nowNanos, latencyNanos);
            return false;
        }
        long growthNanos = latencyNanos - first.latencyNanos;
        long sentApartNanos = nowNanos - first.atNanos - growthNanos;
        if (sentApartNanos < MIN_NANOS / 2 || growthNanos > sentApartNanos / 4) {
            return false;
        }
        naturalNanos = latencyNanos;
        excuse(nowNanos);
        return true;
    }

    /** For a while, clients that leave say nothing about a queue. */
    void excuse(long nowNanos) {
        excusedNanos = nowNanos;
    }

    boolean excused(long nowNanos) {
        return nowNanos - excusedNanos < EXCUSED_NANOS;
    }
}
