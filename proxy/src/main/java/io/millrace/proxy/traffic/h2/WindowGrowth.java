package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.net.loop.WorkerMemory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Sizes the receive windows of one connection's streams, so that a long round trip does not limit a transfer. A window
 * grows while its data is passed on quickly, and shrinks to its initial size when that is slow.
 *
 * <p>Threading: the connection's worker. Limits: 4 MiB for a stream, 8 MiB of growth for a connection, and what the memory
 * budget grants.
 */
@NullMarked
final class WindowGrowth {

    static final int MAX_STREAM_BYTES = 4 << 20;

    private static final int MAX_CONNECTION_BYTES = 8 << 20;
    private static final int FACTOR = 8;

    /** A window whose half lasts longer than any usual round trip is not what limits the stream. */
    private static final long QUICK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** 1 Gbit/s. */
    private static final int NANOS_PER_BYTE = 8;

    private final WorkerMemory memory;
    private final int initialBytes;
    private int maxBytes;
    private int grownBytes;

    WindowGrowth(WorkerMemory memory, Http2Limits limits) {
        this.memory = memory;
        this.initialBytes = limits.windowBytes();
        this.maxBytes = limits.windowGrows() ? MAX_STREAM_BYTES : 0;
    }

    /** A larger window for a nearby backend would only hold more data for each slow client. */
    void limitToRoundTrip(long nanos) {
        maxBytes = (int) Math.min(maxBytes, nanos / NANOS_PER_BYTE);
    }

    /** Gives back {@code bytes} that were passed on together. Returns by how much to open the window now; 0 for not yet. */
    int giveBack(Http2Stream stream, int bytes, long nowNanos) {
        int opened = stream.receiveWindow.giveBack(bytes);
        if (opened == 0) {
            return 0;
        }
        int size = initialBytes + stream.grownBytes;
        long tookNanos = nowNanos - stream.openedNanos;
        stream.openedNanos = nowNanos;
        boolean backlog = bytes >= size / 2;
        int change = 0;
        if (stream.grownBytes > 0 && (backlog || tookNanos > 2 * QUICK_NANOS)) {
            change = -Math.min(stream.grownBytes, size / 2);
            memory.releaseWindow(-change);
        } else if (size < maxBytes && tookNanos < QUICK_NANOS) {
            change = memory.reserveWindow(
                    Math.min(Math.min(FACTOR * size, maxBytes) - size, MAX_CONNECTION_BYTES - grownBytes));
        }
        grownBytes += change;
        stream.grownBytes += change;
        stream.receiveWindow.resize(change);
        return opened + change;
    }

    void onEnded(Http2Stream stream) {
        if (stream.grownBytes > 0) {
            memory.releaseWindow(stream.grownBytes);
            grownBytes -= stream.grownBytes;
            stream.grownBytes = 0;
        }
    }
}
