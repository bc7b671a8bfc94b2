package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.OpenDescriptors;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.StandardSocketOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The listening sockets of TCP listeners in an upgrade. */
@Timeout(60)
@ExtendWith(CleanState.class)
@NotOn(
        value = {Transport.NIO, Transport.IO_URING},
        because = "an upgrade needs epoll")
class ListenerUpgradeIT {

    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";

    @RegisterExtension
    final UpgradedNodes nodes = new UpgradedNodes();

    private static Config config(int workers, String bind, String body) {
        return TestNode.config(workers, """
                listeners: [ { name: web, bind: "%s", protocol: http, respond: { body: %s } } ]
                """.formatted(bind, body));
    }

    /** Enough clients to reach every worker's socket. */
    private static List<RawClient> send(InetSocketAddress address) throws IOException {
        List<RawClient> clients = new ArrayList<>();
        for (int i = 0; i < 24; i++) {
            clients.add(RawClient.connect(address).send(GET));
        }
        return clients;
    }

    private static void expect(String body, List<RawClient> clients) throws IOException {
        for (RawClient client : clients) {
            try (client) {
                assertThat(client.response().text()).isEqualTo(body);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"3, 1", "1, 3"})
    void clientsThatComeDuringThePauseReachTheSuccessor(int workers, int nextWorkers) throws Exception {
        Node old = nodes.start(config(workers, "127.0.0.1:0", "old"));
        InetSocketAddress address = old.addresses("web").get(0);
        InProcessUpgrade upgrade = nodes.begin(old, config(nextWorkers, "127.0.0.1:0", "new"));
        expect("old", send(address));

        upgrade.pause();
        List<RawClient> waiting = send(address);
        upgrade.release();
        old.stop(Duration.ZERO);

        expect("new", waiting);
        upgrade.successor().reload(config(nextWorkers, "127.0.0.1:0", "reloaded"));
        expect("reloaded", send(address));
    }

    @ParameterizedTest
    @CsvSource({"127.0.0.1, 127.0.0.1", "0.0.0.0, 127.0.0.1", "127.0.0.1, 0.0.0.0"})
    void aFailedSuccessorLosesNothingAndTheNextOneTakesOver(String before, String after) throws Exception {
        int port = ReservedPort.next();
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        Node old = nodes.start(config(1, before + ":" + port, "old"));
        InProcessUpgrade failing = nodes.begin(old, config(2, after + ":" + port, "new"));
        failing.pause();
        List<RawClient> waiting = send(address);
        failing.fail();
        expect("old", waiting);

        InProcessUpgrade upgrade = nodes.begin(old, config(2, after + ":" + port, "new"));
        upgrade.pause();
        upgrade.release();
        expect("new", send(address));
    }

    @Test
    void anAddressThatTheSuccessorDropsServesUntilTheRelease() throws Exception {
        Node old = nodes.start(config(1, "127.0.0.1:0", "old"));
        InetSocketAddress address = old.addresses("web").get(0);
        InProcessUpgrade upgrade = nodes.begin(old, config(1, "127.0.0.2:0", "new"));
        upgrade.pause();
        expect("old", send(address));
        upgrade.release();
        assertThatThrownBy(() -> RawClient.connect(address)).isInstanceOf(ConnectException.class);
    }

    @Test
    void aPortOfAnotherProgramIsRefused() throws Exception {
        int port = ReservedPort.next();
        Node old = nodes.start(config(1, "127.0.0.1:" + port, "old"));
        try (ServerSocket other = new ServerSocket()) {
            other.setOption(StandardSocketOptions.SO_REUSEPORT, true)
                    .bind(new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 2}), port));
            assertThatThrownBy(() -> nodes.begin(old, config(1, "127.0.0.2:" + port, "new")))
                    .hasMessageContaining("in use by another program");
        }
        expect("old", send(old.addresses("web").get(0)));
    }

    @Test
    void upgradesDoNotAddDescriptors() throws Exception {
        Node node = nodes.start(config(2, "127.0.0.1:0", "a"));
        int before = OpenDescriptors.count();
        for (int round = 0; round < 2; round++) {
            node = nodes.upgrade(node, config(2, "127.0.0.1:0", "a"));
        }
        Await.until("the descriptors are back", () -> OpenDescriptors.count() <= before);
    }
}
