package io.millrace.proxy.net.quic;

import org.jspecify.annotations.NullMarked;

/**
 * The transport parameters that a configuration can change.
 *
 * @param maxStreams concurrent request streams
 * @param windowBytes the initial receive window of a stream
 */
@NullMarked
public record QuicLimits(int maxStreams, int windowBytes, long idleNanos) {
    private static final long LARGEST_INITIAL_WINDOW_BYTES = 16 << 20;

    /** Enough for all streams, so that uploads to a slow backend do not block the other requests. */
    long connectionWindowBytes() {
        return Math.min(LARGEST_INITIAL_WINDOW_BYTES, (maxStreams + 1L) * windowBytes);
    }
}
