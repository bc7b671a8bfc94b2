package io.millrace.proxy.traffic.spool;

import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;

/**
 * The memory of one worker's spools. Within a quarter of the worker's share of the budget, bodies stay off the disk.
 * Beyond it, each keeps only what makes a write worthwhile.
 *
 * <p>Threading: that worker.
 */
@NullMarked
final class SpoolMemory implements AutoCloseable {
    private static final int MAX_BODY_BYTES = 2 << 20;
    private static final int MIN_BODY_BYTES = 16 * 1024;
    private static final int MIN_READ_BYTES = 32 * 1024;

    private final Worker worker;
    private long usedBytes;

    /** Held by closed spools whose last task waits for the disk. No connection counts them against the budget. */
    long orphanedBytes;

    private SpoolMemory(Worker worker) {
        this.worker = worker;
    }

    static SpoolMemory of(Worker worker) {
        return worker.shared(SpoolMemory.class, SpoolMemory::new);
    }

    private long limitBytes() {
        return worker.memory().evenShareBytes() / 4;
    }

    /** How much of a body may be in memory before the oldest part goes to its file. */
    int bodyBytes(boolean hasFile) {
        if (hasFile) {
            return usedBytes < limitBytes() / 2 ? SpoolFile.EXTENT_BYTES : MIN_BODY_BYTES;
        }
        return usedBytes < limitBytes() ? MAX_BODY_BYTES : MIN_BODY_BYTES;
    }

    int readBytes() {
        return Math.max(MIN_READ_BYTES, bodyBytes(true));
    }

    boolean diskKeepsUp() {
        return orphanedBytes <= limitBytes();
    }

    ByteBuf allocate(int bytes) {
        return adopt(worker.allocator().directBuffer(bytes, bytes));
    }

    /** Counts a block until {@link #free}. */
    ByteBuf adopt(ByteBuf block) {
        usedBytes += block.capacity();
        return block;
    }

    void free(ByteBuf block) {
        usedBytes -= block.capacity();
        block.release();
    }

    /** Each spool frees its own blocks. */
    @Override
    public void close() {}
}
