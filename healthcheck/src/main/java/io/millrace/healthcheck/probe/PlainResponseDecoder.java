package io.millrace.healthcheck.probe;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.buffer.UnpooledHeapByteBuf;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpResponseDecoder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Netty's response decoder outside a pipeline, which passes what it decodes to an {@link HttpAnswer}. The methods that are
 * called here do not use their context, so it is null.
 *
 * <p>Threading: the event loop of the attempt.
 * <br>Limits: it keeps all bytes that it is given; the attempt limits them.
 */
@NullMarked
final class PlainResponseDecoder extends HttpResponseDecoder {

    private final ProbeOutcome attempt;
    private final HttpAnswer answer;
    private final boolean headRequest;
    private final List<Object> parts = new ArrayList<>(2);

    /** No allocator counts this buffer, so it needs no release. */
    private final ByteBuf received =
            new UnpooledHeapByteBuf(UnpooledByteBufAllocator.DEFAULT, 0, StreamAttempt.MAX_BYTES);

    PlainResponseDecoder(Probe.Http probe, ProbeOutcome attempt) {
        super(HttpQuestion.decoderConfig());
        this.attempt = attempt;
        this.answer = new HttpAnswer(probe, attempt);
        this.headRequest = probe.method().equals("HEAD");
    }

    /** Decodes the next bytes, until the attempt ends or more are needed. */
    void read(ByteBuffer bytes) {
        received.writeBytes(bytes);
        boolean progress = true;
        while (progress && received.isReadable() && !attempt.isEnded()) {
            int before = received.readerIndex();
            try {
                decode(null, received, parts);
            } catch (Exception e) {
                throw new DecoderException(e);
            }
            progress = received.readerIndex() != before;
            judgeParts();
        }
    }

    /** Handles the end of the connection, which may be the end of the body. */
    void readEnd() {
        try {
            decodeLast(null, received, parts);
        } catch (Exception e) {
            throw new DecoderException(e);
        }
        judgeParts();
    }

    private void judgeParts() {
        for (Object part : parts) {
            answer.channelRead(null, part);
        }
        parts.clear();
    }

    /** Frees the decoder's line buffer. */
    void release() {
        try {
            handlerRemoved0(null);
        } catch (Exception e) {
            throw new DecoderException(e);
        }
    }

    @Override
    protected boolean isContentAlwaysEmpty(HttpMessage message) {
        return headRequest || super.isContentAlwaysEmpty(message);
    }
}
