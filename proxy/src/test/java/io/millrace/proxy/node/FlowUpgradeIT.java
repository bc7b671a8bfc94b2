package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** UDP listeners and their flows in an upgrade. */
@Timeout(60)
@ExtendWith(CleanState.class)
@NotOn(
        value = {Transport.NIO, Transport.IO_URING},
        because = "an upgrade needs epoll")
class FlowUpgradeIT {

    @RegisterExtension
    final UpgradedNodes nodes = new UpgradedNodes();

    private final List<UdpClient> clients = new ArrayList<>();
    private final UdpBackend one = UdpBackend.tellingPorts();
    private final UdpBackend two = UdpBackend.tellingPorts();

    FlowUpgradeIT() throws IOException {}

    @AfterEach
    void close() {
        clients.forEach(UdpClient::close);
        one.close();
        two.close();
    }

    private Config config(int workers, String bind) {
        return config(workers, bind, "", "endpoints: [ %s, %s ]".formatted(one.endpoint(), two.endpoint()));
    }

    private static Config config(int workers, String bind, String listenerKeys, String poolKeys) {
        return TestNode.config(workers, """
                links: [ { name: line, source: [ 127.0.0.3 ] } ]
                listeners: [ { name: udp, bind: "%s", protocol: udp, %s pool: app } ]
                pools: [ { name: app, %s } ]
                """.formatted(bind, listenerKeys, poolKeys));
    }

    private UdpClient client(Node node) throws IOException {
        int port = node.addresses("udp").get(0).getPort();
        clients.add(UdpClient.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)));
        return clients.get(clients.size() - 1);
    }

    /** Opens flows. Each response names the source port that the backend sees. */
    private Map<UdpClient, String> open(Node node, int count) throws IOException {
        Map<UdpClient, String> responses = new LinkedHashMap<>();
        for (int i = 0; i < count; i++) {
            UdpClient client = client(node);
            responses.put(client, client.ask("a"));
        }
        return responses;
    }

    private void sendAll() throws IOException {
        for (UdpClient client : clients) {
            client.send("a");
        }
    }

    private static void expect(Map<UdpClient, String> responses) throws IOException {
        for (Map.Entry<UdpClient, String> each : responses.entrySet()) {
            assertThat(each.getKey().receive()).isEqualTo(each.getValue());
        }
    }

    @ParameterizedTest
    @CsvSource({"127.0.0.1:0, 3, 2", "0.0.0.0:0, 2, 3"})
    void flowsKeepTheirBackendSocketThroughAFailureAndTwoUpgrades(String bind, int workers, int nextWorkers)
            throws Exception {
        Node old = nodes.start(config(workers, bind));
        Map<UdpClient, String> responses = open(old, 12);
        InProcessUpgrade failing = nodes.begin(old, config(nextWorkers, bind));
        failing.pause();
        sendAll();
        failing.fail();
        expect(responses);

        InProcessUpgrade upgrade = nodes.begin(old, config(nextWorkers, bind));
        responses.putAll(open(old, 12));
        upgrade.pause();
        sendAll();
        upgrade.release();
        expect(responses);
        assertThat(old.admission().open()).isZero();

        Node last = nodes.upgrade(upgrade.successor(), config(workers, bind));
        last.reload(config(workers, bind));
        sendAll();
        expect(responses);
        assertThat(last.admission().open()).isEqualTo(24);
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void aResponseDuringThePauseArrivesAndTheFlowIsLoggedOnce(boolean endpointRemoved, @TempDir Path directory)
            throws Exception {
        Path log = directory.resolve("access.log");
        String keys = "udp: { responses: 1 }, access-log: { to: " + log + " },";
        try (DatagramSocket backend = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            String endpoint = "127.0.0.1:" + backend.getLocalPort();
            Node old = nodes.start(config(1, "127.0.0.1:0", keys, "endpoints: [ " + endpoint + " ]"));
            UdpClient client = client(old);
            client.send("hello");
            DatagramPacket request = new DatagramPacket(new byte[16], 16);
            backend.receive(request);

            String next = "endpoints: [ " + (endpointRemoved ? one.endpoint() : endpoint) + " ]";
            InProcessUpgrade upgrade = nodes.begin(old, config(1, "127.0.0.1:0", keys, next));
            upgrade.pause();
            backend.send(request);
            upgrade.release();

            assertThat(client.receive()).isEqualTo("hello");
            Await.until("the flow ends", () -> upgrade.successor().admission().open() == 0);
            old.stop(Duration.ZERO);
            upgrade.successor().stop(Duration.ZERO);
            assertThat(Files.readAllLines(log, StandardCharsets.UTF_8))
                    .singleElement()
                    .asString()
                    .contains("\"bytes_in\":5", "\"datagrams_in\":1", "\"datagrams_out\":1", endpoint);
        }
    }

    @Test
    void aFlowKeepsItsLinkAndItsSession() throws Exception {
        String pool = "via: line, affinity: { table: { on: flow } }, endpoints: [ %s, %s ]"
                .formatted(one.endpoint(), two.endpoint());
        Config config = config(1, "127.0.0.1:0", "", pool);
        Node old = nodes.start(config);
        Map<UdpClient, String> responses = open(old, 3);

        Node node = nodes.upgrade(old, config);

        sendAll();
        expect(responses);
        assertThat(node.meters().get("millrace.link.connections").gauge().value())
                .isEqualTo(3);
        assertThat(node.sessions().get("app").stream()
                        .mapToLong(table -> table.size())
                        .sum())
                .isEqualTo(3);
    }

    @Test
    void aTurnOfSeveralRequestsGoesOn() throws Exception {
        String pool = "endpoints: [ %s, %s ]".formatted(one.endpoint(), two.endpoint());
        Config config = config(1, "127.0.0.1:0", "udp: { requests: 2 },", pool);
        Node old = nodes.start(config);
        UdpClient client = client(old);
        client.ask("a");
        client.ask("a");
        String second = client.ask("a");

        Node node = nodes.upgrade(old, config);

        assertThat(client.ask("a")).isEqualTo(second);
        client.ask("a");
        assertThat(node.admission().open()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"0.0.0.0, 127.0.0.1", "127.0.0.1, 0.0.0.0"})
    void aChangedAddressTakesNoClientBeforeTheSuccessorServes(String before, String after) throws Exception {
        int port = ReservedPort.next();
        Node old = nodes.start(config(1, before + ":" + port));
        Map<UdpClient, String> responses = open(old, 12);
        InProcessUpgrade upgrade = nodes.begin(old, config(2, after + ":" + port));
        upgrade.pause();
        sendAll();
        expect(responses);

        upgrade.release();

        assertThat(client(upgrade.successor()).ask("b")).endsWith(":b");
    }
}
