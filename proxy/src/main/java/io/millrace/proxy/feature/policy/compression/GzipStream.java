package io.millrace.proxy.feature.policy.compression;

import io.millrace.proxy.traffic.policy.BodyTransform;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.Deflater;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Turns one response body into the gzip format (RFC 1952) as it streams. Threading: the worker of the response. */
@NullMarked
final class GzipStream implements BodyTransform {

    /** Deflate, no flags, no time, unknown system. */
    private static final byte[] HEADER = {0x1f, (byte) 0x8b, 8, 0, 0, 0, 0, 0, 0, (byte) 0xff};

    private static final byte[] NO_INPUT = {};
    private static final int OUTPUT_STEP_BYTES = 8 * 1024;

    private final SharedDeflater shared;
    private final ByteBufAllocator allocator;
    private final int level;
    private final CRC32 crc = new CRC32();

    /** Compressed bytes that the client has not been given yet. */
    private @Nullable ByteBuf output;

    private boolean headerWritten;
    private boolean inputInDeflater;

    /** Modulo 2^32, as the trailer wants it. */
    private int inputSize;

    GzipStream(SharedDeflater shared, ByteBufAllocator allocator, int level) {
        this.shared = shared;
        this.allocator = allocator;
        this.level = level;
    }

    @Override
    public void write(ByteBuf in, int bytes, Output out) {
        Deflater deflater = shared.take(this, level);
        for (ByteBuffer part : in.nioBuffers(in.readerIndex(), bytes)) {
            crc.update(part.duplicate());
            deflater.setInput(part);
            while (!deflater.needsInput()) {
                deflate(deflater, Deflater.NO_FLUSH);
            }
        }
        // The deflater must not point into a buffer that goes back to its pool.
        deflater.setInput(NO_INPUT);
        in.skipBytes(bytes);
        inputSize += bytes;
        inputInDeflater |= bytes > 0;
        send(out);
    }

    @Override
    public void flush(Output out) {
        drain();
        send(out);
    }

    /** Moves all that the deflater holds back into this stream's output. */
    void drain() {
        if (inputInDeflater) {
            inputInDeflater = false;
            Deflater deflater = shared.take(this, level);
            boolean more;
            do {
                more = deflate(deflater, Deflater.SYNC_FLUSH);
            } while (more);
        }
    }

    @Override
    public void finish(Output out) {
        Deflater deflater = shared.take(this, level);
        deflater.finish();
        while (!deflater.finished()) {
            deflate(deflater, Deflater.NO_FLUSH);
        }
        inputInDeflater = false;
        shared.release(this);
        output().writeIntLE((int) crc.getValue()).writeIntLE(inputSize);
        send(out);
    }

    /** Returns whether the deflater filled the room that it was given. */
    private boolean deflate(Deflater deflater, int flushMode) {
        ByteBuf target = output().ensureWritable(OUTPUT_STEP_BYTES / 2);
        int room = target.writableBytes();
        int written = deflater.deflate(target.internalNioBuffer(target.writerIndex(), room), flushMode);
        target.writerIndex(target.writerIndex() + written);
        return written == room;
    }

    private ByteBuf output() {
        if (output == null) {
            output = allocator.directBuffer(OUTPUT_STEP_BYTES);
            if (!headerWritten) {
                headerWritten = true;
                output.writeBytes(HEADER);
            }
        }
        return output;
    }

    private void send(Output out) {
        ByteBuf ready = output;
        if (ready == null) {
            return;
        }
        output = null;
        try {
            if (ready.isReadable()) {
                out.write(ready);
            }
        } finally {
            ready.release();
        }
    }

    @Override
    public void close() {
        inputInDeflater = false;
        shared.release(this);
        if (output != null) {
            output.release();
            output = null;
        }
    }

    @Override
    public int heldBytes() {
        return output == null ? 0 : output.capacity();
    }
}
