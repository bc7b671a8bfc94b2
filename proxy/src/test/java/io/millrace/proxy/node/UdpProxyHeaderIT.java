package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.UdpBackend;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The PROXY header before datagrams. The backend returns all that it gets. */
@Timeout(60)
@ExtendWith(CleanState.class)
class UdpProxyHeaderIT {

    private static final HexFormat HEX = HexFormat.of();

    @RegisterExtension
    final UpgradedNodes nodes = new UpgradedNodes();

    private static Config config(String host, UdpBackend backend, String version) {
        return TestNode.config(1, """
                listeners: [ { name: in, bind: "%s:0", protocol: udp, pool: app } ]
                pools: [ { name: app, proxy-protocol: %s, endpoints: [ %s ] } ]
                """.formatted(host, version, backend.endpoint()));
    }

    private static DatagramSocket client(Node node) throws IOException {
        InetSocketAddress listener = node.addresses("in").getFirst();
        DatagramSocket client = new DatagramSocket(0, listener.getAddress());
        client.connect(listener);
        client.setSoTimeout(30_000);
        return client;
    }

    private static String ask(DatagramSocket client, String hex) throws IOException {
        client.send(new DatagramPacket(HEX.parseHex(hex), hex.length() / 2));
        DatagramPacket response = new DatagramPacket(new byte[65_535], 65_535);
        client.receive(response);
        return HEX.formatHex(Arrays.copyOf(response.getData(), response.getLength()));
    }

    private static String header(DatagramSocket client, String familyAndLength) {
        InetAddress host = client.getLocalAddress();
        return "0d0a0d0a000d0a515549540a21" + familyAndLength
                + HEX.formatHex(host.getAddress()).repeat(2)
                + "%04x%04x".formatted(client.getLocalPort(), client.getPort());
    }

    @ParameterizedTest
    @CsvSource({"127.0.0.1, 12000c, 65479", "[::1], 220024, 65455"})
    void eachDatagramThatHasRoomForItGetsTheHeader(String host, String family, int largest) throws Exception {
        try (UdpBackend backend = UdpBackend.start("");
                DatagramSocket client = client(nodes.start(config(host, backend, "v2")))) {
            for (String payload : List.of("01", "0203", "ab".repeat(largest))) {
                assertThat(ask(client, payload)).isEqualTo(header(client, family) + payload);
            }
            client.send(new DatagramPacket(new byte[largest + 1], largest + 1));
            assertThat(ask(client, "04")).isEqualTo(header(client, family) + "04");
        }
    }

    @Test
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "an upgrade needs epoll")
    void anOpenFlowFollowsAReloadAndAnUpgrade() throws Exception {
        try (UdpBackend backend = UdpBackend.start("")) {
            Node old = nodes.start(config("127.0.0.1", backend, "off"));
            try (DatagramSocket client = client(old)) {
                assertThat(ask(client, "01")).isEqualTo("01");
                old.reload(config("127.0.0.1", backend, "v2"));
                assertThat(ask(client, "02")).isEqualTo(header(client, "12000c") + "02");
                nodes.upgrade(old, config("127.0.0.1", backend, "v2"));
                assertThat(ask(client, "03")).isEqualTo(header(client, "12000c") + "03");
            }
        }
    }
}
