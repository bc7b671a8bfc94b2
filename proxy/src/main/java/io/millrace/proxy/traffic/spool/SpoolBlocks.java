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

    ByteBuf room(int atMost) {
        ByteBuf last = writableBlock(atMost);
        return last.retainedSlice(last.writerIndex(), Math.min(atMost, last.writableBytes()))
                .clear();
    }

    private ByteBuf writableBlock(int bytesIfNew) {
        if (blocks.isEmpty() || !blocks.getLast().isWritable()) {
            blocks.add(memory.allocate(Math.max(MIN_BLOCK_BYTES, bytesIfNew)));
        }
        return blocks.getLast();
    }

    private static boolean isRoomOf(ByteBuf block, ByteBuf source) {
        return block.hasMemoryAddress()
                && source.hasMemoryAddress()
                && source.memoryAddress() + source.readerIndex() == block.memoryAddress() + block.writerIndex();
    }

    void append(ByteBuf source, int bytes) {
        for (int left = bytes; left > 0; ) {
            ByteBuf last = writableBlock((int) Math.min(MAX_BLOCK_BYTES, Math.max(left, length())));
            int copied = Math.min(left, last.writableBytes());
            if (isRoomOf(last, source)) {
                last.writerIndex(last.writerIndex() + copied);
                source.skipBytes(copied);
            } else {
                last.writeBytes(source, copied);
            }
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

    void clear() {
        blocks.forEach(memory::free);
        blocks.clear();
        start = end;
    }

    int heldBytes() {
        return blocks.stream().mapToInt(ByteBuf::capacity).sum();
    }
}
