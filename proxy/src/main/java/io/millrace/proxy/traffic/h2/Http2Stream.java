package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.net.loop.Footprint;
import io.netty.buffer.ByteBuf;

/**
 * One stream of an {@link Http2Connection}, as its subclass carries it. It may be used for one stream after the other.
 *
 * <p>Threading: the connection's worker. Limits: what it holds to be sent is what was given to {@link #sendData} while it was {@link
 * #writable}; what it received is bounded by its window, which opens only with {@link #consumed}.
 */
public abstract class Http2Stream implements FramedStream {

    /*
     *   idle ──begin──> OPEN ──END_STREAM of one side──> HALF CLOSED ──END_STREAM of the other──> CLOSED
     *                     └──────────────────RST_STREAM of either side, end of the connection────────┘
     *
     * CLOSED is `connection == null`; the id stays known to the connection's ClosedStreams.
     */
    Http2Connection connection;
    int id;
    boolean remoteEnded;
    boolean localEnded;
    boolean inQueue;
    boolean awaitsRoom;
    boolean endQueued;
    byte[] trailersQueued;
    ByteBuf unsent;
    final Window sendWindow = new Window();
    final ReceiveWindow receiveWindow = new ReceiveWindow();

    /** What {@link WindowGrowth} has added to the receive window. */
    int grownBytes;
    /** When the receive window was last opened. */
    long openedNanos;

    /** @param lastingBytes what is received ahead as soon as the peer knows this side's settings */
    final void begin(Http2Connection carrier, int streamId, int sendBytes, int receiveBytes, int lastingBytes) {
        assert connection == null && unsent == null && !inQueue;
        connection = carrier;
        id = streamId;
        remoteEnded = false;
        localEnded = false;
        awaitsRoom = false;
        endQueued = false;
        trailersQueued = null;
        sendWindow.reset(sendBytes);
        receiveWindow.reset(receiveBytes, lastingBytes);
    }

    // ---- what happens ---------------------------------------------------------------------------------------------

    /** Who takes the block of fields that comes now; {@link #onFields} follows when it is complete. */
    protected abstract FieldReceiver fieldReceiver();

    /** A block of fields is complete: a head, an interim head, or trailers. With {@code endStream} nothing follows. */
    protected abstract void onFields(boolean endStream);

    /** The next {@code bytes} at the reader index of {@code in}, to be copied or sent on. {@link #consumed} gives their room back. */
    protected abstract void onData(ByteBuf in, int bytes);

    /** The peer has sent all, told here when DATA said so. */
    protected abstract void onEnd();

    /**
     * The stream has ended before its time: the peer has reset it, or broken a rule for which it was reset; nothing can be sent any more.
     *
     * @param byPeer whether it was the peer's RST_STREAM (or GOAWAY, then with REFUSED_STREAM)
     */
    protected abstract void onReset(ErrorCode code, boolean byPeer);

    /** The connection has ended; nothing can be sent any more. */
    protected abstract void onLost();

    /** There is room to send again, after {@link #writable} was false. */
    protected abstract void onWritable();

    /** All of this side has been written, while the peer has not sent all yet. */
    protected abstract void onEndSent();

    // ---- what can be done -----------------------------------------------------------------------------------------

    /** Whether it is carried by a connection, and neither both sides have sent all nor one has reset it. */
    @Override
    public final boolean open() {
        return connection != null;
    }

    /** Whether the peer has sent all. */
    @Override
    public final boolean remoteEnded() {
        return remoteEnded;
    }

    /** Whether all of this side is said, though some of it may wait to be sent. */
    @Override
    public final boolean localEnded() {
        return localEnded || endQueued;
    }

    /** Whether something waits for the peer to open a window. */
    @Override
    public final boolean hasUnsent() {
        return unsent != null || endQueued;
    }

    /** Whether data waits for a window or the socket, here or at its source. */
    @Override
    public final boolean waitsToSend() {
        return hasUnsent() || awaitsRoom;
    }

    @Override
    public final boolean waitsForSocket() {
        return open()
                && waitsToSend()
                && sendWindow.bytes() > 0
                && connection.output.window().bytes() > 0;
    }

    /** What the windows of the stream and its connection allow now. */
    @Override
    public final int sendWindowBytes() {
        return connection == null
                ? 0
                : Math.min(sendWindow.bytes(), connection.output.window().bytes());
    }

    /** Bytes that wait for room. */
    @Override
    public final int unsentBytes() {
        return unsent == null ? 0 : unsent.readableBytes();
    }

    /** Adds what waits to be sent to the current part of {@code footprint}; a backlog of the connection blocks it too. */
    @Override
    public final void measureUnsent(Footprint footprint) {
        footprint.addQueued(unsent);
        footprint.add(trailersQueued == null ? 0 : trailersQueued.length);
        if (connection != null) {
            connection.measureBacklog(footprint);
        }
    }

    /** A buffer with room for a block of {@code boundBytes}, to be written with {@link FieldEncoder}; {@link #endFields} follows at once. */
    public final ByteBuf beginFields(int boundBytes) {
        return connection.output.beginFields(boundBytes);
    }

    /** Sends the block of fields just written. */
    public final void endFields(boolean endStream) {
        connection.output.endFields(this, endStream);
    }

    /**
     * Sends the next {@code bytes} of {@code source}, which remains the caller's. What the windows or the socket do not take now is
     * copied and waits.
     */
    @Override
    public final void sendData(ByteBuf source, int bytes) {
        connection.output.sendData(this, source, bytes);
    }

    /** Ends this side, behind all that waits. {@code trailers} are whole lines; null for none. */
    @Override
    public final void sendEnd(byte[] trailers, int trailersLength) {
        connection.output.sendEnd(this, trailers, trailersLength);
    }

    /** Whether more may be sent; if not, {@link #onWritable} follows. */
    @Override
    public final boolean writable() {
        return connection != null && connection.output.writable(this);
    }

    /** Lets what was written leave, at the end of the worker's present turn. */
    @Override
    public final void flush() {
        if (connection != null) {
            connection.output.flushLater();
        }
    }

    /** Received bytes are no longer held: the peer may send as many anew. */
    @Override
    public final void consumed(int bytes) {
        if (connection != null && !remoteEnded) {
            connection.onConsumed(this, bytes);
        }
    }

    @Override
    public final void discarded(int bytes) {
        if (connection != null && !remoteEnded) {
            connection.openWindow(this, bytes);
        }
    }

    @Override
    public final void reset(ErrorCode code, boolean provoked) {
        if (connection != null) {
            connection.resetStream(this, code, provoked);
        }
    }
}
