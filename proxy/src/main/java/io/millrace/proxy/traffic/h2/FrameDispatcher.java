package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import io.netty.util.collection.IntObjectHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Checks the frames that one {@link Http2Connection} receives against the protocol and the {@link Flood} limits, and
 * passes them to its streams and its owner. A connection error is thrown as {@link Http2Error}.
 *
 * <p>Any call to a stream or to the owner may end the stream or the connection.
 *
 * <p>Threading: the connection's worker.
 */
@NullMarked
final class FrameDispatcher implements FrameSink {

    /** The longest block before decompression, as a multiple of the list it may become. */
    private static final int COMPRESSED_FACTOR = 2;

    /** How much longer than announced a list may be after decompression and still be answered. */
    private static final int LIST_FACTOR = 4;

    private static final int MOST_CONTINUATIONS = 32;
    private static final FieldReceiver NOBODY = line -> {};

    private final Http2Connection connection;
    private final Worker worker;
    private final Http2Owner owner;
    private final Http2Limits limits;
    private final boolean server;
    private final FloodGuard guard;
    private final Http2Output output;
    private final IntObjectHashMap<Http2Stream> streams;
    private final ClosedStreams closed;
    private final FieldDecoder decoder;
    private final ReceiveWindow receiveWindow = new ReceiveWindow();

    private @Nullable Http2Stream dataStream;
    private int dataStreamId;
    private boolean dataEnds;

    private @Nullable ByteBuf block;
    private int blockStream;
    private boolean blockEndsStream;
    private boolean blockDependsOnItself;
    private int continuations;

    FrameDispatcher(Http2Connection connection, Worker worker, Http2Owner owner, Http2Limits limits, FloodGuard guard) {
        this.connection = connection;
        this.worker = worker;
        this.owner = owner;
        this.limits = limits;
        this.guard = guard;
        this.server = connection.server;
        this.output = connection.output;
        this.streams = connection.streams;
        this.closed = connection.closed;
        this.decoder = new FieldDecoder(LIST_FACTOR * limits.headerListBytes());
        receiveWindow.reset(limits.connectionWindowBytes());
    }

    /** Whether a header block waits for a CONTINUATION. */
    boolean withinBlock() {
        return block != null;
    }

    void measure(Footprint footprint) {
        footprint.add(decoder.heldBytes());
        footprint.addQueued(block);
    }

    @Override
    public boolean wantsFrames() {
        return !connection.over();
    }

    @Override
    public void onFrame(int type, int flags, int streamId, ByteBuf payload) throws Http2Error {
        if (block != null && type != FrameType.CONTINUATION) {
            throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "another frame within a block of fields");
        }
        if (!connection.settings().settingsSeen()
                && (type != FrameType.SETTINGS || (flags & FrameType.FLAG_ACK) != 0)) {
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
        if (block != null || !connection.settings().settingsSeen()) {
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
            connection.openWindow(dataStream, payloadBytes - dataBytes);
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
            connection.closeIfComplete(stream);
        }
    }

    /** A frame that only an open stream may get has come on one that is not open. */
    private void onLateFrame(int streamId, boolean endStream) throws Http2Error {
        if (connection.idle(streamId)) {
            throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "frame on an idle stream");
        }
        if (!server) {
            if (endStream) {
                connection.resets.held.onAnswerEnd(streamId);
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

    // ---- header blocks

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

    void dropBlock() {
        if (block != null) {
            block.release();
            block = null;
        }
    }

    private void onBlock(ByteBuf compressed) throws Http2Error {
        Http2Stream stream = streams.get(blockStream);
        if (stream != null) {
            onBlockOfOpen(stream, compressed);
        } else if (connection.idle(blockStream)) {
            onOpening(compressed);
        } else {
            onLateBlock(compressed);
        }
        connection.awaitedSinceNanos = 0;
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
            connection.closeIfComplete(stream);
        }
    }

    private void onOpening(ByteBuf compressed) throws Http2Error {
        if (!server || (blockStream & 1) == 0) {
            throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "stream opened with a number of the other side");
        }
        connection.lastPeerStream = blockStream;
        if (blockStream > connection.lastServedStream) {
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
        connection.add(stream, blockStream);
        tellFields(stream, compressed);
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
        } else if (connection.idle(streamId)) {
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
            if (connection.idle(streamId)) {
                throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "RST_STREAM on an idle stream");
            }
            connection.resets.held.onReset(streamId);
            count(Flood.IDLE_FRAMES);
            return;
        }
        connection.remove(stream, ClosedStreams.End.RESET_BY_PEER);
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
            if (connection.idle(streamId)) {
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
            connection.onSettingsAcknowledged();
            return;
        }
        if (payload.readableBytes() % Frames.SETTING_BYTES != 0) {
            throw new Http2Error(ErrorCode.FRAME_SIZE_ERROR, "SETTINGS of a wrong size");
        }
        count(Flood.SETTINGS);
        connection.settings().apply(payload);
        Frames.settingsAck(output.room(FrameType.HEADER_BYTES));
        owner.onSettings();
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
        connection.peerGoesAway = true;
        owner.onGoAway(code);
        if (!server) {
            refuseAbove(last);
        }
    }

    private void refuseAbove(int last) {
        for (Http2Stream stream : streams.values().toArray(new Http2Stream[0])) {
            if (stream.id > last && stream.open()) {
                connection.remove(stream, ClosedStreams.End.RESET_BY_PEER);
                stream.onReset(ErrorCode.REFUSED_STREAM, true);
                owner.onStreamEnded(stream);
            }
        }
    }

    /** The peer has broken a rule on a stream: ends that, and tells it. */
    private void breakStream(Http2Stream stream, ErrorCode code) throws Http2Error {
        connection.remove(stream, ClosedStreams.End.RESET_BY_US);
        int id = stream.id;
        stream.onReset(code, false);
        connection.resets.write(id, code, worker.coarseNanos());
        owner.onStreamEnded(stream);
        count(Flood.RESETS);
    }

    /** Refuses a frame on a stream that is not open, or not any more. */
    private void refuseStream(int streamId, ErrorCode code) throws Http2Error {
        connection.resets.write(streamId, code, worker.coarseNanos());
        count(Flood.RESETS);
    }
}
