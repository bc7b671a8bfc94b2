package io.millrace.proxy.traffic.spool;

import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import org.jspecify.annotations.NullMarked;

/** The newest bytes of a {@link Spool}, which are in memory. Threading: the spool's worker. */
@NullMarked
final class SpoolBlocks {
    private static final int MIN_BLOCK_BYTES = 1024;
    private static final int MAX_BLOCK_BYTES = 64 * 1024;

    private final SpoolMemory memory;
    private final ArrayDeque<ByteBuf> blocks = new ArrayDeque<>(2);
    private long start;
    private long end;

    SpoolBlocks(SpoolMemory memory) {
        this.memory = memory;
    }

    /** The position in the body of the first byte here. */
    long start() {
        return start;
    }

    long end() {
        return end;
    }

    long length() {
        return end - start;
    }

    void append(ByteBuf source, int bytes) {
        for (int left = bytes; left > 0; ) {
            ByteBuf last = blocks.peekLast();
            if (last == null || !last.isWritable()) {
                long wanted = Math.max(MIN_BLOCK_BYTES, Math.max(left, length()));
                last = memory.allocate((int) Math.min(MAX_BLOCK_BYTES, wanted));
                blocks.add(last);
            }
            int copied = Math.min(left, last.writableBytes());
            last.writeBytes(source, copied);
            end += copied;
            left -= copied;
        }
    }

    /** At least one byte from {@code position} on. Ownership: the caller's. */
    ByteBuf slice(long position, int atMost) {
        int skipped = (int) (position - start);
        for (ByteBuf block : blocks) {
            if (skipped < block.readableBytes()) {
                int bytes = Math.min(atMost, block.readableBytes() - skipped);
                return block.retainedSlice(block.readerIndex() + skipped, bytes);
            }
            skipped -= block.readableBytes();
        }
        throw new IndexOutOfBoundsException("position: " + position + " (expected: < " + end + ")");
    }

    void dropBefore(long position) {
        while (start < position) {
            ByteBuf first = blocks.getFirst();
            int bytes = (int) Math.min(position - start, first.readableBytes());
            start += bytes;
            if (!first.skipBytes(bytes).isReadable()) {
                memory.free(blocks.removeFirst());
            }
        }
    }

    int heldBytes() {
        return blocks.stream().mapToInt(ByteBuf::capacity).sum();
    }
}
