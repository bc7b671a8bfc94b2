package io.millrace.proxy.net.loop;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayDeque;

/**
 * Direct buffers in which what leaves together is gathered, kept for reuse from one turn of a worker to the next.
 *
 * <p>Threading: that worker. Limits: at most {@value #MOST} are kept, of {@value #BUFFER_BYTES} bytes each: a head as browsers
 * send it with what the proxy adds, or small responses that fill a TLS record. Larger ones are made for the occasion.
 *
 * <p>Why: a message needs one for a moment only, and taking it from a pooled arena costs more than filling it.
 */
public final class SpareBuffers implements MemoryHolder {

    private static final int BUFFER_BYTES = 16 * 1024;
    private static final int MOST = 64;
    private static final int SMALL_BYTES = 1024;

    private final ByteBufAllocator allocator;
    private final ArrayDeque<ByteBuf> spare = new ArrayDeque<>();

    public SpareBuffers(ByteBufAllocator allocator) {
        this.allocator = allocator;
    }

    /** An empty buffer with room for {@code bytes} at least. Ownership: the caller's, until {@link #giveBack}. */
    public ByteBuf take(int bytes) {
        if (bytes > BUFFER_BYTES) {
            return allocator.directBuffer(bytes, bytes);
        }
        ByteBuf kept = spare.pollLast();
        return kept != null ? kept : allocator.directBuffer(BUFFER_BYTES, BUFFER_BYTES);
    }

    public void giveBack(ByteBuf buffer) {
        if (buffer.capacity() == BUFFER_BYTES && spare.size() < MOST) {
            spare.addLast(buffer.clear());
        } else {
            buffer.release();
        }
    }

    /**
     * As {@link #take}, for callers of which thousands may hold a buffer at once. If none is kept, the result starts
     * small and can grow. Ownership: the caller's, until {@link #restock}.
     */
    public ByteBuf takeKeptOrSmall(int bytes) {
        return spare.isEmpty() ? allocator.directBuffer(Math.max(SMALL_BYTES, bytes)) : take(bytes);
    }

    /** As {@link #giveBack}, but keeps a new buffer in place of a small one, so that the next turn has enough. */
    public void restock(ByteBuf buffer) {
        if (buffer.maxCapacity() == BUFFER_BYTES) {
            giveBack(buffer);
            return;
        }
        boolean small = buffer.capacity() <= BUFFER_BYTES;
        buffer.release();
        if (small && spare.size() < MOST) {
            spare.addLast(allocator.directBuffer(BUFFER_BYTES, BUFFER_BYTES));
        }
    }

    @Override
    public void measure(Footprint footprint) {
        footprint.addItems(HolderState.CACHED, spare.size(), BUFFER_BYTES);
    }

    @Override
    public void shed(HolderState state, long bytes) {
        free();
    }

    /** Releases those that are kept. */
    public void free() {
        spare.forEach(ByteBuf::release);
        spare.clear();
    }
}
