package io.millrace.proxy.control.admin;

import io.netty.channel.ChannelFuture;

/**
 * The bytes of answers and events that clients have yet to take, over all connections: slow readers must not fill the heap.
 *
 * <p>Threading: the loop. Limits: {@value #MOST} bytes, which is a few scrapes of a thousand endpoints. Whatever its size, an answer has
 * room when no other waits; and one of up to {@value #SMALL} bytes always has, so that slow readers silence no health check.
 */
public final class Unsent {

    static final int MOST = 32 << 20;
    static final int SMALL = 8 << 10;

    private long bytes;

    boolean hasRoomFor(int size) {
        return size <= SMALL || bytes == 0 || bytes + size <= MOST;
    }

    /** Whether clients leave so much that nobody may leave more than a little. */
    boolean isFull() {
        return bytes >= MOST;
    }

    /** Counts an answer of {@code size} bytes until it is written, or its connection has ended. */
    void add(int size, ChannelFuture written) {
        bytes += size;
        written.addListener(done -> bytes -= size);
    }
}
