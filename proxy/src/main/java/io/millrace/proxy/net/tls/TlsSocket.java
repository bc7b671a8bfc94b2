package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.TcpKeepalive;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.SocketAccount;
import io.millrace.proxy.net.socket.SocketHandler;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpCounts;
import io.millrace.proxy.net.socket.TcpSocket;
import io.netty.buffer.ByteBuf;
import io.netty.util.ReferenceCountUtil;
import java.io.EOFException;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS over another socket, as one socket: the handshake first, then bytes as they were before they were encrypted.
 *
 * <p>Its input ends in good order with close_notify only. FIN alone may be somebody who cuts the stream short, and is told as a
 * failure: harmless where the message's own framing says that it is complete, since that was told before, and the mark of a
 * truncated one everywhere else. Its output ends with close_notify and FIN, each side for itself as without TLS.
 *
 * <p>Threading: the worker. Ownership: of the socket below, which has begun, and whose handler it is, and of the engine, which is
 * released with the close. Limits: holds no buffer between turns, but a part of a record, what came in one read for a handler
 * that paused, and less than a record that was written and not flushed; whole records wait in {@link TlsShare}. Time: has no limits of its own; the owner has one for the handshake.
 */
public final class TlsSocket extends TcpSocket implements SocketHandler, Runnable {

    /*
     *   HANDSHAKE ──done──> OPEN ──close, reset, or the socket below is closed──> CLOSED ──> onClosed
     *       └───failed────> FAILED ──────────────────────────────────────────────────┘
     *
     * In OPEN each direction ends for itself, see TlsInput and TlsOutput.
     *
     * The engine is released with the close, which a handler may cause within any call to it: after each such call it is asked
     * whether the socket is open still, and nothing of the engine is used before that.
     */
    private static final Logger LOG = LoggerFactory.getLogger(TlsSocket.class);

    /** A close_notify that finds no room at once is for a peer that is slow; who reads at all has read it by then. */
    private static final int LAST_WORDS_MILLIS = 1000;
    /** An engine during its handshake: two BIO buffers of a record each, the transcript and the key shares. */
    private static final int HANDSHAKE_BYTES = 48 * 1024;
    /** What a peer usually sends in a handshake. More are certificates, which the engine keeps. */
    private static final int USUAL_HANDSHAKE_INPUT_BYTES = 4 * 1024;

    private enum Phase {
        HANDSHAKE,
        OPEN,
        FAILED,
        CLOSED
    }

    private final TcpSocket lower;
    private final SSLEngine engine;
    private final TlsShare share;
    private final TlsInput input;
    private final TlsOutput output;
    private Handshake handshake;

    /** Null once it was told the end of the handshake: it may hold much that this connection needs no more. */
    private HandshakeListener listener;

    private Phase phase = Phase.HANDSHAKE;
    private boolean failed;
    private boolean outputFailed;
    private boolean runsLater;
    private boolean released;
    private boolean awaitsTurn;
    private Deadline closing;
    private long handshakeInputBytes;

    /** @param lower has begun; becomes paused once the handshake is done, until this is read */
    public TlsSocket(Worker worker, TcpSocket lower, SSLEngine engine, HandshakeListener listener) {
        this.lower = lower;
        this.engine = engine;
        this.listener = listener;
        this.share = TlsShare.of(worker);
        this.input = new TlsInput(this, share);
        this.output = new TlsOutput(this, share);
        this.handshake = new Handshake(engine);
        worker.memory().noteGrowth(HANDSHAKE_BYTES);
        lower.handler(this);
    }

    /**
     * Begins the handshake: as a client sends the first message, as a server waits for it. Not needed by a server that passes on
     * what it has read already. Errors: told to the listener, possibly before this returns.
     */
    public void startHandshake() {
        lower.reading(true);
        shake();
    }

    /** What the handshake has settled: protocol version, cipher suite, certificates. */
    SSLSession session() {
        return engine.getSession();
    }

    /** The protocol that both sides agreed on by ALPN; null when they did not. */
    public String applicationProtocolOrNull() {
        return Alpn.agreedOrNull(engine);
    }

    // ---- the handshake --------------------------------------------------------------------------------------------

    private void takeTurn() {
        awaitsTurn = false;
        if (phase == Phase.HANDSHAKE) {
            lower.reading(true);
            shake();
            onTurnEnd();
        }
    }

    /**
     * A client may send its last handshake message and its data, and close without waiting. Returns whether such input
     * was handled, after which the socket below may have another handler.
     */
    private boolean takeLastTurn() {
        boolean due = awaitsTurn && phase == Phase.HANDSHAKE && !handshake.awaitsSecondHello();
        if (due) {
            takeTurn();
        }
        return due;
    }

    private void shake() {
        boolean done;
        try {
            done = takeSteps();
            input.releaseHeldIfEmpty();
        } catch (Exception e) {
            handshakeFailed(e);
            return;
        }
        if (done) {
            handshakeDone();
        }
    }

    /** Returns whether the handshake is done. */
    private boolean takeSteps() throws SSLException {
        ByteBuf out = output.emptyCipher();
        Handshake.Next next = Handshake.Next.STEP;
        try {
            while (next == Handshake.Next.STEP) {
                if (out.writableBytes() < engine.getSession().getPacketBufferSize()) {
                    output.send(out);
                }
                next = handshake.step(input.heldOrEmpty(), share.plain.clear(), out);
                if (share.plain.isReadable()) {
                    throw new SSLHandshakeException("data before the end of the handshake");
                }
            }
        } catch (SSLException e) {
            handshake.alert(out);
            throw e;
        } finally {
            output.send(out);
            lower.flush();
        }
        return next == Handshake.Next.DONE;
    }

    private void handshakeDone() {
        Records records = Records.of(engine);
        handshake = null;
        phase = Phase.OPEN;
        output.open(records);
        input.open(records, output);
        HandshakeListener told = listener;
        listener = null;
        told.onHandshake(this);
        if (healthy()) {
            input.takeIn();
        }
    }

    private void handshakeFailed(Throwable cause) {
        if (phase == Phase.HANDSHAKE) {
            phase = Phase.FAILED;
            free();
            HandshakeListener told = listener;
            listener = null;
            told.onHandshakeFailed(cause);
        }
    }

    // ---- what the socket below tells ------------------------------------------------------------------------------

    @Override
    public void onData(ByteBuf in) {
        if (phase == Phase.HANDSHAKE) {
            boolean first = handshakeInputBytes == 0;
            handshakeInputBytes += in.readableBytes();
            input.hold(in);
            boolean full = input.heldOrEmpty().readableBytes() > TlsShare.RECORD_BYTES;
            if (first || (full && !handshake.awaitsSecondHello())) {
                shake();
                return;
            }
            lower.reading(!full);
            if (!awaitsTurn) {
                awaitsTurn = true;
                listener.onInput(this::takeTurn);
            }
        } else if (phase == Phase.OPEN && !failed) {
            input.onData(in);
        }
    }

    @Override
    public void onTurnEnd() {
        if (phase == Phase.OPEN) {
            input.onTurnEnd();
        }
    }

    @Override
    public void onInputEnd() {
        if (takeLastTurn()) {
            lower.handler().onInputEnd();
        } else if (phase == Phase.HANDSHAKE) {
            handshakeFailed(new EOFException("the connection has ended during the handshake"));
        } else if (phase == Phase.OPEN) {
            input.onLowerEnd();
        } else if (phase == Phase.FAILED && handler() != null) {
            handler().onInputEnd();
        }
    }

    @Override
    public void onWritable() {
        if (phase == Phase.OPEN && handler() != null) {
            handler().onWritable();
        }
    }

    @Override
    public void onSent() {
        if (phase == Phase.CLOSED) {
            lower.close();
        } else if (output.endsWhenSent()) {
            output.endLower();
        } else if (handler() != null) {
            handler().onSent();
        }
    }

    @Override
    public void onOutputFailed() {
        output.breakOff();
        if (phase == Phase.CLOSED) {
            lower.close();
        } else if (phase == Phase.OPEN && handler() != null) {
            handler().onOutputFailed();
        }
    }

    @Override
    public void onFailed(Throwable cause) {
        if (takeLastTurn()) {
            lower.handler().onFailed(cause);
        } else if (phase == Phase.CLOSED) {
            lower.close();
        } else if (phase == Phase.HANDSHAKE) {
            handshakeFailed(cause);
        } else {
            fail(cause);
        }
    }

    @Override
    public void onClosed() {
        phase = Phase.CLOSED;
        free();
        if (closing != null) {
            share.worker.cancelDeadline(closing);
        }
        if (handler() != null) {
            handler().onClosed();
        }
    }

    /** Tells that the connection has failed, once. */
    void fail(Throwable cause) {
        if (phase != Phase.CLOSED && !failed && handler() != null) {
            failed = true;
            input.drop();
            handler().onFailed(cause);
        } else {
            if (Sockets.isFault(cause)) {
                LOG.error("a connection is closed after a second internal error", cause);
            }
            close();
        }
    }

    // ---- turns of its own -----------------------------------------------------------------------------------------

    /** Goes on with the input in a turn of its own. */
    void takeInLater() {
        if (!runsLater) {
            runsLater = true;
            share.worker.execute(this);
        }
    }

    /** The engine takes no more: tells it in a turn of its own. */
    void outputFailed() {
        outputFailed = true;
        takeInLater();
    }

    /** Goes on with what was held while the handler had paused, and tells what could not be told at the time. */
    @Override
    public void run() {
        runsLater = false;
        try {
            if (outputFailed && healthy()) {
                outputFailed = false;
                onOutputFailed();
            }
            if (healthy()) {
                input.takeIn();
                input.onTurnEnd();
            }
        } catch (RuntimeException | Error e) {
            onFault(e);
        }
    }

    /** The program's own fault, in a call of the handler that the socket below does not see. */
    private void onFault(Throwable fault) {
        try {
            fail(fault);
        } catch (RuntimeException | Error again) {
            LOG.error("a connection is closed after a second internal error", again);
            close();
        }
    }

    /** Whether it is open, and no failure was told. */
    boolean healthy() {
        return phase == Phase.OPEN && !failed;
    }

    @Override
    public SocketAccount account() {
        return lower.account();
    }

    TcpSocket lower() {
        return lower;
    }

    // ---- the socket -----------------------------------------------------------------------------------------------

    @Override
    public void bound(int bufferBytes) {
        lower.bound(bufferBytes);
    }

    /** The socket below has begun already. */
    @Override
    public boolean begin(boolean reading) {
        reading(reading);
        return open();
    }

    @Override
    public void measure(Footprint footprint) {
        lower.measure(footprint);
        if (!released) {
            footprint.add(phase == Phase.HANDSHAKE ? HANDSHAKE_BYTES : 0);
            footprint.add(2 * Math.max(0, handshakeInputBytes - USUAL_HANDSHAKE_INPUT_BYTES));
            footprint.add(output.gatheredBytes() > 0 ? TlsShare.RECORD_BYTES : 0);
            input.measure(footprint);
        }
    }

    @Override
    public void keepAlive(TcpKeepalive keepalive) {
        lower.keepAlive(keepalive);
    }

    @Override
    public boolean throttled() {
        return lower.throttled();
    }

    @Override
    public long throttledNanos() {
        return lower.throttledNanos();
    }

    @Override
    public boolean extendIfThrottled(Deadline expired, long timeoutNanos) {
        return lower.extendIfThrottled(expired, timeoutNanos);
    }

    @Override
    public TcpCounts counts() {
        return lower.counts();
    }

    @Override
    public InetSocketAddress remoteAddress() {
        return lower.remoteAddress();
    }

    @Override
    public InetSocketAddress localAddress() {
        return lower.localAddress();
    }

    @Override
    public void reading(boolean wanted) {
        input.wanted(wanted);
    }

    @Override
    public boolean reading() {
        return input.wanted();
    }

    @Override
    public boolean moreMayFollow() {
        return input.holdsSomething() || lower.moreMayFollow();
    }

    @Override
    public void write(ByteBuf source, int bytes) {
        output.write(source, bytes);
    }

    @Override
    public void write(ByteBuf head, ByteBuf source, int bytes) {
        output.write(head, source, bytes);
    }

    @Override
    public void flush() {
        output.flush();
    }

    @Override
    public void writeAndFlush(ByteBuf source) {
        output.writeAndFlush(source);
    }

    @Override
    public boolean writable() {
        return lower.writable();
    }

    @Override
    public long unsentBytes() {
        return output.gatheredBytes() + share.cipherBytes(output) + lower.unsentBytes();
    }

    @Override
    public void awaitSent() {
        if (!outputEnded()) {
            output.flush();
            lower.awaitSent();
        }
    }

    @Override
    public void endOutput() {
        if (phase != Phase.CLOSED) {
            output.end();
        }
    }

    @Override
    public boolean outputEnded() {
        return output.ended() || !open();
    }

    @Override
    public boolean open() {
        return phase != Phase.CLOSED && lower.open();
    }

    /**
     * Says close_notify where all before it has left, so that a peer cannot take a part for the whole. Where that has to wait for
     * room, the socket below is closed up to {@value #LAST_WORDS_MILLIS} ms later.
     */
    @Override
    public void close() {
        if (phase == Phase.CLOSED) {
            return;
        }
        boolean says = phase == Phase.OPEN && !outputEnded() && unsentBytes() == 0;
        phase = Phase.CLOSED;
        if (says) {
            output.sayEnd();
        }
        free();
        if (says && lower.unsentBytes() > 0) {
            closeWhenSent();
        } else {
            lower.close();
        }
    }

    private void closeWhenSent() {
        lower.reading(false);
        closing = new Deadline() {
            @Override
            protected void onDeadline() {
                if (!lower.extendIfThrottled(this, TimeUnit.MILLISECONDS.toNanos(LAST_WORDS_MILLIS))) {
                    lower.close();
                }
            }
        };
        share.worker.setDeadline(closing, TimeUnit.MILLISECONDS.toNanos(LAST_WORDS_MILLIS));
        lower.awaitSent();
    }

    @Override
    public void reset() {
        if (phase != Phase.CLOSED) {
            phase = Phase.CLOSED;
            free();
            lower.reset();
        }
    }

    private void free() {
        if (!released) {
            released = true;
            input.drop();
            output.breakOff();
            ReferenceCountUtil.release(engine);
        }
    }
}
