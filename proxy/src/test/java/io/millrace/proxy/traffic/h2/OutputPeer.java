package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.MemorySocket;
import io.millrace.proxy.testing.Http2Client;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A serving connection without a network whose streams send what they are told to, and the frames that come of it.
 *
 * <p>Threading: the worker's.
 */
final class OutputPeer implements AutoCloseable {
    private static final int INITIAL_WINDOW = 4;
    private static final Http2Limits LIMITS = new Http2Limits(100, 65_535, 1 << 20, 64 << 10, true, false);
    private static final byte[] TRAILERS = "a: b\r\n".getBytes(StandardCharsets.US_ASCII);

    private final MemorySocket socket = new MemorySocket();
    private final Map<Integer, Sender> streams = new HashMap<>();
    private final List<String> told = new ArrayList<>();
    private final Http2Connection connection;

    /** @param window of each stream, as the client's settings have it */
    OutputPeer(Worker worker, int window) {
        connection = new Http2Connection(worker, socket, new Owner(), LIMITS, true);
        connection.begin();
        receive(FrameReader.PREFACE);
        byte[] setting = ByteBuffer.allocate(6)
                .putShort((short) INITIAL_WINDOW)
                .putInt(window)
                .array();
        receive(Http2Client.bytes(FrameType.SETTINGS, 0, 0, setting));
        connection.flush();
        socket.takeSent();
    }

    private void receive(byte[] bytes) {
        connection.onData(Unpooled.wrappedBuffer(bytes));
    }

    void open(int id) {
        receive(Http2Client.bytes(
                FrameType.HEADERS,
                FrameType.FLAG_END_HEADERS,
                id,
                Http2Client.block(Http2Client.request("POST", "/"))));
    }

    void send(int id, int bytes) {
        ByteBuf data = Unpooled.wrappedBuffer(new byte[bytes]);
        streams.get(id).sendData(data, bytes);
    }

    void end(int id) {
        streams.get(id).sendEnd(null, 0);
    }

    void endWithTrailers(int id) {
        streams.get(id).sendEnd(TRAILERS, TRAILERS.length);
    }

    boolean writable(int id) {
        return streams.get(id).writable();
    }

    int unsentBytes(int id) {
        return streams.get(id).unsentBytes();
    }

    /** The client takes the stream back. */
    void reset(int id) {
        receive(Http2Client.bytes(FrameType.RST_STREAM, 0, id, new byte[4]));
    }

    /** The client opens the window of a stream, or with 0 that of the connection. */
    void window(int id, int bytes) {
        receive(opening(id, bytes));
    }

    /** The same for each frame of the client's that comes within one read. */
    void windows(int id, int... bytes) {
        ByteBuffer all = ByteBuffer.allocate(bytes.length * Frames.WINDOW_UPDATE_BYTES);
        for (int each : bytes) {
            all.put(opening(id, each));
        }
        receive(all.array());
    }

    private static byte[] opening(int id, int bytes) {
        byte[] increment = ByteBuffer.allocate(4).putInt(bytes).array();
        return Http2Client.bytes(FrameType.WINDOW_UPDATE, 0, id, increment);
    }

    List<String> takeTold() {
        List<String> taken = List.copyOf(told);
        told.clear();
        return taken;
    }

    /** What has gone out since: {@code stream:bytes}, {@code stream:fields}, with {@code .end} where it ends the stream. */
    List<String> takeFrames() {
        connection.flush();
        List<String> frames = new ArrayList<>();
        ByteBuffer sent = ByteBuffer.wrap(socket.takeSent());
        while (sent.hasRemaining()) {
            int length = (sent.get() & 0xff) << 16 | sent.getShort() & 0xffff;
            int type = sent.get();
            boolean ends = (sent.get() & FrameType.FLAG_END_STREAM) != 0;
            frames.add(sent.getInt() + ":" + (type == FrameType.DATA ? length : name(type)) + (ends ? ".end" : ""));
            sent.position(sent.position() + length);
        }
        return frames;
    }

    private static String name(int type) {
        return type == FrameType.HEADERS ? "fields" : "frame " + type;
    }

    @Override
    public void close() {
        connection.end();
        connection.onClosed();
    }

    private final class Owner implements Http2Owner {
        @Override
        public Http2Stream newStreamOrNull(int id) {
            Sender stream = new Sender(id);
            streams.put(id, stream);
            return stream;
        }

        @Override
        public void onStreamEnded(Http2Stream ended) {}

        @Override
        public void onSettings() {}

        @Override
        public void onGoAway(ErrorCode code) {}

        @Override
        public void onTurnEnd() {}

        @Override
        public void onPong() {}

        @Override
        public void onBroken(ErrorCode code, Flood floodOrNull, String what) {
            told.add("broken: " + what);
        }

        @Override
        public void onLost(Throwable causeOrNull) {}

        @Override
        public void onClosed() {}
    }

    /** A stream that sends when it is told to. */
    private final class Sender extends Http2Stream {
        private final int number;

        Sender(int number) {
            this.number = number;
        }

        @Override
        protected FieldReceiver fieldReceiver() {
            return line -> {};
        }

        @Override
        protected void onFields(boolean endStream) {}

        @Override
        protected void onData(ByteBuf in, int bytes) {}

        @Override
        protected void onEnd() {}

        @Override
        protected void onReset(ErrorCode code, boolean byPeer) {}

        @Override
        protected void onLost() {}

        @Override
        protected void onWritable() {
            told.add(number + " writable");
        }

        @Override
        protected void onEndSent() {}
    }
}
