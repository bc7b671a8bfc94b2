package io.millrace.proxy.feature.policy.compression;

import io.millrace.proxy.traffic.policy.BodyTransform;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One response body on its way through an encoder. Subclasses append to {@link #output}, which is sent at the end of
 * each call: sending can close the stream, so it must not happen while an encoder is at work.
 *
 * <p>Threading: the worker of the response.
 */
@NullMarked
abstract class CompressedStream implements BodyTransform {

    private static final int OUTPUT_STEP_BYTES = 8 * 1024;

    private final ByteBufAllocator allocator;

    /** Compressed bytes that the client has not been given yet. */
    private @Nullable ByteBuf output;

    private boolean inputInEncoder;

    CompressedStream(ByteBufAllocator allocator) {
        this.allocator = allocator;
    }

    /** Consumes all of {@code input} and keeps no reference to it. */
    abstract void encode(ByteBuffer input);

    /** Outputs all that the encoder holds back. */
    abstract void flushEncoder();

    /** Outputs the end of the format. */
    abstract void finishEncoder();

    /** Gives up the encoder. Called once. */
    abstract void releaseEncoder();

    /** The native memory that only this stream uses. */
    abstract int encoderBytes();

    @Override
    public final void write(ByteBuf in, int bytes, Output out) {
        if (bytes > 0) {
            for (ByteBuffer part : in.nioBuffers(in.readerIndex(), bytes)) {
                encode(part);
            }
            in.skipBytes(bytes);
            inputInEncoder = true;
        }
        send(out);
    }

    @Override
    public final void flush(Output out) {
        drain();
        send(out);
    }

    /** Moves all that the encoder holds back into this stream's output. */
    final void drain() {
        if (inputInEncoder) {
            inputInEncoder = false;
            flushEncoder();
        }
    }

    @Override
    public final void finish(Output out) {
        finishEncoder();
        inputInEncoder = false;
        send(out);
    }

    final ByteBuf output() {
        if (output == null) {
            output = allocator.directBuffer(OUTPUT_STEP_BYTES);
        }
        return output;
    }

    /** Free space behind the output, for an encoder to fill. {@link #commit} must follow. */
    final ByteBuffer room() {
        ByteBuf target = output().ensureWritable(OUTPUT_STEP_BYTES / 4);
        return target.internalNioBuffer(target.writerIndex(), target.writableBytes());
    }

    /** Adds to the output what was written to {@code room}. */
    final void commit(ByteBuffer room) {
        ByteBuf target = output();
        target.writerIndex(target.capacity() - room.remaining());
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
    public final void close() {
        inputInEncoder = false;
        if (output != null) {
            output.release();
            output = null;
        }
        releaseEncoder();
    }

    @Override
    public final int heldBytes() {
        return encoderBytes() + (output == null ? 0 : output.capacity());
    }
}
