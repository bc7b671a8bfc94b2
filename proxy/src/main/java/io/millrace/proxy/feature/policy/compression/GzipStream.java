package io.millrace.proxy.feature.policy.compression;

import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.Deflater;
import org.jspecify.annotations.NullMarked;

/** Turns one response body into the gzip format (RFC 1952) as it streams. Threading: the worker of the response. */
@NullMarked
final class GzipStream extends CompressedStream {

    /** Deflate, no flags, no time, unknown system. */
    private static final byte[] HEADER = {0x1f, (byte) 0x8b, 8, 0, 0, 0, 0, 0, 0, (byte) 0xff};

    private static final byte[] NO_INPUT = {};

    private final SharedDeflater shared;
    private final int level;
    private final CRC32 crc = new CRC32();

    private boolean headerWritten;

    /** Modulo 2^32, as the trailer wants it. */
    private int inputSize;

    GzipStream(SharedDeflater shared, ByteBufAllocator allocator, int level) {
        super(allocator);
        this.shared = shared;
        this.level = level;
    }

    @Override
    void encode(ByteBuffer input) {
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
        Deflater deflater = shared.take(this, level);
        boolean more;
        do {
            more = deflate(deflater, Deflater.SYNC_FLUSH);
        } while (more);
    }

    @Override
    void finishEncoder() {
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
        shared.release(this);
    }

    @Override
    int encoderBytes() {
        return 0;
    }
}
