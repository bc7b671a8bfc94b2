package io.millrace.proxy.feature.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.Commands;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code millrace ctl clients} in a cluster. */
@NullMarked
@Tag("admin")
final class ClientsCommandIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    private final List<String> peers = List.of("127.0.0.1:" + ReservedPort.next(), "127.0.0.1:" + ReservedPort.next());
    private final Path directory;

    ClientsCommandIT(@TempDir Path directory) throws Exception {
        this.directory = directory;
    }

    private AdminNode start(int number) throws Exception {
        return AdminNode.start(Files.createDirectory(directory.resolve("n" + number)), """
                node: { name: n%d, workers: 1, state-dir: off }
                admin: { bind: 127.0.0.1:0 }
                cluster: { bind: %s, peers: %s }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, access-log: off, respond: { body: a } } ]
                """.formatted(
                        number, peers.get(number), peers));
    }

    private static String ctl(AdminNode node, String options, int exitCode) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        String line =
                "ctl clients --address 127.0.0.1:" + node.admin().address().getPort() + " " + options;
        assertThat(Commands.execute(out, out, line.split(" ", -1)))
                .as("%s", text)
                .isEqualTo(exitCode);
        return text.toString();
    }

    private static double running(AdminNode node) {
        return node.node()
                .meters()
                .get("millrace.clients.counts.active")
                .gauge()
                .value();
    }

    @Test
    void aTunnelCountsForItsRealClientAlsoAfterAnUpgrade() throws Exception {
        try (RecordingBackend chat = RecordingBackend.start(BackendScript.onceAndHold(
                        "HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n"));
                AdminNode old = AdminNode.start(directory, """
                        node: { workers: 1, state-dir: off }
                        admin: { bind: 127.0.0.1:0 }
                        listeners:
                          - { name: web, bind: "127.0.0.1:%d", protocol: http, access-log: off, pool: chat,
                              forwarded: { trusted-proxies: 127.0.0.1 } }
                        pools: [ { name: chat, health-check: off, endpoints: [ "%s" ] } ]
                        """.formatted(ReservedPort.next(), chat.address()));
                RawClient proxy = RawClient.connect(old.node().addresses("web").getFirst())) {
            proxy.send("GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\n"
                            + "X-Forwarded-For: 203.0.113.7\r\n\r\n")
                    .reader()
                    .responseHead();
            String row = "203.0.113.7 +100 % +1 +0 +0 B +0\n";

            assertThat(ctl(old, "--for 1s", 0)).containsPattern(row);
            try (AdminNode successor = old.upgrade()) {
                assertThat(ctl(successor, "--for 1s", 0)).containsPattern(row);
            }
        }
    }

    @Test
    void addsUpAllNodesAndStopsThemWhenItsCallerLeaves() throws Exception {
        try (AdminNode n0 = start(0);
                AdminNode n1 = start(1);
                RawClient one = RawClient.connect(n0.node().addresses("web").getFirst());
                RawClient other = RawClient.connect(n1.node().addresses("web").getFirst())) {
            one.exchange(GET);
            other.exchange(GET);
            var nodes = n0.node()
                    .decisions()
                    .calls()
                    .register("test/1", NodeCounts.Finish.class, NodeCounts.Finish.class, same -> same);
            Await.until("the cluster", () -> nodes.nodes().contains("n1"));

            assertThat(ctl(n0, "--for 1s --by connections", 0))
                    .containsPattern("127.0.0.1 +100 % +0 +0 +0 B +2\n")
                    .contains(" s on n0, n1");
            assertThat(n0.json("/clients?for=1s&by=connections&scope=node")
                            .at("/clients/0/connections")
                            .asInt())
                    .isOne();
            assertThat(n0.json("/events?after=0").findValuesAsString("event")).containsOnlyOnce("CLIENTS_COUNTED");
            assertThat(ctl(n0, "--for 2m", 2)).contains("1s..1m");
            assertThat(ctl(n0, "--by size", 2)).contains("requests, errors, bytes, connections");

            try (RawClient caller = RawClient.connect(n0.admin().address())) {
                caller.send("GET /clients?for=1m HTTP/1.1\r\nHost: localhost\r\n\r\n");
                Await.until("the peer counts", () -> running(n1) == 1);
            }
            Await.until("both have stopped", () -> running(n0) + running(n1) == 0);
        }
    }
}
