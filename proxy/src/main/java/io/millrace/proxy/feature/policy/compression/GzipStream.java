package io.millrace.proxy.feature.policy.compression;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.Deflater;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Turns one response body into the gzip format (RFC 1952). A body that ends before its first flush can go to {@link
 * WholeBodyGzip}; any other streams through zlib.
 *
 * <p>Threading: the worker of the response.
 */
@NullMarked
final class GzipStream extends CompressedStream {

    /** Deflate, no flags, no time, unknown system. */
    private static final byte[] HEADER = {0x1f, (byte) 0x8b, 8, 0, 0, 0, 0, 0, 0, (byte) 0xff};

    private static final byte[] NO_INPUT = {};

    private final SharedDeflater shared;
    private final WholeBodyGzip whole;
    private final int level;
    private final CRC32 crc = new CRC32();

    /** The body so far, while it may still be compressed in one call. */
    private @Nullable ByteBuf gathered;

    private boolean headerWritten;

    /** Modulo 2^32, as the trailer wants it. */
    private int inputSize;

    /** With {@code gathers}, which needs libdeflate, the input is held until the first flush or the end. */
    GzipStream(SharedDeflater shared, WholeBodyGzip whole, ByteBufAllocator allocator, int level, boolean gathers) {
        super(allocator);
        this.shared = shared;
        this.whole = whole;
        this.level = level;
        this.gathered = gathers ? allocator.directBuffer(0, WholeBodyGzip.MAX_BODY_BYTES) : null;
    }

    @Override
    void encode(ByteBuffer input) {
        if (gathered != null && input.remaining() <= gathered.maxWritableBytes()) {
            gathered.writeBytes(input);
        } else {
            streamGathered();
            stream(input);
        }
    }

    private void streamGathered() {
        if (gathered != null) {
            stream(gathered.nioBuffer());
            releaseGathered();
        }
    }

    private void releaseGathered() {
        if (gathered != null) {
            gathered.release();
            gathered = null;
        }
    }

    private void stream(ByteBuffer input) {
        Deflater deflater = shared.take(this, level);
        int start = input.position();
        inputSize += input.remaining();
        crc.update(input);
        deflater.setInput(input.position(start));
        while (!deflater.needsInput()) {
            deflate(deflater, Deflater.NO_FLUSH);
        }
        // The deflater must not point into a buffer that goes back to its pool.
        deflater.setInput(NO_INPUT);
    }

    @Override
    void flushEncoder() {
        streamGathered();
        Deflater deflater = shared.take(this, level);
        boolean more;
        do {
            more = deflate(deflater, Deflater.SYNC_FLUSH);
        } while (more);
    }

    @Override
    void finishEncoder() {
        if (gathered != null && gathered.isReadable() && whole.tryCompress(gathered, level, output())) {
            releaseGathered();
            return;
        }
        streamGathered();
        Deflater deflater = shared.take(this, level);
        deflater.finish();
        while (!deflater.finished()) {
            deflate(deflater, Deflater.NO_FLUSH);
        }
        shared.release(this);
        output().writeIntLE((int) crc.getValue()).writeIntLE(inputSize);
    }

    /** Returns whether the deflater filled the room that it was given. */
    private boolean deflate(Deflater deflater, int flushMode) {
        if (!headerWritten) {
            headerWritten = true;
            output().writeBytes(HEADER);
        }
        ByteBuffer room = room();
        deflater.deflate(room, flushMode);
        commit(room);
        return !room.hasRemaining();
    }

    @Override
    void releaseEncoder() {
        releaseGathered();
        shared.release(this);
    }

    @Override
    int encoderBytes() {
        return gathered == null ? 0 : gathered.capacity();
    }
}
