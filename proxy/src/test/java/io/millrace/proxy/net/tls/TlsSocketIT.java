package io.millrace.proxy.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.AcceptListener;
import io.millrace.proxy.net.socket.ListeningSocket;
import io.millrace.proxy.net.socket.Recorder;
import io.millrace.proxy.net.socket.SocketHandler;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Payload;
import io.millrace.proxy.testing.TestTransport;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** What a client may do to TLS over a real connection, in good and in bad faith. */
@Timeout(60)
@ExtendWith(CleanState.class)
class TlsSocketIT {

    private static final int BUFFER_BYTES = 64 * 1024;

    @AutoClose
    private static final TestTls NEWEST = new TestTls();

    @AutoClose
    private static final TestTls TLS12 = new TestTls("TLSv1.2");

    @AutoClose
    private final Background background = new Background();

    private final Workers workers = new Workers(1, TestTransport.inForce(), 1, 4);
    private final Worker worker = workers.all().get(0);
    private final Recorder events = new Recorder();
    private final List<HandshakeEnd> handshakes = new CopyOnWriteArrayList<>();
    private final AtomicInteger closed = new AtomicInteger();
    private ListeningSocket listening;
    private volatile boolean echoes;
    private volatile TestTls tls = NEWEST;

    @BeforeEach
    void listen() throws IOException {
        InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        listening = Sockets.bind(worker, any, 64, new Accepting());
        onLoop(() -> listening.accepting(true));
    }

    @AfterEach
    void close() {
        listening.close();
        workers.close();
    }

    private void onLoop(Runnable task) {
        worker.submit(task).syncUninterruptibly();
    }

    private Socket connect() throws IOException {
        Socket wire =
                new Socket(listening.address().getAddress(), listening.address().getPort());
        wire.setSoTimeout(10_000);
        return wire;
    }

    private HandshakeEnd handshake() {
        Await.until("accepted", () -> !handshakes.isEmpty());
        return handshakes.get(0);
    }

    @Test
    void bulkPassesBothWaysAtOnce() throws Exception {
        echoes = true;
        Payload payload = new Payload(5, 8_000_000);
        try (SSLSocket client = NEWEST.clientOver(connect())) {
            Future<Integer> sending = background.start(() -> {
                payload.writeTo(client.getOutputStream());
                client.shutdownOutput();
                return 1;
            });
            assertThat(Payload.checksum(client.getInputStream(), payload.length()))
                    .isEqualTo(payload.checksum());
            assertThat(client.getInputStream().read()).isEqualTo(-1);
            Background.result(sending);
        }
        Await.until("closed", () -> closed.get() == 1);
    }

    @Test
    void keysAreUpdatedBetweenData() throws Exception {
        try (SSLSocket client = NEWEST.clientOver(connect())) {
            for (int i = 0; i < 100; i++) {
                client.startHandshake();
                client.getOutputStream().write(i);
            }
            Await.until("all told", () -> events.dataBytes() == 100);
            assertThat(events.told()).isEmpty();
        }
    }

    @Test
    void keyUpdatesWithoutDataAreAFlood() throws Exception {
        try (Socket wire = connect();
                SSLSocket client = NEWEST.clientOver(wire)) {
            assertThatThrownBy(() -> {
                        for (int i = 0; i < 10_000; i++) {
                            client.startHandshake();
                        }
                    })
                    .isInstanceOf(IOException.class);
            Await.until("failed", () -> events.heard("failed"));
            assertThat(events.cause()).hasMessageContaining("TOO_MANY_KEY_UPDATES");
        }
    }

    @Test
    void renegotiationIsRefused() throws Exception {
        tls = TLS12;
        try (Socket wire = connect();
                SSLSocket client = TLS12.clientOver(wire)) {
            assertThat(client.getSession().getProtocol()).isEqualTo("TLSv1.2");
            assertThatThrownBy(() -> {
                        client.startHandshake();
                        client.getInputStream().read();
                    })
                    .isInstanceOf(IOException.class);
            Await.until("failed", () -> events.heard("failed"));
            assertThat(events.cause()).isInstanceOf(SSLException.class);
        }
    }

    @Test
    void anEndOrResetDuringTheHandshakeIsAFailedOne() throws Exception {
        try (Socket wire = connect()) {
            wire.getOutputStream().write(new byte[] {22, 3, 1});
            wire.shutdownOutput();
            assertThat(handshake().awaitFailure()).hasMessageContaining("ended during the handshake");
        }
        handshakes.clear();
        try (Socket wire = connect()) {
            wire.getOutputStream().write(new byte[] {22, 3, 1});
            Await.until("accepted", () -> !handshakes.isEmpty());
            wire.setSoLinger(true, 0);
        }
        assertThat(handshake().awaitFailure()).isInstanceOf(IOException.class);
        Await.until("both closed", () -> closed.get() == 2);
    }

    @Test
    void aClientThatDoesNotReadHoldsNoMoreThanItsBuffer() throws Exception {
        try (SSLSocket client = NEWEST.clientOver(connect())) {
            TlsSocket socket = handshake().await();
            byte[] piece = new byte[10_000];
            onLoop(() -> {
                while (socket.writable()) {
                    ByteBuf source = worker.allocator().directBuffer().writeBytes(piece);
                    socket.write(source, piece.length);
                    source.release();
                    socket.flush();
                }
                assertThat(socket.unsentBytes()).isBetween(1L, BUFFER_BYTES + 0L);
            });
            assertThat(client.getInputStream().readNBytes(piece.length)).isEqualTo(piece);
        }
    }

    /** Wherever they are cut, nothing of them is left: the check of the class sees engines, buffers and descriptors. */
    @Test
    void connectionsMayBreakOffAnywhere() throws Exception {
        echoes = true;
        long seed = 11;
        SplittableRandom random = new SplittableRandom(seed);
        int connections = 60;
        for (int i = 0; i < connections; i++) {
            Socket wire = connect();
            if (random.nextInt(3) > 0) {
                SSLSocket client = NEWEST.clientOver(wire);
                client.getOutputStream().write(new byte[random.nextInt(100_000)]);
            } else {
                wire.getOutputStream()
                        .write("\26\3\1\2\0\1".getBytes(StandardCharsets.ISO_8859_1), 0, random.nextInt(7));
            }
            wire.setSoLinger(true, random.nextBoolean() ? 0 : 1);
            wire.close();
        }
        Await.until("all closed, seed " + seed, () -> closed.get() == connections);
    }

    private final class Accepting implements AcceptListener {
        @Override
        public void onAccepted(TcpSocket lower) {
            lower.bound(BUFFER_BYTES);
            assertThat(lower.begin(true)).isTrue();
            Connection connection = new Connection();
            connection.socket = new TlsSocket(worker, lower, tls.serverEngine(), connection);
            connection.socket.handler(connection);
            handshakes.add(connection.handshake);
        }

        @Override
        public void onAcceptFailed(Throwable cause) {
            throw new AssertionError(cause);
        }
    }

    /** Echoes, or writes down what it is told; closes what has ended. */
    private final class Connection implements SocketHandler, HandshakeListener {
        private final HandshakeEnd handshake = new HandshakeEnd();
        private TlsSocket socket;

        @Override
        public void onHandshake(TlsSocket shaken) {
            shaken.begin(true);
            handshake.onHandshake(shaken);
        }

        @Override
        public void onHandshakeFailed(Throwable cause) {
            handshake.onHandshakeFailed(cause);
            socket.close();
        }

        @Override
        public void onData(ByteBuf in) {
            if (!echoes) {
                events.onData(in);
                return;
            }
            socket.write(in, in.readableBytes());
            if (!socket.writable()) {
                socket.reading(false);
            }
        }

        @Override
        public void onTurnEnd() {
            socket.flush();
        }

        @Override
        public void onWritable() {
            socket.reading(true);
        }

        @Override
        public void onInputEnd() {
            events.onInputEnd();
            socket.awaitSent();
        }

        @Override
        public void onSent() {
            socket.close();
        }

        @Override
        public void onOutputFailed() {
            socket.reset();
        }

        @Override
        public void onFailed(Throwable cause) {
            events.onFailed(cause);
            socket.reset();
        }

        @Override
        public void onClosed() {
            closed.incrementAndGet();
        }
    }
}
