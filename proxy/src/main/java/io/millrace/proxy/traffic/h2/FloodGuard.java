package io.millrace.proxy.traffic.h2;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * The count of what one peer sends that costs more here than there.
 *
 * <p>Counting begins anew after each window. So up to twice as much passes around the border of two, which is bounded all the same.
 *
 * <p>Time: nanoseconds of a monotonic clock, as arguments. Threading: the connection's worker.
 */
public final class FloodGuard {

    static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final int streamsAtOnce;
    private final int[] counts = new int[Flood.values().length];
    private long usefulFrames;
    private long servedStreams;
    private long windowStartNanos;

    /** @param streamsAtOnce that the peer may have open */
    public FloodGuard(int streamsAtOnce, long nowNanos) {
        this.streamsAtOnce = streamsAtOnce;
        windowStartNanos = nowNanos;
    }

    /** A frame has carried a request, an answer or data, in either direction. */
    void useful() {
        usefulFrames++;
    }

    /** Both sides of a stream have said all that they had to. */
    public void served() {
        servedStreams++;
    }

    /** Counts one; throws when it is one too many. */
    void count(Flood kind, long nowNanos) throws Http2Error {
        if (!tryCount(kind, nowNanos)) {
            throw new Http2Error(kind);
        }
    }

    public boolean tryCount(Flood kind, long nowNanos) {
        if (nowNanos - windowStartNanos >= WINDOW_NANOS) {
            windowStartNanos = nowNanos;
            usefulFrames = 0;
            servedStreams = 0;
            Arrays.fill(counts, 0);
        }
        return ++counts[kind.ordinal()] <= kind.allowed(streamsAtOnce, usefulFrames, servedStreams);
    }
}
