package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.SocketHandler;
import io.millrace.proxy.net.socket.TcpSocket;
import io.netty.buffer.ByteBuf;
import io.netty.util.collection.IntObjectHashMap;
import java.util.function.Consumer;

/**
 * One HTTP/2 connection, of either end: reads frames, keeps the rules of the protocol, and carries streams.
 *
 * <p>Threading: its worker. Ownership: of the socket's events, as its handler; the {@link Http2Owner} closes the socket.
 *
 * <p>Limits: {@link Http2Limits} and {@link Flood}. A client that does not read what is sent to it is not read either once {@value
 * #MOST_UNSENT_BYTES} bytes wait. A server is read in any case: if both sides stopped, neither would ever go on, and what a server sends
 * has been asked for, or counts as a flood.
 *
 * <p>Spec: RFC 9113, RFC 8441.
 */
public final class Http2Connection implements SocketHandler, FrameSink {

    /*
     * A breach of the rules ends one stream (RST_STREAM, `resetStream`) where the RFC allows it and the connection can go on, or the
     * connection (GOAWAY, `fail`). Inside of a frame the latter is thrown as Http2Error.
     *
     * Any call to a stream or to the owner may end the stream, or the connection: after each, `stream.open()` or `over` tells.
     */

    /** The longest block before decompression, as a multiple of the list it may become. */
    private static final int COMPRESSED_FACTOR = 2;

    /** How much longer than announced a list may be after decompression and still be answered. */
    private static final int LIST_FACTOR = 4;

    private static final int MOST_CONTINUATIONS = 32;
    private static final int MOST_UNSENT_BYTES = 64 * 1024;
    /** The heap of a connection with its owner, decoder and flood counters. */
    private static final int OBJECT_BYTES = 3 * 1024;

    private static final FieldReceiver NOBODY = line -> {};

    private final Worker worker;
    private final TcpSocket socket;
    private final Http2Owner owner;
    private final Http2Limits limits;
    private final boolean server;
    private final FrameReader reader;
    private final FieldDecoder decoder;
    private final FloodGuard guard;
    private final SentResets sentResets = new SentResets();
    private final HeldResets heldResets = new HeldResets();
    private final Deadline heldResetsDue = new HeldResetsDue();
    private final ReceiveWindow receiveWindow = new ReceiveWindow();
    private final IntObjectHashMap<Http2Stream> streams = new IntObjectHashMap<>(4);
    private final ClosedStreams closed;
    final Http2Output output;

    private boolean over;
    private boolean paused;
    private boolean settingsSeen;
    private boolean settingsAcknowledged;

    private int peerWindowBytes = FrameType.DEFAULT_WINDOW_BYTES;
    private long peerMaxStreams = Integer.MAX_VALUE;
    private long peerHeaderListBytes = -1;
    private boolean peerTunnels;

    /** The last stream that the peer has opened, whatever became of it. */
    private int lastPeerStream;

    /** The last stream that is served; as said by GOAWAY. */
    private int lastServedStream = Integer.MAX_VALUE;

    private int nextOwnStream = 1;
    private boolean peerGoesAway;

    private Http2Stream dataStream;
    private int dataStreamId;
    private boolean dataEnds;

    private ByteBuf block;
    private int blockStream;
    private boolean blockEndsStream;
    private boolean blockDependsOnItself;
    private int continuations;

    /** Since when the rest of a block of fields is awaited; 0 while none is. */
    private long awaitedSinceNanos;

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
        this.reader = new FrameReader(this, worker.allocator(), server);
        this.decoder = new FieldDecoder(LIST_FACTOR * limits.headerListBytes());
        this.guard = new FloodGuard(limits.maxStreams(), worker.coarseNanos());
        this.output = new Http2Output(worker, socket, guard, server);
        receiveWindow.reset(limits.connectionWindowBytes());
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
        int headerAt = out.writerIndex();
        out.writeZero(FrameType.HEADER_BYTES);
        writeSettings(out);
        int length = out.writerIndex() - headerAt - FrameType.HEADER_BYTES;
        out.setMedium(headerAt, length).setByte(headerAt + 3, FrameType.SETTINGS);
        int more = limits.connectionWindowBytes() - FrameType.DEFAULT_WINDOW_BYTES;
        if (more > 0) {
            Frames.windowUpdate(out, 0, more);
        }
    }

    private void writeSettings(ByteBuf out) {
        if (server) {
            Frames.setting(out, FrameType.SETTING_MAX_CONCURRENT_STREAMS, limits.maxStreams());
        } else {
            Frames.setting(out, FrameType.SETTING_ENABLE_PUSH, 0);
        }
        Frames.setting(out, FrameType.SETTING_INITIAL_WINDOW_SIZE, limits.windowBytes());
        Frames.setting(out, FrameType.SETTING_MAX_HEADER_LIST_SIZE, limits.headerListBytes());
        if (server && limits.tunnels()) {
            Frames.setting(out, FrameType.SETTING_ENABLE_CONNECT_PROTOCOL, 1);
        }
    }

    // ---- for the owner --------------------------------------------------------------------------------------------

    /** Streams that are open, of either side, with those that were given up here while the peer does not know it yet. */
    public int streamCount() {
        return streams.size() + heldResets.count();
    }

    /** Calls {@code action} for every open stream; the action may end streams. */
    public void forEachStream(Consumer<Http2Stream> action) {
        for (Http2Stream stream : streams.values().toArray(new Http2Stream[0])) {
            action.accept(stream);
        }
    }

    /** How many streams the peer lets this side have open at the same time. */
    public long peerMaxStreams() {
        return peerMaxStreams;
    }

    /** How long a list of fields the peer takes, as RFC 9113 section 6.5.2 counts it; -1 if it has not said so. */
    public long peerHeaderListBytes() {
        return peerHeaderListBytes;
    }

    /** Whether the peer understands extended CONNECT. */
    public boolean peerTunnels() {
        return peerTunnels;
    }

    /** Whether the peer's preface with its settings has come. */
    public boolean settingsSeen() {
        return settingsSeen;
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
        return sentResets.many(worker.coarseNanos());
    }

    /** Whether any stream was reset from here lately. */
    public boolean resetAny() {
        return sentResets.any(worker.coarseNanos());
    }

    /** Opens a stream of this side, on which fields can be sent now. Returns false when the peer takes no more. */
    public boolean tryOpen(Http2Stream stream) {
        assert !server;
        if (over || peerGoesAway || streamCount() >= peerMaxStreams || nextOwnStream < 0) {
            return false;
        }
        stream.begin(this, nextOwnStream, peerWindowBytes, streamWindowBytes(), limits.windowBytes());
        streams.put(nextOwnStream, stream);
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

    /** Adds the connection and its socket, without the streams, to the current part of {@code footprint}. */
    public void measure(Footprint footprint) {
        footprint.add(OBJECT_BYTES + decoder.heldBytes() + closed.heldBytes() + reader.heldBytes());
        footprint.addQueued(block);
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
        pauseIfUntaken();
        boolean awaited = !paused && (block != null || reader.withinHeaders());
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
    public void onSent() {}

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
        dropBlock();
        heldResets.clear();
        worker.cancelDeadline(heldResetsDue);
        Http2Stream[] open = streams.values().toArray(new Http2Stream[0]);
        streams.clear();
        for (Http2Stream stream : open) {
            output.forget(stream);
            stream.connection = null;
            stream.onLost();
            owner.onStreamEnded(stream);
        }
    }

    // ---- frames ---------------------------------------------------------------------------------------------------

    @Override
    public boolean wantsFrames() {
        return !over;
    }

    @Override
    public void onFrame(int type, int flags, int streamId, ByteBuf payload) throws Http2Error {
        if (block != null && type != FrameType.CONTINUATION) {
            throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "another frame within a block of fields");
        }
        if (!settingsSeen && (type != FrameType.SETTINGS || (flags & FrameType.FLAG_ACK) != 0)) {
            throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "no SETTINGS at the beginning");
        }
        switch (type) {
            case FrameType.HEADERS -> onHeaders(flags, streamId, payload);
            case FrameType.PRIORITY -> onPriority(streamId, payload);
            case FrameType.RST_STREAM -> onRstStream(streamId, payload);
            case FrameType.SETTINGS -> onSettings(flags, streamId, payload);
            case FrameType.PUSH_PROMISE -> throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "PUSH_PROMISE");
            case FrameType.PING -> onPing(flags, streamId, payload);
            case FrameType.GOAWAY -> onGoAway(streamId, payload);
            case FrameType.WINDOW_UPDATE -> onWindowUpdate(streamId, payload);
            case FrameType.CONTINUATION -> onContinuation(flags, streamId, payload);
            default -> count(Flood.IDLE_FRAMES);
        }
    }

    private void count(Flood kind) throws Http2Error {
        guard.count(kind, worker.coarseNanos());
    }

    /** Whether nobody has opened the stream yet. */
    private boolean idle(int streamId) {
        boolean ownNumber = (streamId & 1) == (server ? 0 : 1);
        return ownNumber ? server || nextOwnStream > 0 && streamId >= nextOwnStream : streamId > lastPeerStream;
    }

    private static void requireStream(int streamId) throws Http2Error {
        if (streamId == 0) {
            throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "frame of a stream without one");
        }
    }

    private static void requireConnection(int streamId) throws Http2Error {
        if (streamId != 0) {
            throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "frame of the connection on a stream");
        }
    }

    private static void requireLength(ByteBuf payload, int bytes) throws Http2Error {
        if (payload.readableBytes() != bytes) {
            throw new Http2Error(ErrorCode.FRAME_SIZE_ERROR, "frame of a wrong size");
        }
    }

    // ---- DATA

    @Override
    public void onDataBegin(int streamId, int payloadBytes, int dataBytes, boolean endStream) throws Http2Error {
        requireStream(streamId);
        if (block != null || !settingsSeen) {
            throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "DATA out of place");
        }
        takeFromConnection(payloadBytes);
        dataStream = streams.get(streamId);
        dataStreamId = streamId;
        dataEnds = endStream;
        if (dataStream == null) {
            onLateFrame(streamId, endStream);
            return;
        }
        if (dataBytes > 0) {
            guard.useful();
        } else if (!endStream) {
            count(Flood.EMPTY_DATA);
        }
        if (dataStream.remoteEnded) {
            breakStream(dataStream, ErrorCode.STREAM_CLOSED);
            dataStream = null;
        } else if (!dataStream.receiveWindow.tryTake(payloadBytes)) {
            breakStream(dataStream, ErrorCode.FLOW_CONTROL_ERROR);
            dataStream = null;
        } else if (payloadBytes > dataBytes) {
            openWindow(dataStream, payloadBytes - dataBytes);
        }
    }

    private void takeFromConnection(int bytes) throws Http2Error {
        if (!receiveWindow.tryTake(bytes)) {
            throw new Http2Error(ErrorCode.FLOW_CONTROL_ERROR, "more DATA than the connection's window");
        }
        int opened = receiveWindow.giveBack(bytes);
        if (opened > 0) {
            Frames.windowUpdate(output.room(Frames.WINDOW_UPDATE_BYTES), 0, opened);
        }
    }

    @Override
    public void onDataPiece(ByteBuf in, int bytes) {
        if (dataStream != null && dataStream.id == dataStreamId && dataStream.open()) {
            dataStream.onData(in, bytes);
        }
    }

    @Override
    public void onDataEnd() {
        Http2Stream stream = dataStream;
        dataStream = null;
        if (dataEnds && stream != null && stream.id == dataStreamId && stream.open()) {
            stream.remoteEnded = true;
            stream.onEnd();
            closeIfComplete(stream);
        }
    }

    /** A frame that only an open stream may get has come on one that is not open. */
    private void onLateFrame(int streamId, boolean endStream) throws Http2Error {
        if (idle(streamId)) {
            throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "frame on an idle stream");
        }
        if (!server) {
            if (endStream) {
                heldResets.onAnswerEnd(streamId);
            }
            return;
        }
        ClosedStreams.End end = closed.endOrNull(streamId);
        if (end == ClosedStreams.End.RESET_BY_US) {
            count(Flood.IDLE_FRAMES);
        } else if (end == ClosedStreams.End.RESET_BY_PEER) {
            refuseStream(streamId, ErrorCode.STREAM_CLOSED);
        } else {
            throw new Http2Error(ErrorCode.STREAM_CLOSED, "frame on a closed stream");
        }
    }

    /** Lets the peer send {@code bytes} more on a stream, once that is worth a frame. */
    void openWindow(Http2Stream stream, int bytes) {
        int opened = stream.receiveWindow.giveBack(bytes);
        if (opened > 0 && !over) {
            Frames.windowUpdate(output.room(Frames.WINDOW_UPDATE_BYTES), stream.id, opened);
        }
    }

    // ---- fields

    private void onHeaders(int flags, int streamId, ByteBuf payload) throws Http2Error {
        requireStream(streamId);
        int padding = 0;
        if ((flags & FrameType.FLAG_PADDED) != 0) {
            requireAtLeast(payload, 1);
            padding = payload.readUnsignedByte();
        }
        boolean dependsOnItself = false;
        if ((flags & FrameType.FLAG_PRIORITY) != 0) {
            requireAtLeast(payload, 5);
            dependsOnItself = (payload.readInt() & Integer.MAX_VALUE) == streamId;
            payload.skipBytes(1);
        }
        if (padding > payload.readableBytes()) {
            throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "more padding than frame");
        }
        payload.writerIndex(payload.writerIndex() - padding);
        blockStream = streamId;
        blockEndsStream = (flags & FrameType.FLAG_END_STREAM) != 0;
        blockDependsOnItself = dependsOnItself;
        continuations = 0;
        if ((flags & FrameType.FLAG_END_HEADERS) != 0) {
            onBlock(payload);
        } else {
            block = worker.allocator().buffer(payload.readableBytes());
            block.writeBytes(payload);
        }
    }

    private static void requireAtLeast(ByteBuf payload, int bytes) throws Http2Error {
        if (payload.readableBytes() < bytes) {
            throw new Http2Error(ErrorCode.FRAME_SIZE_ERROR, "frame too short for its flags");
        }
    }

    private void onContinuation(int flags, int streamId, ByteBuf payload) throws Http2Error {
        if (block == null || streamId != blockStream) {
            throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "CONTINUATION out of place");
        }
        int most = COMPRESSED_FACTOR * limits.headerListBytes();
        if (++continuations > MOST_CONTINUATIONS || block.readableBytes() + payload.readableBytes() > most) {
            throw new Http2Error(Flood.FIELDS);
        }
        block.writeBytes(payload);
        if ((flags & FrameType.FLAG_END_HEADERS) != 0) {
            ByteBuf whole = block;
            block = null;
            try {
                onBlock(whole);
            } finally {
                whole.release();
            }
        }
    }

    private void dropBlock() {
        if (block != null) {
            block.release();
            block = null;
        }
    }

    private void onBlock(ByteBuf compressed) throws Http2Error {
        Http2Stream stream = streams.get(blockStream);
        if (stream != null) {
            onBlockOfOpen(stream, compressed);
        } else if (idle(blockStream)) {
            onOpening(compressed);
        } else {
            onLateBlock(compressed);
        }
        awaitedSinceNanos = 0;
    }

    private void onBlockOfOpen(Http2Stream stream, ByteBuf compressed) throws Http2Error {
        if (stream.remoteEnded || blockDependsOnItself) {
            decoder.decode(compressed, NOBODY);
            breakStream(stream, stream.remoteEnded ? ErrorCode.STREAM_CLOSED : ErrorCode.PROTOCOL_ERROR);
        } else {
            tellFields(stream, compressed);
        }
    }

    private void tellFields(Http2Stream stream, ByteBuf compressed) throws Http2Error {
        decoder.decode(compressed, stream.fieldReceiver());
        guard.useful();
        boolean ends = blockEndsStream;
        int id = stream.id;
        stream.remoteEnded = ends;
        stream.onFields(ends);
        if (ends && stream.id == id && stream.open()) {
            closeIfComplete(stream);
        }
    }

    private void onOpening(ByteBuf compressed) throws Http2Error {
        if (!server || (blockStream & 1) == 0) {
            throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "stream opened with a number of the other side");
        }
        lastPeerStream = blockStream;
        if (blockStream > lastServedStream) {
            decoder.decode(compressed, NOBODY);
            closed.add(blockStream, ClosedStreams.End.RESET_BY_US);
            count(Flood.IDLE_FRAMES);
            return;
        }
        ErrorCode refusal = blockDependsOnItself ? ErrorCode.PROTOCOL_ERROR : ErrorCode.REFUSED_STREAM;
        boolean refused = blockDependsOnItself || streams.size() >= limits.maxStreams();
        Http2Stream stream = refused ? null : owner.newStreamOrNull(blockStream);
        if (stream == null) {
            decoder.decode(compressed, NOBODY);
            closed.add(blockStream, ClosedStreams.End.RESET_BY_US);
            refuseStream(blockStream, refusal);
            return;
        }
        stream.begin(this, blockStream, peerWindowBytes, streamWindowBytes(), limits.windowBytes());
        streams.put(blockStream, stream);
        tellFields(stream, compressed);
    }

    /** What the peer may send on a new stream: it may not know our setting yet. */
    private int streamWindowBytes() {
        return settingsAcknowledged
                ? limits.windowBytes()
                : Math.max(limits.windowBytes(), FrameType.DEFAULT_WINDOW_BYTES);
    }

    private void onLateBlock(ByteBuf compressed) throws Http2Error {
        if (server && closed.endOrNull(blockStream) == null) {
            throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "stream opened with a number that is past");
        }
        decoder.decode(compressed, NOBODY);
        onLateFrame(blockStream, blockEndsStream);
    }

    // ---- the other frames of a stream

    private void onPriority(int streamId, ByteBuf payload) throws Http2Error {
        requireStream(streamId);
        count(Flood.PRIORITIES);
        boolean sound = payload.readableBytes() == 5;
        if (sound && (payload.getInt(payload.readerIndex()) & Integer.MAX_VALUE) != streamId) {
            return;
        }
        ErrorCode code = sound ? ErrorCode.PROTOCOL_ERROR : ErrorCode.FRAME_SIZE_ERROR;
        Http2Stream stream = streams.get(streamId);
        if (stream != null) {
            breakStream(stream, code);
        } else if (idle(streamId)) {
            throw new Http2Error(code, "malformed PRIORITY on an idle stream");
        } else {
            refuseStream(streamId, code);
        }
    }

    private void onRstStream(int streamId, ByteBuf payload) throws Http2Error {
        requireStream(streamId);
        requireLength(payload, 4);
        ErrorCode code = ErrorCode.of(payload.readUnsignedInt());
        Http2Stream stream = streams.get(streamId);
        if (stream == null) {
            if (idle(streamId)) {
                throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "RST_STREAM on an idle stream");
            }
            heldResets.onReset(streamId);
            count(Flood.IDLE_FRAMES);
            return;
        }
        remove(stream, ClosedStreams.End.RESET_BY_PEER);
        stream.onReset(code, true);
        owner.onStreamEnded(stream);
        if (server) {
            count(Flood.RESETS);
        }
    }

    private void onWindowUpdate(int streamId, ByteBuf payload) throws Http2Error {
        requireLength(payload, 4);
        count(Flood.WINDOW_UPDATES);
        int increment = payload.readInt() & Integer.MAX_VALUE;
        if (streamId == 0) {
            openConnection(increment);
            return;
        }
        Http2Stream stream = streams.get(streamId);
        if (stream == null) {
            if (idle(streamId)) {
                throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "WINDOW_UPDATE on an idle stream");
            }
        } else if (increment == 0) {
            breakStream(stream, ErrorCode.PROTOCOL_ERROR);
        } else if (!stream.sendWindow.tryMove(increment)) {
            breakStream(stream, ErrorCode.FLOW_CONTROL_ERROR);
        } else {
            output.enqueue(stream);
        }
    }

    private void openConnection(int increment) throws Http2Error {
        if (increment == 0) {
            throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "WINDOW_UPDATE of nothing");
        }
        if (!output.window().tryMove(increment)) {
            throw new Http2Error(ErrorCode.FLOW_CONTROL_ERROR, "window beyond 2^31-1");
        }
    }

    // ---- frames of the connection

    private void onSettings(int flags, int streamId, ByteBuf payload) throws Http2Error {
        requireConnection(streamId);
        if ((flags & FrameType.FLAG_ACK) != 0) {
            requireLength(payload, 0);
            count(Flood.IDLE_FRAMES);
            settingsAcknowledged = true;
            return;
        }
        if (payload.readableBytes() % Frames.SETTING_BYTES != 0) {
            throw new Http2Error(ErrorCode.FRAME_SIZE_ERROR, "SETTINGS of a wrong size");
        }
        count(Flood.SETTINGS);
        while (payload.isReadable()) {
            applySetting(payload.readUnsignedShort(), payload.readUnsignedInt());
        }
        settingsSeen = true;
        Frames.settingsAck(output.room(FrameType.HEADER_BYTES));
        owner.onSettings();
    }

    private void applySetting(int id, long value) throws Http2Error {
        switch (id) {
            case FrameType.SETTING_HEADER_TABLE_SIZE -> {
                if (value < FrameType.DEFAULT_TABLE_BYTES) {
                    output.onSmallerTable();
                }
            }
            case FrameType.SETTING_ENABLE_PUSH -> {
                if (value > 1 || !server && value == 1) {
                    throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "ENABLE_PUSH neither 0 nor 1");
                }
            }
            case FrameType.SETTING_MAX_CONCURRENT_STREAMS -> peerMaxStreams = value;
            case FrameType.SETTING_MAX_HEADER_LIST_SIZE -> peerHeaderListBytes = value;
            case FrameType.SETTING_INITIAL_WINDOW_SIZE -> applyWindow(value);
            case FrameType.SETTING_MAX_FRAME_SIZE -> {
                if (value < FrameType.MAX_FRAME_BYTES || value > 0xff_ffff) {
                    throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "MAX_FRAME_SIZE out of range");
                }
            }
            case FrameType.SETTING_ENABLE_CONNECT_PROTOCOL -> {
                if (value > 1 || peerTunnels && value == 0) {
                    throw new Http2Error(
                            ErrorCode.PROTOCOL_ERROR, "ENABLE_CONNECT_PROTOCOL out of range, or taken back");
                }
                peerTunnels = value == 1;
            }
            default -> {}
        }
    }

    private void applyWindow(long value) throws Http2Error {
        if (value > Integer.MAX_VALUE) {
            throw new Http2Error(ErrorCode.FLOW_CONTROL_ERROR, "window beyond 2^31-1");
        }
        int delta = (int) value - peerWindowBytes;
        peerWindowBytes = (int) value;
        for (Http2Stream stream : streams.values()) {
            if (!stream.sendWindow.tryMove(delta)) {
                throw new Http2Error(ErrorCode.FLOW_CONTROL_ERROR, "window beyond 2^31-1");
            }
            output.enqueue(stream);
        }
    }

    private void onPing(int flags, int streamId, ByteBuf payload) throws Http2Error {
        requireConnection(streamId);
        requireLength(payload, 8);
        if ((flags & FrameType.FLAG_ACK) != 0) {
            count(Flood.IDLE_FRAMES);
            owner.onPong();
            return;
        }
        count(Flood.PINGS);
        Frames.ping(output.room(Frames.PING_BYTES), true, payload.readLong());
    }

    private void onGoAway(int streamId, ByteBuf payload) throws Http2Error {
        requireConnection(streamId);
        requireAtLeast(payload, 8);
        count(Flood.IDLE_FRAMES);
        int last = payload.readInt() & Integer.MAX_VALUE;
        ErrorCode code = ErrorCode.of(payload.readUnsignedInt());
        peerGoesAway = true;
        owner.onGoAway(code);
        if (!server) {
            refuseAbove(last);
        }
    }

    private void refuseAbove(int last) {
        for (Http2Stream stream : streams.values().toArray(new Http2Stream[0])) {
            if (stream.id > last && stream.open()) {
                remove(stream, ClosedStreams.End.RESET_BY_PEER);
                stream.onReset(ErrorCode.REFUSED_STREAM, true);
                owner.onStreamEnded(stream);
            }
        }
    }

    // ---- the ends of streams --------------------------------------------------------------------------------------

    /** This side of a stream has said all, and it is written. */
    void onLocalEnd(Http2Stream stream) {
        closeIfComplete(stream);
        if (stream.open()) {
            stream.onEndSent();
        }
    }

    private void closeIfComplete(Http2Stream stream) {
        if (stream.localEnded && stream.remoteEnded && stream.open()) {
            remove(stream, ClosedStreams.End.COMPLETE);
            guard.served();
            owner.onStreamEnded(stream);
        }
    }

    private void remove(Http2Stream stream, ClosedStreams.End how) {
        streams.remove(stream.id);
        closed.add(stream.id, how);
        output.forget(stream);
        stream.connection = null;
    }

    /** The peer has broken a rule on a stream: ends that, and tells it. */
    private void breakStream(Http2Stream stream, ErrorCode code) throws Http2Error {
        remove(stream, ClosedStreams.End.RESET_BY_US);
        int id = stream.id;
        stream.onReset(code, false);
        writeReset(id, code, worker.coarseNanos());
        owner.onStreamEnded(stream);
        count(Flood.RESETS);
    }

    /** Ends a stream because its user wants so. */
    void resetStream(Http2Stream stream, ErrorCode code, boolean provoked) {
        remove(stream, ClosedStreams.End.RESET_BY_US);
        long nowNanos = worker.coarseNanos();
        if (server || !sentResets.full(nowNanos)) {
            writeReset(stream.id, code, nowNanos);
        } else {
            holdReset(stream);
        }
        owner.onStreamEnded(stream);
        if (provoked && server && !guard.tryCount(Flood.RESETS, nowNanos)) {
            fail(ErrorCode.ENHANCE_YOUR_CALM, Flood.RESETS, Flood.RESETS.what());
        }
    }

    /** Refuses a frame on a stream that is not open, or not any more. */
    private void refuseStream(int streamId, ErrorCode code) throws Http2Error {
        writeReset(streamId, code, worker.coarseNanos());
        count(Flood.RESETS);
    }

    private void writeReset(int streamId, ErrorCode code, long nowNanos) {
        if (!over) {
            sentResets.count(nowNanos);
            Frames.rstStream(output.room(Frames.RST_STREAM_BYTES), streamId, code);
        }
    }

    private void holdReset(Http2Stream stream) {
        if (heldResets.count() == 0) {
            worker.setDeadline(heldResetsDue, HeldResets.HELD_NANOS);
        }
        heldResets.add(stream.id, stream.localEnded);
    }

    /** Sends as many of the resets that were held back as the peer bears at {@code nowNanos}. */
    void sendHeldResets(long nowNanos) {
        while (heldResets.count() > 0 && !sentResets.full(nowNanos)) {
            writeReset(heldResets.take(), ErrorCode.CANCEL, nowNanos);
        }
        if (heldResets.count() > 0) {
            worker.setDeadline(heldResetsDue, HeldResets.HELD_NANOS);
        }
    }

    /** When the peer bears more resets. */
    private final class HeldResetsDue extends Deadline {
        @Override
        protected void onDeadline() {
            sendHeldResets(worker.coarseNanos());
        }
    }
}
