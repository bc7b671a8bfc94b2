package io.millrace.proxy.traffic.http;

import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.ChunkReader;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Refusal;
import io.millrace.proxy.traffic.wire.TrailerRule;
import io.netty.buffer.ByteBuf;
import io.netty.util.ByteProcessor;

/**
 * Where the body of the message being read begins and ends in the bytes that come in.
 *
 * <p>Use: while {@link #nextBytes} is positive, take that many bytes from the buffer and tell {@link #taken}.
 *
 * <p>Threading: the connection's loop. Errors: {@link #refusal} after a chunk or trailer that breaks the grammar.
 */
public final class BodyReader implements ByteProcessor {

    private final TrailerRule trailerRule;

    private BodyFraming framing = BodyFraming.NONE;
    private long remaining;
    private ChunkReader chunks;
    private boolean ended = true;

    public BodyReader(TrailerRule trailerRule) {
        this.trailerRule = trailerRule;
    }

    public void begin(BodyFraming messageFraming, long contentLength, HeadRules rules) {
        framing = messageFraming;
        remaining = contentLength;
        ended = messageFraming == BodyFraming.NONE || messageFraming == BodyFraming.LENGTH && contentLength == 0;
        if (messageFraming == BodyFraming.CHUNKED) {
            if (chunks == null) {
                chunks = new ChunkReader(trailerRule);
            }
            chunks.reset(rules.maxHeadBytes(), rules.maxFields());
        }
    }

    /** How many bytes at the reader index are body data; 0 when more must come first, or the body has ended or is broken. */
    public int nextBytes(ByteBuf in) {
        if (ended) {
            return 0;
        }
        return switch (framing) {
            case NONE -> 0;
            case LENGTH -> (int) Math.min(remaining, in.readableBytes());
            case UNTIL_CLOSE -> in.readableBytes();
            case CHUNKED -> nextChunkBytes(in);
        };
    }

    private int nextChunkBytes(ByteBuf in) {
        if (inFraming()) {
            int last = in.forEachByte(this);
            in.readerIndex(last < 0 ? in.writerIndex() : last + 1);
        }
        if (chunks.complete()) {
            ended = true;
        }
        return chunks.inData() ? (int) Math.min(chunks.dataRemaining(), in.readableBytes()) : 0;
    }

    private boolean inFraming() {
        return !chunks.inData() && !chunks.complete() && chunks.refusal() == null;
    }

    /** Takes one byte of chunk framing or trailers. Returns whether the next byte is one too. */
    @Override
    public boolean process(byte octet) {
        chunks.step(octet);
        return inFraming();
    }

    /** The bytes that are still to come of a body of known length; 0 for any other. */
    public long remaining() {
        return framing == BodyFraming.LENGTH ? remaining : 0;
    }

    /** Bytes of a body of known length have gone by without being seen here. */
    public void passed(long bytes) {
        remaining -= bytes;
        ended = remaining == 0;
    }

    public void taken(int bytes) {
        if (framing == BodyFraming.CHUNKED) {
            chunks.dataConsumed(bytes);
        } else if (framing == BodyFraming.LENGTH) {
            remaining -= bytes;
            ended = remaining == 0;
        }
    }

    /** The connection has ended, which is how a body until close ends. */
    public void inputEnded() {
        if (framing == BodyFraming.UNTIL_CLOSE) {
            ended = true;
        }
    }

    public boolean complete() {
        return ended;
    }

    /** Why the body is not passed on; null while it is fine. */
    public Refusal refusal() {
        return framing == BodyFraming.CHUNKED ? chunks.refusal() : null;
    }

    /** The trailer lines of a complete chunked body; null when it has none. */
    public byte[] trailersOrNull() {
        return framing == BodyFraming.CHUNKED && chunks.trailersLength() > 0 ? chunks.trailers() : null;
    }

    public int trailersLength() {
        return framing == BodyFraming.CHUNKED ? chunks.trailersLength() : 0;
    }

    /** The memory of the trailers, which stays until the next chunked body or {@link #dropTrailers}. */
    public int heldBytes() {
        return chunks == null ? 0 : chunks.trailers().length;
    }

    /** Frees the trailers of a body that is over. An array that {@link #trailersOrNull} has returned stays valid. */
    public void dropTrailers() {
        if (heldBytes() > 0) {
            chunks = null;
            framing = BodyFraming.NONE;
        }
    }
}
