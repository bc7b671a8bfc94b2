package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.DnsClient;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** The DNS server's sockets in an upgrade. The old node answers with EAST, and the successor with WEST. */
@Tag("lab")
@Timeout(60)
@ExtendWith(CleanState.class)
@NotOn(
        value = {Transport.NIO, Transport.IO_URING},
        because = "an upgrade needs epoll")
class DnsUpgradeIT {

    @RegisterExtension
    final UpgradedNodes nodes = new UpgradedNodes();

    private static Config config(int workers, String bind, String pool) {
        return TestNode.config(
                workers,
                GtmSetup.twoRegions()
                        .replace("127.0.0.1:0", bind)
                        .replace("default: [ east ], backup: [ west ]", "default: [ " + pool + " ]"));
    }

    private static byte[] query() throws IOException {
        return Message.newQuery(org.xbill.DNS.Record.newRecord(Name.fromString(GtmSetup.WWW + "."), Type.A, DClass.IN))
                .toWire();
    }

    private static String askOver(Socket tcp) throws IOException {
        byte[] query = query();
        DataOutputStream out = new DataOutputStream(tcp.getOutputStream());
        out.writeShort(query.length);
        out.write(query);
        return answerOn(tcp);
    }

    private static String answerOn(Socket tcp) throws IOException {
        DataInputStream in = new DataInputStream(tcp.getInputStream());
        return new Message(in.readNBytes(in.readUnsignedShort()))
                .getSection(Section.ANSWER)
                .get(0)
                .rdataToString();
    }

    /** Enough queries to reach every socket. */
    private static void expect(String address, InetSocketAddress server) throws IOException {
        for (int i = 0; i < 24; i++) {
            assertThat(new DnsClient(server).resolve(GtmSetup.WWW)).containsExactly(address);
            try (Socket tcp = new Socket(server.getAddress(), server.getPort())) {
                assertThat(askOver(tcp)).isEqualTo(address);
            }
        }
    }

    /** A thread whose socket has become non-blocking would spin instead. */
    private static boolean udpThreadsSleep() {
        List<String> states = new ArrayList<>();
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
            for (Path thread : threads) {
                states.add(Files.readString(thread.resolve("stat")));
            }
        } catch (IOException threadEnded) {
            return false;
        }
        states.removeIf(state -> !state.contains("(millrace-dns-ud)"));
        return !states.isEmpty() && states.stream().allMatch(state -> state.contains(") S "));
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, 3, 127.0.0.1, 1",
        "0.0.0.0, 1, 0.0.0.0, 3",
        "0.0.0.0, 1, 127.0.0.1, 1",
        "127.0.0.1, 1, 0.0.0.0, 1"
    })
    void theOldNodeAnswersUntilASuccessorServes(String before, int workers, String after, int nextWorkers)
            throws Exception {
        int port = ReservedPort.next();
        InetSocketAddress server = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        Config next = config(nextWorkers, after + ":" + port, "west");
        Node old = nodes.start(config(workers, before + ":" + port, "east"));
        InProcessUpgrade failing = nodes.begin(old, next);
        failing.pause();
        expect(GtmSetup.EAST, server);
        failing.fail();
        expect(GtmSetup.EAST, server);
        Await.until("idle UDP threads", DnsUpgradeIT::udpThreadsSleep);

        Node node = nodes.upgrade(old, next);

        expect(GtmSetup.WEST, server);
        Await.until("idle UDP threads", DnsUpgradeIT::udpThreadsSleep);
        node.reload(config(nextWorkers, after + ":" + port, "east"));
        expect(GtmSetup.EAST, server);
    }

    @Test
    void noQueryIsLostAndAnOpenConnectionFinishes() throws Exception {
        Node old = nodes.start(config(2, "127.0.0.1:0", "east"));
        DnsClient client = GtmSetup.client(old);
        try (Background background = new Background();
                Socket tcp =
                        new Socket(client.server().getAddress(), client.server().getPort())) {
            InProcessUpgrade upgrade = nodes.begin(old, config(2, "127.0.0.1:0", "west"));
            assertThat(askOver(tcp)).isEqualTo(GtmSetup.EAST);
            byte[] query = query();
            new DataOutputStream(tcp.getOutputStream()).writeShort(query.length);
            Future<Integer> stopped = background.start(() -> {
                upgrade.pause();
                upgrade.release();
                return old.stop(Duration.ZERO);
            });
            while (old.stage() != Node.Stage.STOPPING && !stopped.isDone()) {
                assertThat(client.resolve(GtmSetup.WWW)).hasSize(1);
            }

            tcp.getOutputStream().write(query);
            assertThat(answerOn(tcp)).isEqualTo(GtmSetup.EAST);
            tcp.shutdownOutput();
            Background.result(stopped);
            expect(GtmSetup.WEST, client.server());
        }
    }
}
