package io.millrace.proxy.feature.policy.compression;

import com.github.luben.zstd.EndDirective;
import com.github.luben.zstd.ZstdCompressCtx;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/**
 * Turns one response body into one Zstandard frame (RFC 8878) as it streams.
 *
 * <p>Threading: the worker of the response. Why: some clients stop after the first frame, so streams cannot take turns
 * with a context as they do with a deflater.
 */
@NullMarked
final class ZstdStream extends CompressedStream {

    /** What a context with the sizes below allocates at most, at any level. */
    static final int ENCODER_BYTES = 1200 * 1024;

    /** 128 KiB: four times gzip's window, and far below the 8 MB that RFC 9659 allows. */
    private static final int WINDOW_LOG = 17;

    private static final int TABLE_LOG = 15;
    private static final ByteBuffer NO_INPUT = ByteBuffer.allocateDirect(1).limit(0);

    private final WorkerEncoders encoders;
    private final ZstdCompressCtx context;

    /** Takes the policy's {@code level}. Two less in Zstandard's scale gives about the size that gzip gives. */
    ZstdStream(WorkerEncoders encoders, ByteBufAllocator allocator, int level) {
        super(allocator);
        this.encoders = encoders;
        context = encoders.takeZstd();
        context.reset();
        context.setLevel(Math.max(1, level - 2))
                .setWindowLog(WINDOW_LOG)
                .setHashLog(TABLE_LOG)
                .setChainLog(TABLE_LOG);
    }

    @Override
    void encode(ByteBuffer input) {
        while (input.hasRemaining()) {
            step(input, EndDirective.CONTINUE);
        }
    }

    @Override
    void flushEncoder() {
        complete(EndDirective.FLUSH);
    }

    @Override
    void finishEncoder() {
        complete(EndDirective.END);
    }

    private void complete(EndDirective directive) {
        boolean done;
        do {
            done = step(NO_INPUT, directive);
        } while (!done);
    }

    /** Returns whether the context has no more output for this directive. */
    private boolean step(ByteBuffer input, EndDirective directive) {
        ByteBuffer room = room();
        boolean done = context.compressByteBufferStream(room, input, directive);
        commit(room);
        return done;
    }

    @Override
    void releaseEncoder() {
        encoders.giveBack(context);
    }

    @Override
    int encoderBytes() {
        return ENCODER_BYTES;
    }
}
