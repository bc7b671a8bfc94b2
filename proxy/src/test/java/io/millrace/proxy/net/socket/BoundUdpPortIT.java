package io.millrace.proxy.net.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.testing.CleanState;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.LinuxSocket;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A wildcard and the sockets behind it. */
@Timeout(30)
@ExtendWith(CleanState.class)
class BoundUdpPortIT {

    private volatile List<InetAddress> addresses = List.of(address("127.0.0.1"));

    private static InetAddress address(String text) {
        try {
            return InetAddress.getByName(text);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** With a transport that does not tell to which address a datagram was sent. */
    @Test
    void answersFromAnAddressThatHasMovedHere() throws Exception {
        Workers workers = new Workers(1, Transport.NIO, 1, 4);
        Echo echo = new Echo();
        echo.port =
                BoundUdpPort.bind(workers.all().get(0), new InetSocketAddress("0.0.0.0", 0), echo, any -> addresses);
        echo.port.start();

        assertThat(answerer("127.0.0.1", echo)).isEqualTo("127.0.0.1");
        assertThat(answerer("127.0.0.2", echo)).as("by the route").isEqualTo("127.0.0.1");
        addresses = List.of(address("127.0.0.1"), address("127.0.0.2"));
        echo.port.followAddresses();
        assertThat(answerer("127.0.0.1", echo)).isEqualTo("127.0.0.1");
        assertThat(answerer("127.0.0.2", echo)).isEqualTo("127.0.0.2");
        addresses = List.of(address("127.0.0.1"));
        echo.port.followAddresses();
        assertThat(answerer("127.0.0.2", echo)).as("has moved on").isEqualTo("127.0.0.1");

        echo.port.close();
        workers.close();
    }

    @Test
    void tellsWhenADatagramCameToAnAddressWithoutASocket() throws Exception {
        assumeTrue(Epoll.isAvailable());
        Workers workers = new Workers(1, Transport.EPOLL, 1, 4);
        Echo echo = new Echo();
        echo.port =
                BoundUdpPort.bind(workers.all().get(0), new InetSocketAddress("0.0.0.0", 0), echo, any -> addresses);
        echo.port.start();

        assertThat(answerer("127.0.0.1", echo)).isEqualTo("127.0.0.1");
        assertThat(echo.lacked).isFalse();
        assertThat(answerer("127.0.0.2", echo)).isEqualTo("127.0.0.2");
        assertThat(echo.lacked).isTrue();
        addresses = List.of(address("127.0.0.1"), address("127.0.0.2"));
        echo.port.followAddresses();
        assertThat(answerer("127.0.0.2", echo)).isEqualTo("127.0.0.2");
        assertThat(echo.lacked).isFalse();

        echo.port.close();
        workers.close();
    }

    @ParameterizedTest
    @CsvSource({"EPOLL, false", "EPOLL, true", "NIO, false"})
    void batchedDatagramsArriveAsTheyWereSent(Transport transport, boolean kernelRefuses) throws Exception {
        assumeTrue(Epoll.isAvailable());
        Workers workers = new Workers(1, transport, 1, 4);
        Worker worker = workers.all().get(0);
        UdpPort port = BoundUdpPort.bind(worker, new InetSocketAddress("127.0.0.1", 0), new Echo(), any -> List.of());
        if (kernelRefuses) {
            // Segmentation needs checksums, and this is SO_NO_CHECK.
            LinuxSocket.newSocket(port.descriptors().get(0)).setIntOpt(1, 11, 1);
        }
        try (DatagramSocket one = new DatagramSocket(0, address("127.0.0.1"));
                DatagramSocket other = new DatagramSocket(0, address("127.0.0.1"))) {
            for (int seed = 0; seed < 20; seed++) {
                Random random = new Random(seed);
                List<byte[]> sent = new ArrayList<>();
                for (int i = 0; i < 30; i++) {
                    sent.add(new byte[random.nextInt(8) == 0 ? random.nextInt(1, 1500) : 1200]);
                    random.nextBytes(sent.get(i));
                }
                worker.execute(() -> {
                    for (DatagramSocket client : List.of(one, other)) {
                        InetSocketAddress to = (InetSocketAddress) client.getLocalSocketAddress();
                        sent.forEach(bytes -> port.sendBatched(Unpooled.wrappedBuffer(bytes), port.address(), to));
                    }
                });

                assertThat(receive(one, sent.size())).as("seed %d", seed).hasSameElementsAs(sent);
                assertThat(receive(other, sent.size())).as("seed %d", seed).hasSameElementsAs(sent);
            }
        } finally {
            port.close();
            workers.close();
        }
    }

    private static List<byte[]> receive(DatagramSocket client, int count) throws IOException {
        client.setSoTimeout(10_000);
        List<byte[]> received = new ArrayList<>();
        while (received.size() < count) {
            DatagramPacket packet = new DatagramPacket(new byte[2000], 2000);
            client.receive(packet);
            received.add(Arrays.copyOf(packet.getData(), packet.getLength()));
        }
        return received;
    }

    @Test
    void opensNoSocketForAnAnswerThatComesAfterItWasClosed() throws Exception {
        assumeTrue(Epoll.isAvailable());
        Workers workers = new Workers(1, Transport.EPOLL, 1, 4);
        Worker worker = workers.all().get(0);
        UdpPort port = BoundUdpPort.bind(worker, new InetSocketAddress("0.0.0.0", 0), new Echo(), any -> List.of());
        InetSocketAddress asked =
                new InetSocketAddress("127.0.0.2", port.address().getPort());
        InetSocketAddress client = new InetSocketAddress("127.0.0.1", 9);
        ByteBuf answer = Unpooled.wrappedBuffer(new byte[] {1});

        assertThat(worker.loop().submit(() -> port.send(answer, asked, client)).get())
                .isTrue();
        port.close();
        assertThat(worker.loop().submit(() -> port.send(answer, asked, client)).get())
                .isFalse();

        workers.close();
    }

    /**
     * Who answers what is sent to {@code server}. Asks again, as clients do: the JDK closes a socket only with the next turn of its selector,
     * and what comes to it until then is lost.
     */
    private static String answerer(String server, Echo echo) throws IOException {
        try (DatagramSocket client = new DatagramSocket(0, address("127.0.0.1"))) {
            client.setSoTimeout(100);
            DatagramPacket packet = new DatagramPacket(new byte[] {1}, 1);
            for (int attempt = 0; attempt < 100; attempt++) {
                packet.setSocketAddress(
                        new InetSocketAddress(server, echo.port.address().getPort()));
                client.send(packet);
                try {
                    client.receive(packet);
                    return packet.getAddress().getHostAddress();
                } catch (SocketTimeoutException lost) {
                    continue;
                }
            }
            throw new AssertionError("no answer from " + server);
        }
    }

    private static final class Echo implements UdpPortHandler {
        private volatile UdpPort port;
        private volatile boolean lacked;

        @Override
        public void onDatagram(InetSocketAddress from, InetSocketAddress to, ByteBuf payload) {
            lacked = port.mayLackSocket(to);
            port.send(payload, to, from);
        }

        @Override
        public void onSendFailed(Throwable cause) {
            throw new AssertionError(cause);
        }
    }
}
