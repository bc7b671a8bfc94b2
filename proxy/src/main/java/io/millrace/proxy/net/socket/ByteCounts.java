package io.millrace.proxy.net.socket;

import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.NullMarked;

/** Payload bytes of a group of sockets. One worker writes them without a lock, and any thread reads them. */
@NullMarked
public final class ByteCounts {
    /** The two counters sit in the middle of the array, so that workers do not share a cache line. */
    private static final int SENT = 8;

    private static final int RECEIVED = SENT + 1;

    private final AtomicLongArray counts = new AtomicLongArray(2 * RECEIVED);

    public void addSent(long bytes) {
        counts.setOpaque(SENT, counts.getPlain(SENT) + bytes);
    }

    public void addReceived(long bytes) {
        counts.setOpaque(RECEIVED, counts.getPlain(RECEIVED) + bytes);
    }

    public long sent() {
        return counts.getOpaque(SENT);
    }

    public long received() {
        return counts.getOpaque(RECEIVED);
    }
}
