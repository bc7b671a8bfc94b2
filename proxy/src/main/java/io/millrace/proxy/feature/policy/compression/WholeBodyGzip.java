package io.millrace.proxy.feature.policy.compression;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.function.LongConsumer;
import java.util.zip.Deflater;
import org.jspecify.annotations.NullMarked;

/**
 * The libdeflate compressors of one worker. They are faster than zlib, but cannot stream.
 *
 * <p>Threading: its worker. Limits: one compressor for each level in use.
 */
@NullMarked
final class WholeBodyGzip {

    /** Bounds both the copy of a body and the time for which one call occupies the worker. */
    static final int MAX_BODY_BYTES = 256 * 1024;

    /** What a compressor allocates at most, up to level 9. */
    static final int COMPRESSOR_BYTES = 660 * 1024;

    /** More than the format adds to the largest body if it is incompressible. */
    private static final int MAX_OVERHEAD_BYTES = 512;

    private final ByteBufAllocator allocator;
    private final LongConsumer noteGrowth;
    private final long[] byLevel = new long[Deflater.BEST_COMPRESSION + 1];

    private int compressors;

    WholeBodyGzip(ByteBufAllocator allocator, LongConsumer noteGrowth) {
        this.allocator = allocator;
        this.noteGrowth = noteGrowth;
    }

    /** Appends the gzip form of the direct buffer {@code body} to {@code out}. Returns false if the library fails. */
    boolean tryCompress(ByteBuf body, int level, ByteBuf out) {
        if (byLevel[level] == 0) {
            noteGrowth.accept(COMPRESSOR_BYTES);
            byLevel[level] = Libdeflate.allocCompressor(level);
            if (byLevel[level] == 0) {
                return false;
            }
            compressors++;
        }
        // Not in out itself, because a slow client would then hold a buffer of the uncompressed size.
        int room = body.readableBytes() + MAX_OVERHEAD_BYTES;
        ByteBuf result = allocator.directBuffer(room);
        try {
            int bytes = (int) Libdeflate.gzipCompress(byLevel[level], body.nioBuffer(), result.nioBuffer(0, room));
            out.writeBytes(result, 0, bytes);
            return bytes > 0;
        } finally {
            result.release();
        }
    }

    int compressors() {
        return compressors;
    }

    /** Frees the compressors. The next body allocates one again. */
    void free() {
        for (int level = 0; level < byLevel.length; level++) {
            if (byLevel[level] != 0) {
                Libdeflate.freeCompressor(byLevel[level]);
                byLevel[level] = 0;
            }
        }
        compressors = 0;
    }
}
