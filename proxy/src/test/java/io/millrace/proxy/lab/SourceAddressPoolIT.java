package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.egress.LinkUse;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.TestTransport;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Source ports and lost packets, in a network namespace of its own. */
@Tag("traffic")
class SourceAddressPoolIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    @Test
    void addressPoolsAndFailingLinks() throws Exception {
        try (ChildProcess child = new ChildProcess(
                Map.of(),
                "unshare",
                "-rn",
                "sh",
                "-c",
                "ip link set lo up && exec \"$@\"",
                "sh",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-ea",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
                "-Dmillrace.test.transport=" + TestTransport.name(),
                "-cp",
                System.getProperty("java.class.path"),
                Inside.class.getName())) {
            assertThat(child.awaitExit(120)).as("%s", child.lines()).isZero();
        }
    }

    /** Runs inside the namespace; a failed check ends the process with exit code 1. */
    static final class Inside {
        private static final int BACKEND_PORT = 8080;

        /** Below both ephemeral port ranges, in which earlier connections may still be in TIME_WAIT. */
        private static final int FIRST_CLIENT_PORT = 10_000;

        private Inside() {}

        public static void main(String[] arguments) throws Exception {
            failingLinksGiveWay();
            Files.writeString(Path.of("/proc/sys/net/ipv4/ip_local_port_range"), "20000 20999");
            threeAddressesHoldThreePortRanges();
        }

        private static void run(String command) throws Exception {
            Process process = new ProcessBuilder("sh", "-c", "PATH=$PATH:/usr/sbin; " + command)
                    .inheritIO()
                    .start();
            assertThat(process.waitFor()).as(command).isZero();
        }

        /** The marked link loses its packets, and the other primary loses its address. */
        private static void failingLinksGiveWay() throws Exception {
            run("ip address add 10.9.0.1/32 dev lo; nft 'add table ip t; add chain ip t c { type filter hook input"
                    + " priority 0; }; add rule ip t c meta mark 7 counter drop'");
            try (RecordingBackend backend = RecordingBackend.start(connection -> {
                        connection.requestOrNull();
                        connection.send(
                                Answers.ok(connection.peer().getAddress().getHostAddress()));
                    });
                    TestNode node = TestNode.start(1, """
                            links:
                              - { name: silent, mark: 7 }
                              - { name: gone, source: 10.9.0.1 }
                              - { name: vpn, source: 127.0.3.1 }
                            listeners:
                              - { name: web, bind: "127.0.0.1:0", protocol: tcp, pool: quick }
                              - { name: slow, bind: "127.0.0.1:0", protocol: tcp, pool: slow }
                            pools:
                              - { name: quick, via: { primary: [ silent, gone ], backup: vpn }, endpoints: "%1$s" }
                              - name: slow
                                timeouts: { connect: 1h }
                                via: { primary: silent, backup: vpn }
                                endpoints: "%1$s"
                            """.formatted(backend.address()))) {
                run("ip address del 10.9.0.1/32 dev lo");
                assertThat(node.exchange(GET).text()).isEqualTo("127.0.3.1");
                assertThat(node.meter("millrace.link.connect.failures", "link", "silent"))
                        .isEqualTo(1);
                assertThat(node.meter("millrace.link.ports.exhausted", "link", "gone"))
                        .isZero();
                Endpoint quick =
                        node.node().inForce().pools().get(0).endpoints().get(0);
                assertThat(quick.connectFailures().sum()).isZero();
                assertThat(quick.passOver().inUse()).isTrue();

                Endpoint slow = node.node().inForce().pools().get(1).endpoints().get(0);
                try (RawClient client = RawClient.connect(node.address("slow"))) {
                    client.send(GET);
                    Await.until("a connect", () -> node.meter("millrace.link.connections", "link", "silent") == 1);
                    slow.linksOrNull().publish(link -> link.name().equals("vpn") ? LinkUse.ACTIVE : LinkUse.DOWN);
                    assertThat(client.response().text()).isEqualTo("127.0.3.1");
                }
            }
        }

        private static void threeAddressesHoldThreePortRanges() throws Exception {
            List<Socket> held = new ArrayList<>();
            Map<String, Integer> bySource = new HashMap<>();
            try (ServerSocket backend = new ServerSocket(BACKEND_PORT, 4096, InetAddress.getLoopbackAddress());
                    TestNode node = TestNode.start(1, """
                            links:
                              - { name: first, source: 127.0.1.1 }
                              - { name: line, source: [ 127.0.1.1, 127.0.1.2, 127.0.1.3 ] }
                            listeners:
                              - { name: web, bind: "127.0.0.1:80", protocol: tcp, pool: all }
                              - { name: head-start, bind: "127.0.0.1:81", protocol: tcp, pool: first }
                            pools:
                              - { name: first, via: first, endpoints: "127.0.0.1:8080" }
                              - { name: all, via: line, endpoints: "127.0.0.1:8080" }
                            """)) {
                backend.setSoTimeout(20_000);
                // The first address gets a head start, so that it runs out while the others have room.
                for (int i = 0; i < 2900; i++) {
                    Socket client = new Socket();
                    held.add(client);
                    client.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), FIRST_CLIENT_PORT + i));
                    client.connect(node.address(i < 500 ? "head-start" : "web"));
                    Socket accepted = backend.accept();
                    held.add(accepted);
                    bySource.merge(accepted.getInetAddress().getHostAddress(), 1, Integer::sum);
                }
                assertThat(bySource).hasSize(3).containsEntry("127.0.1.1", 1000);
                String[] full = {"link", "line", "source", "127.0.1.1"};
                assertThat(node.meter("millrace.link.ports.used", full)).isEqualTo(1000);
                assertThat(node.meter("millrace.link.ports.limit", full)).isEqualTo(1000);
                assertThat(node.meter("millrace.link.ports.exhausted", full)).isPositive();
                Await.until("the alarm", () -> kinds(node).contains(Kind.PORTS_LOW));
                for (Socket socket : held) {
                    socket.close();
                }
                Await.until("free ports", () -> node.meter("millrace.link.ports.used", full) == 0);
            }
        }

        private static List<Kind> kinds(TestNode node) {
            return node.node().health().transitions().stream()
                    .map(Transition::kind)
                    .toList();
        }
    }
}
