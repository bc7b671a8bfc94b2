package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.loop.Footprint;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.EOFException;
import javax.net.ssl.SSLException;

/** What comes in on a {@link TlsSocket}: held, decrypted and told, up to its end. Threading: the socket's worker. */
final class TlsInput {

    /*
     * What the socket below tells is decrypted in the same turn, all of it at once, and told at once. It is held only where it
     * cannot be decrypted yet: a part of a record (BoringSSL keeps that by itself after the handshake), or all that is left when
     * the handler pauses between two pieces. Then the socket below is paused as well; what it tells nevertheless is held behind.
     *
     * `stopped` says that something is left to do as soon as the handler reads again: records, or the end.
     */
    private final TlsSocket socket;
    private final TlsShare share;
    private Records records;
    private TlsOutput output;
    private ByteBuf held;
    private boolean wanted;
    private boolean inTurn;
    private boolean stopped;
    private boolean moreInTurn;
    private boolean told;
    private boolean lowerEnded;
    private boolean closeNotified;
    private boolean done;

    TlsInput(TlsSocket socket, TlsShare share) {
        this.socket = socket;
        this.share = share;
    }

    /** The handshake is done; {@link #takeIn} follows in the same turn. */
    void open(Records opened, TlsOutput opposite) {
        records = opened;
        output = opposite;
        inTurn = true;
    }

    /** As {@link TlsSocket#reading}. */
    void wanted(boolean now) {
        wanted = now;
        if (!inTurn && socket.healthy()) {
            settle();
        }
    }

    boolean wanted() {
        return wanted;
    }

    private void settle() {
        boolean wantsMore = wanted && !done;
        if (socket.lower().reading() != wantsMore) {
            socket.lower().reading(wantsMore);
        }
        if (wanted && stopped) {
            socket.takeInLater();
        }
    }

    void measure(Footprint footprint) {
        footprint.addQueued(held);
        if (records != null) {
            footprint.add(records.heldBytes());
        }
    }

    boolean holdsSomething() {
        return moreInTurn || stopped || held != null && held.isReadable();
    }

    // ---- holding --------------------------------------------------------------------------------------------------

    /** Keeps what {@code in} holds, behind what is kept already. */
    void hold(ByteBuf in) {
        if (held == null) {
            held = share.worker.allocator().directBuffer(in.readableBytes());
        } else if (held.readerIndex() > 0) {
            held.discardReadBytes();
        }
        held.writeBytes(in);
    }

    /** What is held, of which the reader takes what it can. */
    ByteBuf heldOrEmpty() {
        return held == null ? Unpooled.EMPTY_BUFFER : held;
    }

    void releaseHeldIfEmpty() {
        if (held != null && !held.isReadable()) {
            held.release();
            held = null;
        }
    }

    /** Nothing more is told. */
    void drop() {
        done = true;
        if (held != null) {
            held.release();
            held = null;
        }
    }

    // ---- decrypting -----------------------------------------------------------------------------------------------

    /** The socket below has data. */
    void onData(ByteBuf in) {
        if (done) {
            return;
        }
        if (!wanted || held != null || !isDirect(in)) {
            hold(in);
            turn(held);
            releaseHeldIfEmpty();
        } else {
            turn(in);
            if (!done && in.isReadable()) {
                hold(in);
            }
        }
    }

    static boolean isDirect(ByteBuf in) {
        return in.hasMemoryAddress() || in.isDirect() && in.nioBufferCount() == 1;
    }

    /** Goes on with what is held, or has not been told. */
    void takeIn() {
        turn(heldOrEmpty());
        releaseHeldIfEmpty();
    }

    private void turn(ByteBuf in) {
        inTurn = true;
        stopped = false;
        try {
            decryptAll(in);
            tellEnd();
        } finally {
            inTurn = false;
            moreInTurn = false;
        }
        if (socket.healthy()) {
            settle();
        }
    }

    private void decryptAll(ByteBuf in) {
        boolean goesOn = in.isReadable() && !closeNotified;
        while (goesOn && !done) {
            if (!wanted) {
                stopped = true;
                return;
            }
            goesOn = decryptAndTell(in);
        }
    }

    /** Returns whether there is more to decrypt. */
    private boolean decryptAndTell(ByteBuf in) {
        ByteBuf plain = share.plain.clear();
        Records.Verdict verdict = null;
        SSLException broken = null;
        int heldBefore = records.heldBytes();
        try {
            verdict = records.decrypt(in, plain);
        } catch (SSLException e) {
            broken = e;
        }
        share.worker.memory().noteGrowth(Math.max(0, records.heldBytes() - heldBefore));
        moreInTurn = verdict == Records.Verdict.FULL;
        if (records.due()) {
            output.sendDue(broken != null);
        }
        if (plain.isReadable()) {
            told = true;
            socket.handler().onData(plain);
        }
        if (broken != null) {
            onTurnEnd();
            if (socket.healthy()) {
                socket.fail(broken);
            }
        }
        closeNotified = verdict == Records.Verdict.CLOSED;
        return moreInTurn;
    }

    /** The bytes of the turn of the socket below are told. */
    void onTurnEnd() {
        if (told && socket.healthy()) {
            told = false;
            socket.handler().onTurnEnd();
        }
    }

    // ---- the end --------------------------------------------------------------------------------------------------

    /** The socket below has seen FIN. */
    void onLowerEnd() {
        lowerEnded = true;
        if (!stopped) {
            tellEnd();
        }
    }

    private void tellEnd() {
        if (done || stopped || !closeNotified && !lowerEnded) {
            return;
        }
        if (!wanted) {
            stopped = true;
            return;
        }
        onTurnEnd();
        if (!socket.healthy() || done) {
            return;
        }
        drop();
        if (closeNotified) {
            socket.handler().onInputEnd();
        } else {
            socket.fail(new EOFException("the connection has ended without close_notify"));
        }
    }
}
