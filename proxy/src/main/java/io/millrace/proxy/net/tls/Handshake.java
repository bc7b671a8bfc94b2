package io.millrace.proxy.net.tls;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;

/**
 * The handshake of one engine, step by step. What an engine delegates is done at once, on the worker: a signature takes less time
 * than handing it over and back.
 *
 * <p>Threading: the worker of the connection. All buffers are direct, in one piece.
 */
final class Handshake {

    /** What the next step needs. */
    enum Next {
        STEP,
        INPUT,
        DONE
    }

    /*
     * An engine of OpenSSL finds out that it is done, or has something to say, when it is asked once more. That is done with
     * nothing, since with more input it would decrypt the first data in the same call.
     */
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    /** How the random of a HelloRetryRequest begins, and where. Spec: RFC 8446 section 4.1.3. */
    private static final long RETRY_RANDOM = 0xCF21AD74E59A6111L;

    private static final int RANDOM_OFFSET = 11;

    private final SSLEngine engine;
    private HandshakeStatus status;
    private boolean finished;
    private boolean fed;
    private boolean awaitsSecondHello;

    Handshake(SSLEngine engine) {
        this.engine = engine;
    }

    /**
     * Takes a step: one record of {@code in}, or output for {@code out}, which has room for a record at least.
     *
     * @param plain takes data, should the last record of the handshake hold any
     * @throws SSLException when the handshake has failed; {@link #alert} says what to tell the peer
     */
    Next step(ByteBuf in, ByteBuf plain, ByteBuf out) throws SSLException {
        if (status == null) {
            engine.beginHandshake();
            status = engine.getHandshakeStatus();
        }
        switch (status) {
            case NEED_TASK:
                runTasks(engine);
                status = engine.getHandshakeStatus();
                break;
            case NEED_WRAP:
                wrap(out);
                break;
            case NEED_UNWRAP:
            case NEED_UNWRAP_AGAIN:
                if (finished) {
                    return Next.DONE;
                }
                if (fed) {
                    fed = false;
                    unwrap(NOTHING, plain);
                } else if (!in.isReadable() || !unwrapRecord(in, plain)) {
                    return Next.INPUT;
                }
                break;
            default:
                return Next.DONE;
        }
        if (status == HandshakeStatus.FINISHED) {
            finished = true;
            status = engine.getHandshakeStatus();
        }
        return Next.STEP;
    }

    /** Whether the last message sent was a HelloRetryRequest. The signature is then still to come. */
    boolean awaitsSecondHello() {
        return awaitsSecondHello;
    }

    private void wrap(ByteBuf out) throws SSLException {
        SSLEngineResult result = engine.wrap(NOTHING, out.internalNioBuffer(out.writerIndex(), out.writableBytes()));
        if (result.bytesProduced() >= RANDOM_OFFSET + Long.BYTES) {
            awaitsSecondHello = out.getLong(out.writerIndex() + RANDOM_OFFSET) == RETRY_RANDOM;
        }
        out.writerIndex(out.writerIndex() + result.bytesProduced());
        status = result.getHandshakeStatus();
        refuseClosed(result.getStatus());
    }

    /** Returns whether this has led on. */
    private boolean unwrapRecord(ByteBuf in, ByteBuf plain) throws SSLException {
        HandshakeStatus before = status;
        int consumed = unwrap(in.internalNioBuffer(in.readerIndex(), in.readableBytes()), plain);
        in.skipBytes(consumed);
        fed = consumed > 0;
        return fed || status != before;
    }

    private int unwrap(ByteBuffer in, ByteBuf plain) throws SSLException {
        SSLEngineResult result = engine.unwrap(in, plain.internalNioBuffer(plain.writerIndex(), plain.writableBytes()));
        plain.writerIndex(plain.writerIndex() + result.bytesProduced());
        status = result.getHandshakeStatus();
        refuseClosed(result.getStatus());
        return result.bytesConsumed();
    }

    private static void refuseClosed(Status status) throws SSLException {
        if (status == Status.CLOSED) {
            throw new SSLHandshakeException("the peer has closed during the handshake");
        }
    }

    static void runTasks(SSLEngine engine) {
        for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
        }
    }

    /** Adds the alert that tells the peer why the handshake has failed, where the engine has one. */
    void alert(ByteBuf out) {
        wrapDue(engine, out);
    }

    /** Adds what the engine has to say of its own accord. */
    static void wrapDue(SSLEngine engine, ByteBuf out) {
        try {
            while (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
                SSLEngineResult result =
                        engine.wrap(NOTHING, out.internalNioBuffer(out.writerIndex(), out.writableBytes()));
                out.writerIndex(out.writerIndex() + result.bytesProduced());
                if (result.bytesProduced() == 0) {
                    return;
                }
            }
        } catch (SSLException ignored) {
            // The connection has ended, or fails for the reason that is known already.
        }
    }
}
