package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpSocket;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Arrays;

/**
 * What goes out on one connection: frames gathered within a turn of the worker, and the data of streams as far as the windows and the
 * socket take it.
 *
 * <p>Threading: the connection's worker. Ownership: of what is gathered and of what streams could not send yet.
 *
 * <p>Limits: data waits only where a stream sent although it was not writable, which is one read of its source; those who wait send a frame
 * each in turn.
 */
final class Http2Output {

    /*
     * A stream stands in `queue` when it wants something that the connection has not: bytes of the connection's window, or room in
     * the socket. One that lacks its own window stands nowhere; its WINDOW_UPDATE puts it here. Data passes at once only while nobody
     * stands here, so nobody is overtaken.
     *
     * What windows open for leaves once all that was read with them is known: a peer that opens them by each frame that it gets would
     * have its data in ever smaller ones.
     *
     * The last frame gathered remembers where its flags are: an END_STREAM that follows at once is put there, and costs no frame.
     */

    /** What is copied into the gathered buffer at most: more costs less as a second piece of the same write. */
    private static final int COPY_LIMIT_BYTES = 4096;

    /**
     * The least that is of use where a client's windows leave the rest waiting, 16 bytes: below it the client makes more work by opening them
     * than it takes data. Not more, since some honest clients open theirs by each frame that they got, which may be one small message. Some
     * servers open theirs by whatever was read, and are the operator's own.
     */
    private static final int LEAST_CUT_BYTES = 16;

    private final Worker worker;
    private final TcpSocket socket;
    private final FloodGuard guard;
    private final int leastCutBytes;
    private final ArrayDeque<Http2Stream> queue = new ArrayDeque<>(4);
    private final Window window = new Window();
    private final Runnable flushTask = this::flushNow;

    private ByteBuf gathered;
    private boolean unflushed;
    private boolean flushScheduled;
    /** Who is told of room just now; it does not queue behind the others for what it then sends. */
    private Http2Stream turn;

    private boolean sending;
    private boolean over;

    private Http2Stream lastFrameOf;
    private int lastFlagsAt;

    private ByteBuf fields;
    private int fieldsAt;
    private boolean noTableDue;
    private boolean noTableSaid;

    /** @param server whether the peer is the client */
    Http2Output(Worker worker, TcpSocket socket, FloodGuard guard, boolean server) {
        this.worker = worker;
        this.socket = socket;
        this.guard = guard;
        this.leastCutBytes = server ? LEAST_CUT_BYTES : 1;
        window.reset(FrameType.DEFAULT_WINDOW_BYTES);
    }

    Window window() {
        return window;
    }

    // ---- the gathered buffer --------------------------------------------------------------------------------------

    /** A buffer with room for {@code bytes} more, which leaves with the next flush. */
    ByteBuf room(int bytes) {
        if (gathered != null && gathered.writableBytes() < bytes) {
            writeGathered();
        }
        if (gathered == null) {
            gathered = worker.spareBuffers().take(bytes);
        }
        flushLater();
        return gathered;
    }

    private void writeGathered() {
        if (gathered != null) {
            ByteBuf full = gathered;
            gathered = null;
            lastFrameOf = null;
            unflushed = true;
            socket.write(full, full.readableBytes());
            worker.spareBuffers().giveBack(full);
        }
    }

    void flushLater() {
        if (!flushScheduled) {
            flushScheduled = true;
            worker.execute(flushTask);
        }
    }

    /** Flushes if the socket has a part already, which TLS would otherwise send in a write of its own. */
    void flushIfBegun() {
        if (unflushed) {
            flushNow();
        }
    }

    /** Lets all that is gathered leave. */
    void flushNow() {
        flushScheduled = false;
        if (gathered != null) {
            ByteBuf last = gathered;
            gathered = null;
            lastFrameOf = null;
            unflushed = false;
            socket.writeAndFlush(last);
            worker.spareBuffers().giveBack(last);
        } else if (unflushed) {
            unflushed = false;
            socket.flush();
        }
    }

    /** Nothing is sent any more, and what waits is dropped. What is gathered still leaves with {@link #flushNow}. */
    void end() {
        over = true;
        queue.clear();
    }

    /** Frees what has not left. */
    void dispose() {
        end();
        if (gathered != null) {
            ByteBuf rest = gathered;
            gathered = null;
            lastFrameOf = null;
            worker.spareBuffers().giveBack(rest);
        }
    }

    // ---- fields ---------------------------------------------------------------------------------------------------

    /** The peer keeps a smaller table than each side begins with, and waits for the next block to say so. */
    void onSmallerTable() {
        noTableDue = !noTableSaid;
    }

    ByteBuf beginFields(int boundBytes) {
        assert fields == null;
        int bytes = FieldEncoder.NO_TABLE_BYTES + boundBytes;
        if (bytes > FrameType.MAX_FRAME_BYTES) {
            fields = worker.allocator().buffer(bytes);
        } else {
            fields = room(FrameType.HEADER_BYTES + bytes);
            fieldsAt = fields.writerIndex();
            fields.writeZero(FrameType.HEADER_BYTES);
        }
        if (noTableDue) {
            noTableDue = false;
            noTableSaid = true;
            FieldEncoder.noTable(fields);
        }
        return fields;
    }

    void endFields(Http2Stream stream, boolean endStream) {
        ByteBuf written = fields;
        fields = null;
        guard.useful();
        if (written == gathered) {
            int length = written.writerIndex() - fieldsAt - FrameType.HEADER_BYTES;
            int flags = FrameType.FLAG_END_HEADERS | (endStream ? FrameType.FLAG_END_STREAM : 0);
            written.setInt(fieldsAt, length << Byte.SIZE | FrameType.HEADERS);
            written.setByte(fieldsAt + 4, flags);
            written.setInt(fieldsAt + 5, stream.id);
            noteFrame(stream, fieldsAt + 4);
        } else {
            writeLongFields(stream, written, endStream);
            written.release();
        }
        if (endStream) {
            ended(stream);
        }
    }

    private void writeLongFields(Http2Stream stream, ByteBuf block, boolean endStream) {
        int type = FrameType.HEADERS;
        int flags = endStream ? FrameType.FLAG_END_STREAM : 0;
        do {
            int length = Math.min(FrameType.MAX_FRAME_BYTES, block.readableBytes());
            boolean last = length == block.readableBytes();
            ByteBuf room = room(FrameType.HEADER_BYTES + length);
            Frames.header(room, length, type, flags | (last ? FrameType.FLAG_END_HEADERS : 0), stream.id);
            room.writeBytes(block, length);
            type = FrameType.CONTINUATION;
            flags = 0;
        } while (block.isReadable());
        lastFrameOf = null;
    }

    private void noteFrame(Http2Stream stream, int flagsAt) {
        lastFrameOf = stream;
        lastFlagsAt = flagsAt;
    }

    // ---- data -----------------------------------------------------------------------------------------------------

    boolean writable(Http2Stream stream) {
        boolean room = stream.unsent == null
                && mayGoFirst(stream)
                && stream.sendWindow.bytes() > 0
                && window.bytes() > 0
                && socket.writable();
        if (!room) {
            stream.awaitsRoom = true;
            enqueue(stream);
        }
        return room;
    }

    /** Whether nobody waits for the connection, or it is this one's turn among them. */
    private boolean mayGoFirst(Http2Stream stream) {
        return queue.isEmpty() || stream == turn;
    }

    void sendData(Http2Stream stream, ByteBuf source, int bytes) {
        if (over || stream.localEnded()) {
            source.skipBytes(bytes);
            return;
        }
        int left = bytes;
        if (stream.unsent == null && mayGoFirst(stream)) {
            left = writeFrames(stream, source, bytes);
        }
        if (left > 0) {
            keep(stream, source, left);
            enqueue(stream);
        }
    }

    /** Returns how many of the bytes have to wait. */
    private int writeFrames(Http2Stream stream, ByteBuf source, int bytes) {
        int left = bytes;
        for (int next = sendable(stream, left); next > 0; next = sendable(stream, left)) {
            writeData(stream, source, next, next == left);
            left -= next;
        }
        return left;
    }

    /** How much of {@code bytes} may go out in one frame now. */
    private int sendable(Http2Stream stream, int bytes) {
        int most = Math.min(
                Math.min(bytes, FrameType.MAX_FRAME_BYTES), Math.min(stream.sendWindow.bytes(), window.bytes()));
        return most > 0 && socket.writable() ? most : 0;
    }

    /** @param all whether nothing of the stream waits behind these {@code bytes} */
    private void writeData(Http2Stream stream, ByteBuf source, int bytes, boolean all) {
        stream.sendWindow.take(bytes);
        window.take(bytes);
        if (all || bytes >= leastCutBytes) {
            guard.useful();
        }
        boolean copied = bytes <= COPY_LIMIT_BYTES;
        ByteBuf room = room(copied ? FrameType.HEADER_BYTES + bytes : FrameType.HEADER_BYTES);
        int at = room.writerIndex();
        Frames.header(room, bytes, FrameType.DATA, 0, stream.id);
        if (copied) {
            room.writeBytes(source, bytes);
            noteFrame(stream, at + 4);
        } else {
            gathered = null;
            lastFrameOf = null;
            unflushed = true;
            socket.write(room, source, bytes);
            worker.spareBuffers().giveBack(room);
        }
    }

    private void keep(Http2Stream stream, ByteBuf source, int bytes) {
        if (stream.unsent == null) {
            stream.unsent = worker.allocator().directBuffer(bytes);
        } else {
            stream.unsent.discardReadBytes();
        }
        stream.unsent.writeBytes(source, bytes);
    }

    /** Puts a stream among those that wait for the connection, unless it has to wait for its own window first. */
    void enqueue(Http2Stream stream) {
        boolean wants = stream.unsent != null || stream.awaitsRoom;
        if (wants && !stream.inQueue && stream.sendWindow.bytes() > 0 && !over) {
            stream.inQueue = true;
            queue.addLast(stream);
        }
    }

    /** Sends what waits, a frame of each stream in turn, and tells those that wait for room. */
    void sendQueued() {
        if (sending) {
            return;
        }
        sending = true;
        try {
            while (window.bytes() > 0 && !queue.isEmpty() && socket.writable()) {
                sendTurn(queue.pollFirst());
            }
        } finally {
            sending = false;
        }
    }

    private void sendTurn(Http2Stream stream) {
        stream.inQueue = false;
        if (!stream.open()) {
            return;
        }
        if (stream.unsent != null) {
            int left = stream.unsent.readableBytes();
            int next = sendable(stream, left);
            if (next > 0) {
                writeData(stream, stream.unsent, next, next == left);
            }
            if (stream.unsent.isReadable()) {
                enqueue(stream);
                return;
            }
            stream.unsent.release();
            stream.unsent = null;
        }
        if (stream.endQueued) {
            sendQueuedEnd(stream);
        } else if (stream.awaitsRoom) {
            stream.awaitsRoom = false;
            turn = stream;
            try {
                stream.onWritable();
            } finally {
                turn = null;
            }
        }
    }

    // ---- the end of a stream --------------------------------------------------------------------------------------

    void sendEnd(Http2Stream stream, byte[] trailers, int trailersLength) {
        if (over || stream.localEnded()) {
            return;
        }
        if (stream.unsent != null) {
            stream.endQueued = true;
            stream.trailersQueued = trailers == null ? null : Arrays.copyOf(trailers, trailersLength);
        } else {
            writeEnd(stream, trailers, trailersLength);
        }
    }

    private void sendQueuedEnd(Http2Stream stream) {
        byte[] trailers = stream.trailersQueued;
        stream.trailersQueued = null;
        stream.endQueued = false;
        writeEnd(stream, trailers, trailers == null ? 0 : trailers.length);
    }

    private void writeEnd(Http2Stream stream, byte[] trailers, int trailersLength) {
        if (trailers != null) {
            TrailerText.encode(beginFields(TrailerText.bound(trailersLength)), trailers, trailersLength);
            endFields(stream, true);
            return;
        }
        if (lastFrameOf == stream) {
            gathered.setByte(lastFlagsAt, gathered.getByte(lastFlagsAt) | FrameType.FLAG_END_STREAM);
            lastFrameOf = null;
        } else {
            Frames.header(room(FrameType.HEADER_BYTES), 0, FrameType.DATA, FrameType.FLAG_END_STREAM, stream.id);
        }
        ended(stream);
    }

    private void ended(Http2Stream stream) {
        stream.localEnded = true;
        stream.connection.onLocalEnd(stream);
    }

    /** The stream is over: what it had to send is dropped. */
    void forget(Http2Stream stream) {
        if (stream.unsent != null) {
            stream.unsent.release();
            stream.unsent = null;
        }
        stream.endQueued = false;
        stream.trailersQueued = null;
        stream.awaitsRoom = false;
        if (stream.inQueue) {
            stream.inQueue = false;
            queue.remove(stream);
        }
        if (lastFrameOf == stream) {
            lastFrameOf = null;
        }
    }
}
