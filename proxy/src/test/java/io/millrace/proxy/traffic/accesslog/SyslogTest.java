package io.millrace.proxy.traffic.accesslog;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.value.SyslogFacility;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.ReservedPort;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SyslogTest {
    private static final InstantSource CLOCK = InstantSource.fixed(Instant.ofEpochMilli(Records.END_MILLIS));
    private static final String HEADER = "<134>1 2026-11-23T15:04:05.123Z lb-1 millrace "
            + ProcessHandle.current().pid() + " access - ";
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private static Syslog syslog(int port, boolean tcp) {
        return new Syslog(LOOPBACK.getHostAddress(), port, tcp, SyslogFacility.LOCAL0, "lb-1", CLOCK);
    }

    private static ByteBuffer lines(String lines) {
        return ByteBuffer.wrap(lines.getBytes(US_ASCII));
    }

    private static String received(DatagramSocket server) throws IOException {
        DatagramPacket packet = new DatagramPacket(new byte[65_536], 65_536);
        server.setSoTimeout(10_000);
        server.receive(packet);
        return new String(packet.getData(), 0, packet.getLength(), US_ASCII);
    }

    private static String counted(Socket accepted) throws IOException {
        DataInputStream in = new DataInputStream(accepted.getInputStream());
        int length = 0;
        for (int octet = in.read(); octet != ' '; octet = in.read()) {
            assertThat(octet).isBetween((int) '0', (int) '9');
            length = 10 * length + octet - '0';
        }
        return new String(in.readNBytes(length), US_ASCII);
    }

    @Test
    void overUdpEachLineIsADatagram() throws IOException {
        try (DatagramSocket server = new DatagramSocket(0, LOOPBACK)) {
            Syslog log = syslog(server.getLocalPort(), false);
            assertThat(log.ready(0)).isTrue();
            log.write(lines("one\ntw"));
            log.write(lines("o\n" + "x".repeat(10_000) + "\n"));
            assertThat(received(server)).isEqualTo(HEADER + "one");
            assertThat(received(server)).isEqualTo(HEADER + "two");
            assertThat(received(server)).hasSize(Syslog.MAX_DATAGRAM_BYTES);
            log.close();
        }
    }

    @Test
    void overTcpEachLineComesWithItsLength() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 5, LOOPBACK)) {
            Syslog log = syslog(server.getLocalPort(), true);
            assertThat(log.ready(0)).isTrue();
            try (Socket accepted = server.accept()) {
                accepted.setSoTimeout(10_000);
                log.write(lines("one\ntwo\n"));
                assertThat(counted(accepted)).isEqualTo(HEADER + "one");
                assertThat(counted(accepted)).isEqualTo(HEADER + "two");
                log.close();
                assertThat(accepted.getInputStream().read()).isEqualTo(-1);
            }
        }
    }

    @Test
    void goesOnToTheNextAddressOfItsHost() throws IOException {
        InetAddress[] addresses = {InetAddress.ofLiteral("127.0.0.2"), LOOPBACK};
        try (ServerSocket server = new ServerSocket(0, 5, LOOPBACK)) {
            Syslog log = new Syslog(() -> addresses, server.getLocalPort(), true, SyslogFacility.LOCAL0, "lb-1", CLOCK);
            assertThat(log.ready(0)).isTrue();
            log.close();
        }
        try (DatagramSocket server = new DatagramSocket(0, LOOPBACK)) {
            Syslog log =
                    new Syslog(() -> addresses, server.getLocalPort(), false, SyslogFacility.LOCAL0, "lb-1", CLOCK);
            assertThat(log.ready(0)).isTrue();
            assertThatThrownBy(() -> log.write(lines("lost\n".repeat(1000)))).isInstanceOf(LineLostException.class);
            assertThat(log.ready(0)).isTrue();
            log.write(lines("one\n"));
            assertThat(received(server)).isEqualTo(HEADER + "one");
            log.close();
        }
    }

    @Test
    void aServerThatIsNotThereIsTriedAgainAfterAWhile() throws IOException {
        InetSocketAddress address;
        try (ServerSocket reserved = new ServerSocket(0, 5, LOOPBACK)) {
            address = (InetSocketAddress) reserved.getLocalSocketAddress();
        }
        Syslog log = syslog(address.getPort(), true);
        assertThatThrownBy(() -> log.ready(0)).isInstanceOf(ConnectException.class);
        try (ServerSocket server = new ServerSocket()) {
            server.setReuseAddress(true);
            server.bind(address);
            assertThat(log.ready(1_999_999_999L)).isFalse();
            assertThat(log.ready(2_000_000_000L)).isTrue();
            log.close();
        }
    }

    /** The kernel lets nobody connect to the address of all who has not asked for that. */
    @Test
    void aServerThatCannotBeReachedOverUdpCostsNoDescriptors() throws IOException {
        Syslog log = new Syslog("255.255.255.255", 514, false, SyslogFacility.LOCAL0, "lb-1", CLOCK);
        long before = descriptors();
        for (long attempt = 0; attempt < 200; attempt++) {
            long nowNanos = attempt * 2_000_000_000L;
            assertThatThrownBy(() -> log.ready(nowNanos)).isInstanceOf(IOException.class);
        }
        assertThat(descriptors() - before).isLessThan(100);
    }

    private static long descriptors() throws IOException {
        try (Stream<Path> open = Files.list(Path.of("/proc/self/fd"))) {
            return open.count();
        }
    }

    @Test
    void noLineIsWrittenToAConnectionThatTheServerHasClosed() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 5, LOOPBACK)) {
            Syslog log = syslog(server.getLocalPort(), true);
            assertThat(log.ready(0)).isTrue();
            server.accept().close();
            Await.until("the close is noticed", () -> !isReady(log));
            assertThat(log.ready(2_000_000_000L)).isTrue();
            try (Socket second = server.accept()) {
                second.setSoTimeout(10_000);
                log.write(lines("one\n"));
                assertThat(counted(second)).isEqualTo(HEADER + "one");
            }
            log.close();
        }
    }

    @Test
    @Tag("process")
    @ExpectedLog("lines wait")
    void allLinesFromTheTimeOfAServersRestartArrive() throws IOException {
        int port = ReservedPort.next();
        LineSink sink;
        try (ServerSocket server = new ServerSocket(port, 5, LOOPBACK)) {
            sink = new LineSink("syslog", syslog(port, true), 1, 1 << 16);
            sink.addSharedRing();
            server.accept().close();
        }
        try {
            Await.until("the server is missed", () -> sink.faults().recentError(NanoClock.now()) != null);
            for (int line = 0; line < 10; line++) {
                sink.writeShared((line + "\n").getBytes(US_ASCII));
            }
            try (ServerSocket server = new ServerSocket(port, 5, LOOPBACK);
                    Socket accepted = server.accept()) {
                accepted.setSoTimeout(10_000);
                for (int line = 0; line < 10; line++) {
                    assertThat(counted(accepted)).isEqualTo(HEADER + line);
                }
            }
            assertThat(sink.dropped().sum()).isZero();
        } finally {
            sink.close(0);
        }
    }

    private static boolean isReady(Syslog log) {
        try {
            return log.ready(0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void resetNextConnection(ServerSocket server) throws IOException {
        try (Socket accepted = server.accept()) {
            accepted.setSoLinger(true, 0);
        }
    }

    @Test
    void aBatchWhoseWriteFailsIsSentAgainFromItsBeginning() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 5, LOOPBACK)) {
            Syslog log = syslog(server.getLocalPort(), true);
            assertThat(log.ready(0)).isTrue();
            log.write(lines("fir"));
            resetNextConnection(server);
            ByteBuffer lines = lines("st\n" + "more\n".repeat(10_000));
            assertThatThrownBy(() -> log.write(lines)).isNotInstanceOf(LineLostException.class);
            assertThat(lines.position()).isZero();
            assertThat(log.ready(1)).isTrue();
            try (Socket second = server.accept()) {
                second.setSoTimeout(10_000);
                log.write(lines.limit(8));
                assertThat(counted(second)).isEqualTo(HEADER + "first");
                assertThat(counted(second)).isEqualTo(HEADER + "more");
            }
            log.close();
        }
    }

    @Test
    void aBatchThatFailsTwiceLosesALineAndGoesOn() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 5, LOOPBACK)) {
            Syslog log = syslog(server.getLocalPort(), true);
            ByteBuffer lines = lines("lost\n".repeat(10_000) + "kept\n");
            assertThat(log.ready(0)).isTrue();
            resetNextConnection(server);
            assertThatThrownBy(() -> log.write(lines)).isNotInstanceOf(LineLostException.class);
            assertThat(log.ready(0)).isTrue();
            resetNextConnection(server);
            assertThatThrownBy(() -> log.write(lines)).isInstanceOf(LineLostException.class);
            assertThat(lines.position() % 5).isZero();
            assertThat(lines.position()).isPositive().isLessThan(lines.limit());
            lines.position(lines.limit() - 5);
            assertThat(log.ready(1)).isTrue();
            try (Socket second = server.accept()) {
                second.setSoTimeout(10_000);
                log.write(lines);
                assertThat(counted(second)).isEqualTo(HEADER + "kept");
            }
            log.close();
        }
    }
}
