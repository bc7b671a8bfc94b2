package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.MemorySocket;
import io.millrace.proxy.net.socket.Recorder;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Client;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** One end of a connection over a socket in memory. */
@ExtendWith(CleanState.class)
class Http2ConnectionTest {

    private final Workers workers = new Workers(1, Transport.NIO, 1, 4);
    private final Worker worker = workers.all().get(0);
    private final MemorySocket socket = new MemorySocket();
    private final Owner owner = new Owner();
    private Http2Connection connection;

    @AfterEach
    void close() {
        onLoop(() -> {
            connection.onClosed();
            worker.spareBuffers().free();
        });
        workers.close();
    }

    private void onLoop(Runnable task) {
        worker.submit(task).syncUninterruptibly();
    }

    private void begin(boolean server) {
        begin(server, 100);
    }

    private void begin(boolean server, int streams) {
        onLoop(() -> {
            Http2Limits limits = new Http2Limits(streams, 65_535, 65_535, 4096, true, false);
            connection = new Http2Connection(worker, socket, owner, limits, server);
            connection.begin();
            socket.begin(true);
            if (server) {
                arrive(FrameReader.PREFACE);
            }
            arrive(Http2Client.bytes(FrameType.SETTINGS, 0, 0));
        });
    }

    private void arrive(byte[] bytes) {
        ByteBuf in = worker.allocator().directBuffer(bytes.length).writeBytes(bytes);
        connection.onData(in);
        in.release();
        connection.onTurnEnd();
    }

    private void request(int stream) {
        request(stream, 0);
    }

    private void request(int stream, int flags) {
        byte[] block = Http2Client.block(Http2Client.request("POST", "/"));
        arrive(Http2Client.bytes(FrameType.HEADERS, FrameType.FLAG_END_HEADERS | flags, stream, block));
    }

    @Test
    void streamsThatAreResetSinceAllIsSaidDoNotCountAgainstTheClient() {
        begin(true);
        onLoop(() -> {
            for (int id = 1; id < 1000; id += 2) {
                request(id);
                owner.latest().reset(ErrorCode.NO_ERROR);
            }
        });
        assertThat(owner.broken).isNull();
        assertThat(owner.opened).hasSize(500);
    }

    @Test
    void streamsThatAreResetForWhatTheClientDidCountAgainstIt() {
        begin(true);
        onLoop(() -> {
            for (int id = 1; id < 1000 && owner.broken == null; id += 2) {
                request(id);
                owner.latest().reset(ErrorCode.CANCEL);
            }
        });
        assertThat(owner.broken).isEqualTo(ErrorCode.ENHANCE_YOUR_CALM);
        assertThat(owner.opened).hasSize(201);
    }

    /** As a client of gRPC does whose calls run out of time now and then. */
    @Test
    void aClientThatIsServedMayTakeBackAsManyRequestsMore() {
        begin(true);
        onLoop(() -> {
            for (int id = 1; id < 1001; id += 4) {
                request(id, FrameType.FLAG_END_STREAM);
                owner.latest().answer();
                request(id + 2);
                arrive(reset(id + 2));
            }
            assertThat(owner.broken).isNull();
            for (int id = 1001; id < 2001 && owner.broken == null; id += 2) {
                request(id);
                arrive(reset(id));
            }
        });
        assertThat(owner.broken).isEqualTo(ErrorCode.ENHANCE_YOUR_CALM);
        assertThat(owner.opened).hasSize(500 + 201);
    }

    @Test
    void aClientWithManyStreamsAtTheSameTimeMayLeaveThemAll() {
        begin(true, 1000);
        onLoop(() -> {
            for (int id = 1; id < 2000; id += 2) {
                request(id);
            }
            for (int id = 1; id < 2000; id += 2) {
                arrive(reset(id));
            }
        });
        assertThat(owner.opened).hasSize(1000);
        assertThat(owner.broken).isNull();
    }

    private List<SilentStream> ask(int count) {
        List<SilentStream> asked = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            SilentStream stream = new SilentStream();
            assertThat(connection.tryOpen(stream)).isTrue();
            FieldEncoder.scheme(stream.beginFields(100), false);
            stream.endFields(i % 2 == 0);
            asked.add(stream);
        }
        return asked;
    }

    private int takeResets() {
        connection.flush();
        ByteBuffer sent = ByteBuffer.wrap(socket.takeSent());
        int resets = 0;
        while (sent.hasRemaining()) {
            int length = (sent.get() & 0xff) << 16 | sent.getShort() & 0xffff;
            resets += sent.get() == FrameType.RST_STREAM ? 1 : 0;
            sent.position(sent.position() + 5 + length);
        }
        return resets;
    }

    @Test
    void aServerHearsOfMoreResetsThanItBearsLaterAndNotOfStreamsThatHaveEndedMeanwhile() {
        begin(false);
        onLoop(() -> {
            connection.flush();
            socket.takeSent();
            ask(160).forEach(stream -> stream.reset(ErrorCode.CANCEL));
            assertThat(takeResets()).isEqualTo(SentResets.MOST);
            assertThat(connection.streamCount()).isEqualTo(10);
            arrive(Http2Client.bytes(FrameType.DATA, FrameType.FLAG_END_STREAM, 301, new byte[5]));
            arrive(Http2Client.bytes(FrameType.DATA, FrameType.FLAG_END_STREAM, 303, new byte[5]));
            arrive(Http2Client.bytes(FrameType.DATA, 0, 305, new byte[5]));
            arrive(reset(307));
            assertThat(connection.streamCount()).isEqualTo(8);
            connection.resets.sendHeld(worker.coarseNanos());
            assertThat(takeResets()).isZero();
            connection.resets.sendHeld(worker.coarseNanos() + HeldResets.HELD_NANOS);
            assertThat(takeResets()).isEqualTo(8);
            assertThat(connection.streamCount()).isZero();
        });
    }

    private static byte[] reset(int stream) {
        return Http2Client.bytes(FrameType.RST_STREAM, 0, stream, new byte[] {0, 0, 0, 8});
    }

    @Test
    void tunnelsThatTheirBackendResetsDoNotCountAgainstTheClient() {
        begin(true);
        onLoop(() -> {
            for (int id = 1; id < 1000; id += 2) {
                request(id);
                TunnelSocket tunnel = new TunnelSocket(worker, socket, owner.latest());
                tunnel.handler(new Recorder());
                tunnel.reset();
            }
        });
        assertThat(owner.broken).isNull();
        assertThat(owner.opened).hasSize(500);
    }

    @Test
    void framesOnTheirWayToAStreamThatWasResetAreDroppedHoweverManyEndMeanwhile() {
        begin(true, 1000);
        onLoop(() -> {
            for (int id = 1; id < 1999; id += 2) {
                request(id);
            }
            List.copyOf(owner.opened).forEach(stream -> stream.reset(ErrorCode.INTERNAL_ERROR));
            arrive(Http2Client.bytes(FrameType.DATA, 0, 1, new byte[10]));
        });
        assertThat(owner.opened).hasSize(999);
        assertThat(owner.broken).isNull();
    }

    @Test
    void aClientThatDoesNotReadIsNotReadEither() {
        begin(true);
        onLoop(() -> {
            socket.fill(100_000);
            arrive(Http2Client.bytes(FrameType.PING, 0, 0, new byte[8]));
            assertThat(socket.reading()).isFalse();
            socket.fill(0);
            connection.onWritable();
            assertThat(socket.reading()).isTrue();
        });
    }

    @Test
    void aServerThatDoesNotReadIsReadSoThatBothCanNotWaitForEachOther() {
        begin(false);
        onLoop(() -> {
            socket.fill(100_000);
            arrive(Http2Client.bytes(FrameType.PING, 0, 0, new byte[8]));
            assertThat(socket.reading()).isTrue();
        });
    }

    /** Opens what it is asked for, and remembers it. */
    private static final class Owner implements Http2Owner {
        private final List<SilentStream> opened = new ArrayList<>();
        private ErrorCode broken;

        private SilentStream latest() {
            return opened.get(opened.size() - 1);
        }

        @Override
        public Http2Stream newStreamOrNull(int id) {
            opened.add(new SilentStream());
            return latest();
        }

        @Override
        public void onStreamEnded(Http2Stream stream) {}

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
            broken = code;
        }

        @Override
        public void onLost(Throwable causeOrNull) {}

        @Override
        public void onClosed() {}
    }

    /** Takes everything, and says nothing unless it is told to. */
    static final class SilentStream extends Http2Stream {
        private void answer() {
            FieldEncoder.status(beginFields(100), 200);
            endFields(true);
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
        protected void onWritable() {}

        @Override
        protected void onEndSent() {}
    }
}
