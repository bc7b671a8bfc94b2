package io.millrace.proxy.feature.policy.compression;

import com.aayushatharva.brotli4j.encoder.Encoder;
import com.aayushatharva.brotli4j.encoder.EncoderJNI;
import com.aayushatharva.brotli4j.encoder.EncoderJNI.Operation;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/**
 * Turns one response body into the Brotli format (RFC 7932) as it streams. The library cannot reset an encoder, so each
 * stream creates its own.
 *
 * <p>Threading: the worker of the response.
 */
@NullMarked
final class BrotliStream extends CompressedStream {

    /** What an encoder with this window allocates at most, up to quality 5. */
    static final int ENCODER_BYTES = 2048 * 1024;

    /** 64 KiB. With a larger window, quality 5 needs twice the memory. */
    private static final int WINDOW_LOG = 16;

    private static final int INPUT_BYTES = 16 * 1024;
    private static final int SMALL_BODY_BYTES = 8 * 1024;

    private final WorkerEncoders encoders;
    private final EncoderJNI.Wrapper encoder;

    /** Takes the policy's {@code level}, and the body's length or -1. */
    BrotliStream(WorkerEncoders encoders, ByteBufAllocator allocator, int level, long length) {
        super(allocator);
        this.encoders = encoders;
        try {
            encoder = new EncoderJNI.Wrapper(INPUT_BYTES, quality(level, length), WINDOW_LOG, Encoder.Mode.GENERIC);
        } catch (IOException outOfMemory) {
            throw new UncheckedIOException(outOfMemory);
        }
        encoders.reserve(ENCODER_BYTES);
    }

    /**
     * The quality that takes about as long as gzip at this level. From quality 2 on, setting up the hash table takes
     * several times as long as compressing a small body.
     */
    private static int quality(int level, long length) {
        if (level > 4) {
            return level > 6 ? 5 : 4;
        }
        return length >= 0 && length <= SMALL_BODY_BYTES ? 1 : Math.max(2, level - 1);
    }

    @Override
    void encode(ByteBuffer input) {
        while (input.hasRemaining()) {
            int bytes = Math.min(input.remaining(), INPUT_BYTES);
            encoder.getInputBuffer().put(0, input, input.position(), bytes);
            input.position(input.position() + bytes);
            push(Operation.PROCESS, bytes);
        }
    }

    @Override
    void flushEncoder() {
        push(Operation.FLUSH, 0);
    }

    @Override
    void finishEncoder() {
        do {
            push(Operation.FINISH, 0);
        } while (!encoder.isFinished());
    }

    private void push(Operation operation, int bytes) {
        encoder.push(operation, bytes);
        while (encoder.isSuccess()) {
            if (encoder.hasMoreOutput()) {
                output().writeBytes(encoder.pull());
            } else if (encoder.hasRemainingInput()) {
                encoder.push(operation, 0);
            } else {
                return;
            }
        }
        throw new IllegalStateException("the Brotli encoder failed at " + operation);
    }

    @Override
    void releaseEncoder() {
        encoders.release(ENCODER_BYTES);
        encoder.destroy();
    }

    @Override
    int encoderBytes() {
        return ENCODER_BYTES;
    }
}
