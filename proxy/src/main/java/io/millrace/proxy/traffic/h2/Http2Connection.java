package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.SocketHandler;
import io.millrace.proxy.net.socket.TcpSocket;
import io.netty.buffer.ByteBuf;
import io.netty.util.collection.IntObjectHashMap;
import java.util.function.Consumer;

/**
 * One HTTP/2 connection, of either end: carries streams over a socket. Its {@link FrameDispatcher} keeps the rules of the
 * protocol for what is received.
 *
 * <p>Threading: its worker. Ownership: of the socket's events, as its handler; the {@link Http2Owner} closes the socket.
 *
 * <p>Limits: {@link Http2Limits} and {@link Flood}. A client that does not read what is sent to it is not read either once {@value
 * #MOST_UNSENT_BYTES} bytes wait. A server is read in any case: if both sides stopped, neither would ever go on, and what a server sends
 * has been asked for, or counts as a flood.
 *
 * <p>Spec: RFC 9113, RFC 8441.
 */
public final class Http2Connection implements SocketHandler {

    /*
     * A breach of the rules ends one stream (RST_STREAM, `resetStream`) where the RFC allows it and the connection can go on, or the
     * connection (GOAWAY, `fail`). Inside of a frame the latter is thrown as Http2Error.
     *
     * Any call to a stream or to the owner may end the stream, or the connection: after each, `stream.open()` or `over` tells.
     */

    private static final int MOST_UNSENT_BYTES = 64 * 1024;

    /** The heap of a connection with its owner, decoder and flood counters. */
    private static final int OBJECT_BYTES = 3 * 1024;

    final boolean server;
    final IntObjectHashMap<Http2Stream> streams = new IntObjectHashMap<>(4);
    final ClosedStreams closed;
    final Http2Output output;
    final ResetSender resets;

    private final Worker worker;
    private final TcpSocket socket;
    private final Http2Owner owner;
    private final Http2Limits limits;
    private final FloodGuard guard;
    private final SettingsExchange settings;
    private final FrameDispatcher frames;
    private final FrameReader reader;
    private final WindowGrowth windows;
    private final long begunNanos;

    private boolean over;
    private boolean paused;

    /** The last stream that the peer has opened, whatever became of it. */
    int lastPeerStream;

    /** The last stream that is served; as said by GOAWAY. */
    int lastServedStream = Integer.MAX_VALUE;

    private int nextOwnStream = 1;
    boolean peerGoesAway;

    /** Since when the rest of a block of fields is awaited; 0 while none is. */
    long awaitedSinceNanos;

    /**
     * @param server whether the peer is the client
     * @param socket which has begun; to be told of its events by {@link #begin}
     */
    public Http2Connection(Worker worker, TcpSocket socket, Http2Owner owner, Http2Limits limits, boolean server) {
        this.worker = worker;
        this.socket = socket;
        this.owner = owner;
        this.limits = limits;
        this.server = server;
        this.closed = new ClosedStreams(limits.maxStreams());
        this.guard = new FloodGuard(limits.maxStreams(), worker.coarseNanos());
        this.output = new Http2Output(worker, socket, guard, server);
        this.resets = new ResetSender(this, worker);
        this.settings = new SettingsExchange(this, limits, server);
        this.frames = new FrameDispatcher(this, worker, owner, limits, guard);
        this.windows = new WindowGrowth(worker.memory(), limits);
        this.begunNanos = worker.nowNanos();
        this.reader = new FrameReader(frames, worker.allocator(), server);
    }

    /** Becomes the socket's handler and sends the preface with this end's settings. */
    public void begin() {
        socket.handler(this);
        ByteBuf out = output.room(FrameReader.PREFACE.length
                + FrameType.HEADER_BYTES
                + 6 * Frames.SETTING_BYTES
                + Frames.WINDOW_UPDATE_BYTES);
        if (!server) {
            out.writeBytes(FrameReader.PREFACE);
        }
        settings.write(out);
        int more = limits.connectionWindowBytes() - FrameType.DEFAULT_WINDOW_BYTES;
        if (more > 0) {
            Frames.windowUpdate(out, 0, more);
        }
    }

    // ---- for the owner --------------------------------------------------------------------------------------------

    /** Streams that are open, of either side, with those that were given up here while the peer does not know it yet. */
    public int streamCount() {
        return streams.size() + resets.held.count();
    }

    /** Calls {@code action} for every open stream; the action may end streams. */
    public void forEachStream(Consumer<Http2Stream> action) {
        for (Http2Stream stream : streams.values().toArray(new Http2Stream[0])) {
            action.accept(stream);
        }
    }

    public SettingsExchange settings() {
        return settings;
    }

    /**
     * Since when the rest of a block of fields is awaited, from the end of the turn in which it began to come. 0 while none is, or while the
     * peer is not read. Within {@link Http2Stream#onFields} it is that of the block that has just become complete.
     */
    public long awaitedSinceNanos() {
        return awaitedSinceNanos;
    }

    /** Whether the connection has ended, by either side. */
    public boolean over() {
        return over;
    }

    /** Whether so many streams were reset from here lately that the peer may soon take it for a flood, and end the connection. */
    public boolean resetMany() {
        return resets.sent.many(worker.coarseNanos());
    }

    /** Whether any stream was reset from here lately. */
    public boolean resetAny() {
        return resets.sent.any(worker.coarseNanos());
    }

    /** Opens a stream of this side, on which fields can be sent now. Returns false when the peer takes no more. */
    public boolean tryOpen(Http2Stream stream) {
        assert !server;
        if (over || peerGoesAway || streamCount() >= settings.peerMaxStreams() || nextOwnStream < 0) {
            return false;
        }
        add(stream, nextOwnStream);
        nextOwnStream += 2;
        return true;
    }

    /** Whether the numbers for streams of this side are used up, or the peer takes no more: the connection can only be finished. */
    public boolean finishing() {
        return over || peerGoesAway || nextOwnStream < 0;
    }

    /** Asks the peer to open no more streams, without refusing those that are on their way: its PING tells when they have come. */
    public void announceGoAway() {
        if (!over) {
            Frames.goAway(output.room(Frames.GOAWAY_BYTES), Integer.MAX_VALUE, ErrorCode.NO_ERROR);
            ping();
        }
    }

    /** Refuses streams from here on. */
    public void goAway(ErrorCode code) {
        if (!over) {
            lastServedStream = Math.min(lastServedStream, lastPeerStream);
            Frames.goAway(output.room(Frames.GOAWAY_BYTES), lastServedStream, code);
        }
    }

    /** Sends a PING; {@link Http2Owner#onPong} follows. */
    public void ping() {
        if (!over) {
            Frames.ping(output.room(Frames.PING_BYTES), false, 0);
        }
    }

    /**
     * Sends an empty SETTINGS frame, which the peer must acknowledge (RFC 9113 section 6.5.3). A gRPC server would close the
     * connection after a few PINGs without a response in between.
     */
    public void requestAck() {
        if (!over) {
            Frames.emptySettings(output.room(FrameType.HEADER_BYTES));
            flush();
        }
    }

    /** Adds the connection and its socket, without the streams, to the current part of {@code footprint}. */
    public void measure(Footprint footprint) {
        footprint.add(OBJECT_BYTES + closed.heldBytes() + reader.heldBytes());
        frames.measure(footprint);
        socket.measure(footprint);
    }

    void measureBacklog(Footprint footprint) {
        socket.measureBacklog(footprint);
    }

    /** Lets all that was written leave now. */
    public void flush() {
        output.flushNow();
    }

    /** Lets all that was written leave, and takes and sends nothing more. */
    public void end() {
        if (!over) {
            output.flushNow();
            endStreams();
        }
    }

    // ---- the socket's events --------------------------------------------------------------------------------------

    @Override
    public void onData(ByteBuf in) {
        if (over) {
            return;
        }
        try {
            reader.read(in);
            output.sendQueued();
        } catch (Http2Error e) {
            fail(e.code(), e.floodOrNull(), e.getMessage());
        }
        pauseIfUntaken();
    }

    /** Reads no more from a client that does not take what it is answered: after each read, since a turn has many where frames are small. */
    private void pauseIfUntaken() {
        if (server && !over && !paused && !socket.writable() && socket.unsentBytes() > MOST_UNSENT_BYTES) {
            paused = true;
            socket.reading(false);
        }
    }

    @Override
    public void onTurnEnd() {
        output.flushIfBegun();
        pauseIfUntaken();
        boolean awaited = !paused && (frames.withinBlock() || reader.withinHeaders());
        if (!awaited) {
            awaitedSinceNanos = 0;
        } else if (awaitedSinceNanos == 0) {
            awaitedSinceNanos = worker.nowNanos();
        }
        owner.onTurnEnd();
    }

    @Override
    public void onWritable() {
        output.sendQueued();
        if (paused && socket.writable()) {
            paused = false;
            socket.reading(true);
        }
    }

    @Override
    public void onInputEnd() {
        lose(null);
    }

    @Override
    public void onOutputFailed() {
        lose(null);
    }

    @Override
    public void onFailed(Throwable cause) {
        lose(cause);
    }

    @Override
    public void onClosed() {
        if (!over) {
            endStreams();
        }
        reader.dispose();
        output.dispose();
        owner.onClosed();
    }

    private void lose(Throwable cause) {
        if (!over) {
            endStreams();
            owner.onLost(cause);
        }
    }

    /** Ends the connection with GOAWAY. */
    private void fail(ErrorCode code, Flood floodOrNull, String what) {
        if (over) {
            return;
        }
        Frames.goAway(output.room(Frames.GOAWAY_BYTES), Math.min(lastServedStream, lastPeerStream), code);
        endStreams();
        output.flushNow();
        owner.onBroken(code, floodOrNull, what);
    }

    private void endStreams() {
        over = true;
        output.end();
        frames.dropBlock();
        resets.end();
        Http2Stream[] open = streams.values().toArray(new Http2Stream[0]);
        streams.clear();
        for (Http2Stream stream : open) {
            output.forget(stream);
            windows.onEnded(stream);
            stream.connection = null;
            stream.onLost();
            owner.onStreamEnded(stream);
        }
    }

    // ---- streams ----------------------------------------------------------------------------------------------------

    void add(Http2Stream stream, int streamId) {
        stream.begin(this, streamId, settings.peerWindowBytes(), settings.streamWindowBytes(), limits.windowBytes());
        stream.openedNanos = worker.coarseNanos();
        streams.put(streamId, stream);
    }

    void onSettingsAcknowledged() {
        settings.onAcknowledged();
        if (!server) {
            windows.limitToRoundTrip(worker.nowNanos() - begunNanos);
        }
    }

    /** Whether nobody has opened the stream yet. */
    boolean idle(int streamId) {
        boolean ownNumber = (streamId & 1) == (server ? 0 : 1);
        return ownNumber ? server || nextOwnStream > 0 && streamId >= nextOwnStream : streamId > lastPeerStream;
    }

    /** Lets the peer send {@code bytes} more on a stream, once that is worth a frame. */
    void openWindow(Http2Stream stream, int bytes) {
        sendUpdate(stream, stream.receiveWindow.giveBack(bytes));
    }

    /** The same for bytes that were passed on, which may change the size of the window. */
    void onConsumed(Http2Stream stream, int bytes) {
        sendUpdate(stream, windows.giveBack(stream, bytes, worker.coarseNanos()));
    }

    private void sendUpdate(Http2Stream stream, int opened) {
        if (opened > 0 && !over) {
            Frames.windowUpdate(output.room(Frames.WINDOW_UPDATE_BYTES), stream.id, opened);
        }
    }

    /** This side of a stream has said all, and it is written. */
    void onLocalEnd(Http2Stream stream) {
        closeIfComplete(stream);
        if (stream.open()) {
            stream.onEndSent();
        }
    }

    void closeIfComplete(Http2Stream stream) {
        if (stream.localEnded && stream.remoteEnded && stream.open()) {
            remove(stream, ClosedStreams.End.COMPLETE);
            guard.served();
            owner.onStreamEnded(stream);
        }
    }

    void remove(Http2Stream stream, ClosedStreams.End how) {
        streams.remove(stream.id);
        closed.add(stream.id, how);
        windows.onEnded(stream);
        output.forget(stream);
        stream.connection = null;
    }

    /** Ends a stream because its user wants so. */
    void resetStream(Http2Stream stream, ErrorCode code, boolean provoked) {
        remove(stream, ClosedStreams.End.RESET_BY_US);
        long nowNanos = worker.coarseNanos();
        resets.send(stream, code, nowNanos);
        owner.onStreamEnded(stream);
        if (provoked && server && !guard.tryCount(Flood.RESETS, nowNanos)) {
            fail(ErrorCode.ENHANCE_YOUR_CALM, Flood.RESETS, Flood.RESETS.what());
        }
    }
}
