package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.MemorySocket;
import io.millrace.proxy.testing.Http2Client;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A serving connection without a network, one stream of which has been brought into a state, and what becomes of the next frame.
 *
 * <p>Threading: the worker's.
 */
final class StreamPeer implements AutoCloseable {

    /** Where a stream stands as the server sees it, or whose number it has. */
    enum State {
        IDLE("idle"),
        OPEN("open"),
        CLIENT_ENDED("clientEnded"),
        SERVER_ENDED("serverEnded"),
        COMPLETE("complete"),
        RESET_BY_CLIENT("resetByClient"),
        RESET_BY_SERVER("resetByServer"),
        /** Lower than one that was opened, and never opened itself. */
        PASSED_OVER("passedOver"),
        /** Even: for streams that a server opens, which this one never does. */
        OF_SERVER("ofServer"),
        /** No stream. */
        CONNECTION("connection");

        private final String name;

        State(String name) {
            this.name = name;
        }

        @Override
        public String toString() {
            return name;
        }
    }

    private static final int STREAM = 5;
    private static final Http2Limits LIMITS = new Http2Limits(10, 65_535, 1 << 20, 64 << 10, true, false);

    private final MemorySocket socket = new MemorySocket();
    private final List<String> told = new ArrayList<>();
    private final Http2Connection connection;
    private final State state;
    private Recorder stream;

    StreamPeer(Worker worker, State state) {
        this.state = state;
        connection = new Http2Connection(worker, socket, new Owner(), LIMITS, true);
        connection.begin();
        receive(FrameReader.PREFACE);
        receive(Http2Client.bytes(FrameType.SETTINGS, 0, 0));
        bringAbout();
        connection.flush();
        socket.takeSent();
        told.clear();
    }

    int streamId() {
        return switch (state) {
            case OF_SERVER -> 2;
            case CONNECTION -> 0;
            default -> STREAM;
        };
    }

    private void bringAbout() {
        switch (state) {
            case IDLE, OF_SERVER, CONNECTION -> {}
            case OPEN -> open(STREAM, 0);
            case CLIENT_ENDED -> open(STREAM, FrameType.FLAG_END_STREAM);
            case SERVER_ENDED -> {
                open(STREAM, 0);
                answer();
            }
            case COMPLETE -> {
                open(STREAM, FrameType.FLAG_END_STREAM);
                answer();
            }
            case RESET_BY_CLIENT -> {
                open(STREAM, 0);
                receive(Http2Client.bytes(FrameType.RST_STREAM, 0, STREAM, new byte[4]));
            }
            case RESET_BY_SERVER -> {
                open(STREAM, 0);
                stream.reset(ErrorCode.CANCEL);
            }
            case PASSED_OVER -> open(STREAM + 2, 0);
        }
    }

    private void open(int id, int flags) {
        receive(Http2Client.bytes(
                FrameType.HEADERS, FrameType.FLAG_END_HEADERS | flags, id, Http2Client.block("x", "y")));
    }

    private void answer() {
        FieldEncoder.status(stream.beginFields(100), 200);
        stream.endFields(true);
    }

    private void receive(byte[] bytes) {
        connection.onData(Unpooled.wrappedBuffer(bytes));
    }

    /** What becomes of a frame: what the stream is told, and what goes back. */
    String answerTo(byte[] frame) {
        receive(frame);
        connection.flush();
        List<String> all = new ArrayList<>(told);
        ByteBuffer sent = ByteBuffer.wrap(socket.takeSent());
        while (sent.hasRemaining()) {
            all.add(frameIn(sent));
        }
        return all.isEmpty() ? "-" : String.join(" ", all);
    }

    private static String frameIn(ByteBuffer sent) {
        int length = (sent.get() & 0xff) << 16 | sent.getShort() & 0xffff;
        int type = sent.get();
        boolean ack = (sent.get() & FrameType.FLAG_ACK) != 0;
        int id = sent.getInt();
        byte[] payload = new byte[length];
        sent.get(payload);
        return switch (type) {
            case FrameType.RST_STREAM ->
                "s:" + ErrorCode.of(ByteBuffer.wrap(payload).getInt());
            case FrameType.GOAWAY ->
                "c:" + ErrorCode.of(ByteBuffer.wrap(payload).getInt(4));
            case FrameType.SETTINGS, FrameType.PING -> ack ? "ack" : "frame " + type;
            default -> "frame " + type + " on " + id;
        };
    }

    @Override
    public void close() {
        connection.end();
        connection.onClosed();
    }

    private final class Owner implements Http2Owner {
        @Override
        public Http2Stream newStreamOrNull(int id) {
            stream = new Recorder();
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
        public void onBroken(ErrorCode code, Flood floodOrNull, String what) {}

        @Override
        public void onLost(Throwable causeOrNull) {}

        @Override
        public void onClosed() {}
    }

    /** A stream that tells what it is told, but for what follows from an error that is seen anyway. */
    private final class Recorder extends Http2Stream {
        @Override
        protected FieldReceiver fieldReceiver() {
            return line -> {};
        }

        @Override
        protected void onFields(boolean endStream) {
            told.add(endStream ? "fields.end" : "fields");
        }

        @Override
        protected void onData(ByteBuf in, int bytes) {
            told.add("data");
        }

        @Override
        protected void onEnd() {
            told.set(told.size() - 1, told.get(told.size() - 1) + ".end");
        }

        @Override
        protected void onReset(ErrorCode code, boolean byPeer) {
            if (byPeer) {
                told.add("told");
            }
        }

        @Override
        protected void onLost() {}

        @Override
        protected void onWritable() {}

        @Override
        protected void onEndSent() {}
    }
}
