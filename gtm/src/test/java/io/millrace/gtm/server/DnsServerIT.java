package io.millrace.gtm.server;

import static io.millrace.gtm.wire.Queries.answers;
import static io.millrace.gtm.wire.Queries.query;
import static io.millrace.gtm.zone.SampleZones.ip;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.gtm.zone.SampleZones;
import io.millrace.gtm.zone.Zones;
import io.netty.channel.epoll.Epoll;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.Message;
import org.xbill.DNS.Type;

@ParameterizedClass(name = "native transport: {0}")
@ValueSource(booleans = {true, false})
@Timeout(60)
class DnsServerIT {

    private static final int PATIENCE_MILLIS = 20_000;
    private static final Zones ZONES = SampleZones.zones();
    private static final Duration LONG = Duration.ofMinutes(5);
    private static final InetSocketAddress ANY_PORT = at("127.0.0.1", 0);
    private static final byte[] WWW = query("www.gtm.test", Type.A).toWire();

    private final boolean nativeTransport;
    private final DnsServer server;
    private final List<Socket> sockets = new ArrayList<>();

    DnsServerIT(boolean nativeTransport) {
        this.nativeTransport = nativeTransport;
        this.server = new DnsServer(2, nativeTransport);
    }

    @AfterEach
    void close() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        server.close();
    }

    @Test
    void answersOnUdpAndTcpAndFreesThePortOnClose() throws IOException {
        InetSocketAddress address = serve(ANY_PORT);

        assertAnswers(address);

        assertThat(server.count(DnsCounter.UDP_QUERIES)).isEqualTo(1);
        assertThat(server.count(DnsCounter.TCP_QUERIES)).isEqualTo(1);
        assertThat(server.count(DnsCounter.NOERROR)).isEqualTo(2);
        server.close();
        assertThat(sockets.get(0).getInputStream().read()).isEqualTo(-1);
        assertThat(BindProbe.requireFree(address)).isEqualTo(address);
    }

    @Test
    void servesBothFamiliesOnOnePort() throws IOException {
        assumeTrue(NetworkInterface.getByInetAddress(ip("::1")) != null, "no IPv6");
        int port = serve(at("::", 0)).getPort();

        assertAnswers(at("::1", port));
        assertAnswers(at("127.0.0.1", port));
        if (nativeTransport) {
            assertAnswers(at("127.0.0.2", port));
        }

        serve(at("::", 0), at("0.0.0.0", port));
        assertAnswers(at("::1", port));
        assertAnswers(at("127.0.0.1", port));
    }

    @Test
    void aWildcardAnswersFromTheQueriedAddress() throws IOException {
        int port = serve(at("0.0.0.0", 0)).getPort();

        // Java lists only the first loopback address.
        assertAnswers(at(nativeTransport ? "127.0.0.9" : "127.0.0.1", port));
    }

    @Test
    void ignoresGarbageAndAnswersTheRestOfABurst() throws IOException {
        try (DatagramSocket client = udp(serve(ANY_PORT))) {
            for (int id = 0; id < 40; id++) {
                client.send(new DatagramPacket(new byte[id % 12], id % 12));
                client.send(new DatagramPacket(withId(id), WWW.length));
            }
            List<Integer> ids = new ArrayList<>();
            while (ids.size() < 40) {
                ids.add(receive(client).getHeader().getID());
            }

            assertThat(ids).doesNotHaveDuplicates().allMatch(id -> id < 40);
        }
    }

    @Test
    void reloadsLoseNoQuery() throws IOException {
        InetSocketAddress address = serve(ANY_PORT);
        Zones other = Zones.of(List.of(SampleZones.domain()), Map.of("www.gtm.test", SampleZones.ALIAS));
        Socket tcp = connect(address);
        try (DatagramSocket client = udp(address)) {
            for (int i = 0; i < 20; i++) {
                client.send(new DatagramPacket(WWW, WWW.length));
                server.prepare(DnsSettings.of(ANY_PORT), i % 2 == 0 ? other : ZONES)
                        .commit();

                assertThat(answers(receive(client))).hasSize(1);
                assertThat(answers(ask(tcp))).containsExactly(i % 2 == 0 ? "cdn.example.net." : "192.0.2.2");
            }
        }
    }

    @Test
    void aReloadMayMoveToTheWildcardOfTheSamePort() throws IOException {
        int port = serve(freeOnEveryAddress()).getPort();

        serve(at("0.0.0.0", port));
        assertAnswers(at("127.0.0.1", port));

        serve(at("127.0.0.1", port));
        assertAnswers(at("127.0.0.1", port));
    }

    @Test
    void aFailedOrAbortedReloadChangesNothing() throws IOException {
        InetSocketAddress address = serve(freeOnEveryAddress());
        InetSocketAddress second = at("127.0.0.2", address.getPort());
        Zones empty = Zones.of(List.of(), Map.of());
        try (DatagramSocket taken = new DatagramSocket(null)) {
            taken.setOption(StandardSocketOptions.SO_REUSEPORT, true).bind(at("127.0.0.3", address.getPort()));

            assertThatIOException()
                    .isThrownBy(() -> server.prepare(DnsSettings.of(second, at("127.0.0.3", address.getPort())), empty))
                    .withMessageContaining("127.0.0.3:" + address.getPort())
                    .withMessageContaining("find the other program");
        }
        server.prepare(DnsSettings.of(second), empty).abort();

        assertThat(server.addresses()).containsExactly(address);
        assertThat(BindProbe.requireFree(second)).isEqualTo(second);
        assertAnswers(address);
    }

    @Test
    void onlyAVirtualAddressMayBeBoundBeforeTheMachineHasIt() throws IOException {
        assumeTrue(Epoll.isAvailable(), "needs IP_FREEBIND");
        assumeTrue(Files.readAllLines(Path.of("/proc/sys/net/ipv4/ip_nonlocal_bind"))
                .contains("0"));
        InetSocketAddress absent = at("203.0.113.77", serve(ANY_PORT).getPort());

        assertThatIOException().isThrownBy(() -> serve(absent)).withMessageContaining("does not have the address");
        DnsSettings virtual = DnsSettings.of(absent).withVirtualAddresses(Set.of(absent.getAddress()));
        if (nativeTransport) {
            server.prepare(virtual, ZONES).commit();
            assertThat(server.addresses()).containsExactly(absent);
        } else {
            assertThatIOException().isThrownBy(() -> server.prepare(virtual, ZONES));
        }
    }

    @Test
    void answersSplitAndPipelinedQueriesAfterAHalfClose() throws IOException {
        Socket client = connect(serve(ANY_PORT));
        for (byte b : frame(withId(0))) {
            client.getOutputStream().write(b);
        }
        for (int id = 1; id < 50; id++) {
            client.getOutputStream().write(frame(withId(id)));
        }
        client.shutdownOutput();

        for (int id = 0; id < 50; id++) {
            assertThat(receive(client).getHeader().getID()).isEqualTo(id);
        }
        assertThat(client.getInputStream().read()).isEqualTo(-1);
    }

    @Test
    void aClientThatDoesNotReadIsNotReadEither() throws IOException {
        int count = 5000;
        InetSocketAddress address = serve(ANY_PORT);
        Socket client = connect(address);
        byte[] query = frame(query("long.gtm.test", Type.TXT).toWire());
        ByteBuffer all = ByteBuffer.allocate(count * query.length);
        while (all.hasRemaining()) {
            all.put(query);
        }
        CompletableFuture<Void> written = CompletableFuture.runAsync(() -> {
            try {
                client.getOutputStream().write(all.array());
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        });
        await(() -> server.count(DnsCounter.TCP_QUERIES) > 0);
        assertAnswers(address);

        assertThat(server.count(DnsCounter.TCP_QUERIES)).isLessThan(count);
        DataInputStream in = new DataInputStream(client.getInputStream());
        for (int i = 0; i < count; i++) {
            in.skipNBytes(in.readUnsignedShort());
        }
        written.join();
    }

    @Test
    void anOversizedQueryClosesTheConnection() throws IOException {
        Socket client = connect(serve(ANY_PORT));

        client.getOutputStream().write(new byte[] {-1, -1});

        assertThat(client.getInputStream().read()).isEqualTo(-1);
    }

    @Test
    void theLongestIdleConnectionMakesRoom() throws IOException {
        InetSocketAddress address = serve(new TcpLimits(3, 2, LONG, LONG));
        Socket other = connect(address, "127.0.0.2");
        Socket first = connect(address);
        Socket second = connect(address);
        for (Socket socket : List.of(other, second, first)) {
            ask(socket);
        }

        ask(connect(address));
        assertThat(second.getInputStream().read()).isEqualTo(-1);
        ask(connect(address, "127.0.0.3"));
        assertThat(other.getInputStream().read()).isEqualTo(-1);

        assertThat(answers(ask(first))).hasSize(1);
        assertThat(server.count(DnsCounter.TCP_EVICTED)).isEqualTo(2);
        assertThat(server.openTcpConnections()).isEqualTo(3);
    }

    @Test
    void connectionsEndByIdleTimeoutAndByAge() throws IOException {
        Duration brief = Duration.ofMillis(30);

        assertThat(connect(serve(new TcpLimits(9, 9, brief, LONG)))
                        .getInputStream()
                        .read())
                .isEqualTo(-1);
        assertThat(connect(serve(new TcpLimits(9, 9, LONG, brief)))
                        .getInputStream()
                        .read())
                .isEqualTo(-1);

        assertThat(server.count(DnsCounter.TCP_TIMED_OUT)).isEqualTo(2);
        await(() -> server.openTcpConnections() == 0);
    }

    private static InetSocketAddress at(String address, int port) {
        return new InetSocketAddress(ip(address), port);
    }

    /** {@link #ANY_PORT} may yield a port that a socket of another test holds on another loopback address. */
    private static InetSocketAddress freeOnEveryAddress() throws IOException {
        return at("127.0.0.1", BindProbe.requireFree(at("0.0.0.0", 0)).getPort());
    }

    private InetSocketAddress serve(InetSocketAddress... binds) throws IOException {
        server.prepare(DnsSettings.of(binds), ZONES).commit();
        return server.addresses().get(0);
    }

    private InetSocketAddress serve(TcpLimits limits) throws IOException {
        server.prepare(new DnsSettings(List.of(ANY_PORT), null, limits, null), ZONES)
                .commit();
        return server.addresses().get(0);
    }

    /** The connected UDP socket accepts a response only from the address that it asked. */
    private void assertAnswers(InetSocketAddress address) throws IOException {
        try (DatagramSocket client = udp(address)) {
            client.send(new DatagramPacket(WWW, WWW.length));
            assertThat(answers(receive(client))).containsExactly("192.0.2.2");
        }
        assertThat(answers(ask(connect(address)))).containsExactly("192.0.2.2");
    }

    private static DatagramSocket udp(InetSocketAddress address) throws IOException {
        DatagramSocket client = new DatagramSocket();
        client.setSoTimeout(PATIENCE_MILLIS);
        client.connect(address);
        return client;
    }

    private Socket connect(InetSocketAddress address) throws IOException {
        return connect(address, address.getAddress().getAddress().length == 4 ? "127.0.0.1" : "::1");
    }

    private Socket connect(InetSocketAddress address, String from) throws IOException {
        Socket socket = new Socket();
        sockets.add(socket);
        socket.setReceiveBufferSize(64 * 1024);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(PATIENCE_MILLIS);
        socket.bind(at(from, 0));
        socket.connect(address);
        return socket;
    }

    private static byte[] withId(int id) {
        return ByteBuffer.wrap(WWW.clone()).putShort((short) id).array();
    }

    private static byte[] frame(byte[] message) {
        return ByteBuffer.allocate(2 + message.length)
                .putShort((short) message.length)
                .put(message)
                .array();
    }

    private static Message ask(Socket client) throws IOException {
        client.getOutputStream().write(frame(WWW));
        return receive(client);
    }

    private static Message receive(Socket client) throws IOException {
        DataInputStream in = new DataInputStream(client.getInputStream());
        return new Message(in.readNBytes(in.readUnsignedShort()));
    }

    private static Message receive(DatagramSocket client) throws IOException {
        DatagramPacket packet = new DatagramPacket(new byte[2000], 2000);
        client.receive(packet);
        return new Message(Arrays.copyOf(packet.getData(), packet.getLength()));
    }

    private static void await(BooleanSupplier condition) {
        long end = System.nanoTime() + PATIENCE_MILLIS * 1_000_000L;
        while (!condition.getAsBoolean()) {
            assertThat(end - System.nanoTime()).as("time left").isPositive();
            LockSupport.parkNanos(1_000_000);
        }
    }
}
