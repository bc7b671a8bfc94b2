package io.millrace.proxy.feature.connections;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.Commands;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** An operator finds connections and ends them from the command line. */
@ExtendWith(CleanState.class)
@Tag("lab")
class ConnectionCommandsIT {

    @TempDir
    private Path directory;

    private final List<AutoCloseable> open = new ArrayList<>();
    private final RecordingBackend one = closing(RecordingBackend.start(BackendScript.echo()));
    private final RecordingBackend two = closing(RecordingBackend.start(BackendScript.echo()));
    private final UdpBackend udp = closing(UdpBackend.start("u"));

    ConnectionCommandsIT() throws IOException {}

    private <T extends AutoCloseable> T closing(T each) {
        open.addFirst(each);
        return each;
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
    }

    private String text(String name) {
        return """
                node: { name: %s, workers: 2 }
                admin: { bind: 127.0.0.1:0 }
                listeners:
                  - { name: one, bind: 127.0.0.1:0, protocol: tcp, pool: one }
                  - { name: two, bind: 127.0.0.1:0, protocol: tcp, pool: two }
                  - { name: dns, bind: 127.0.0.1:0, protocol: udp, pool: dns }
                pools:
                  - { name: one, endpoints: [ "%s" ] }
                  - { name: two, endpoints: [ "%s" ] }
                  - { name: dns, endpoints: [ "%s" ] }
                """.formatted(name, one.address(), two.address(), udp.endpoint());
    }

    private AdminNode start(String name, String more) throws Exception {
        return closing(AdminNode.start(Files.createDirectory(directory.resolve(name)), text(name) + more));
    }

    private RawClient connect(AdminNode node, String listener, String from) throws IOException {
        InetSocketAddress to = node.node().addresses(listener).getFirst();
        return echo(closing(RawClient.over(new Socket(to.getAddress(), to.getPort(), IpLiteral.parseOrNull(from), 0))));
    }

    private static RawClient echo(RawClient client) throws IOException {
        assertThat(client.send("a").readExactly(1)).containsExactly('a');
        return client;
    }

    private static String ctl(AdminNode node, int exitCode, String words) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        String line = "ctl " + words + " --address 127.0.0.1:"
                + node.admin().address().getPort();
        assertThat(Commands.execute(out, out, line.split(" ", -1)))
                .as(text::toString)
                .isEqualTo(exitCode);
        return text.toString();
    }

    private static int nodesThatReply(AdminNode node) {
        try {
            return node.change("/connections/disconnect", "{\"client\": \"192.0.2.1\"}")
                    .at("/nodes")
                    .size();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long idOf(AdminNode node, String listener) throws IOException {
        return node.json("/connections?listener=" + listener)
                .at("/connections/0/id")
                .asLong();
    }

    @Test
    void filtersListAndEndTheSameConnections() throws Exception {
        AdminNode node = start("lb", "");
        RawClient first = connect(node, "one", "127.0.0.1");
        RawClient second = connect(node, "one", "127.0.0.2");
        RawClient third = connect(node, "two", "127.0.0.2");
        closing(UdpClient.of(node.node().addresses("dns").getFirst())).ask("q");

        assertThat(ctl(node, 0, "connections")).hasLineCount(5).contains(udp.endpoint(), "" + idOf(node, "dns"));
        assertThat(ctl(node, 0, "connections --limit 1")).contains("4 are open");
        assertThat(ctl(node, 0, "connections --client 127.0.0.2/31")).hasLineCount(3);
        assertThat(ctl(node, 0, "connections --listener two")).hasLineCount(2).contains(two.address());
        String both = " --client 127.0.0.2 --endpoint one/" + one.address();
        assertThat(ctl(node, 0, "connections" + both)).hasLineCount(2);

        assertThat(ctl(node, 0, "disconnect --reason stuck" + both)).isEqualTo("ended 1 connection\n");
        assertThat(second.ending()).isEqualTo(Ending.RESET);
        echo(first);
        echo(third);

        long id = idOf(node, "one");
        assertThat(ctl(node, 0, "disconnect --id " + id)).isEqualTo("ended 1 connection\n");
        assertThat(first.ending()).isEqualTo(Ending.RESET);
        assertThat(ctl(node, 1, "disconnect --id " + id)).contains("no connection with ID " + id);
        assertThat(ctl(node, 0, "disconnect --id " + idOf(node, "dns"))).isEqualTo("ended 1 connection\n");
        assertThat(ctl(node, 0, "disconnect --client ::/0")).isEqualTo("ended 0 connections\n");

        node.edit(text("lb").replace(two.address(), one.address()));
        node.change("/reload", "{}");
        assertThat(ctl(node, 0, "disconnect --endpoint " + two.address())).isEqualTo("ended 1 connection\n");
        assertThat(third.ending()).isEqualTo(Ending.RESET);
        assertThat(ctl(node, 0, "events")).contains("client 127.0.0.2/32 and endpoint one/" + one.address(), "stuck");
        assertThat(node.get("/metrics").text()).contains("millrace_admin_disconnected_total 4");
    }

    @Test
    void aWrongFilterEndsNothing() throws Exception {
        AdminNode node = start("lb", "");
        RawClient client = connect(node, "one", "127.0.0.1");

        assertThat(ctl(node, 2, "disconnect")).contains("no filter");
        assertThat(node.post("/connections/disconnect", "{}").status()).isEqualTo(400);
        assertThat(node.post("/connections/disconnect", "{\"client\": \"127.0.0.1\", \"endpont\": \"a\"}")
                        .status())
                .isEqualTo(400);
        assertThat(ctl(node, 2, "disconnect --id 0")).contains("ID 0");
        assertThat(ctl(node, 2, "disconnect --id 7 --client 127.0.0.1")).contains("another filter");
        assertThat(ctl(node, 2, "disconnect --client=")).contains("expected: an IP address");
        assertThat(ctl(node, 2, "disconnect --client 127.0.0.1/8")).contains("127.0.0.0/8");
        for (String wrong : List.of("", "one", "one/", "one/db.example:1", "/" + one.address())) {
            assertThat(ctl(node, 2, "disconnect --endpoint=" + wrong)).contains("db/10.0.0.5:5432");
        }
        assertThat(ctl(node, 1, "disconnect --endpoint one/127.0.0.1")).contains("no such endpoint", "with its port");
        assertThat(ctl(node, 1, "disconnect --endpoint two/" + one.address())).contains("no such endpoint");
        assertThat(ctl(node, 1, "disconnect --client 127.0.0.1 --scope cluster"))
                .contains("cluster");
        assertThat(ctl(node, 1, "connections --listener three")).contains("no such listener");
        echo(client);
    }

    @Test
    @Tag("cluster")
    void aClusterEndsThemOnEveryNodeButAnIdOnlyOnItsOwn() throws Exception {
        List<String> peers = List.of("127.0.0.1:" + ReservedPort.next(), "127.0.0.1:" + ReservedPort.next());
        AdminNode a = start("a", "cluster: { bind: %s, peers: %s }".formatted(peers.getFirst(), peers));
        AdminNode b = start("b", "cluster: { bind: %s, peers: %s }".formatted(peers.getLast(), peers));
        Await.until("both reply", () -> nodesThatReply(a) == 2);
        connect(a, "one", "127.0.0.1");
        RawClient remote = connect(b, "one", "127.0.0.1");

        ctl(a, 1, "disconnect --id " + idOf(b, "one"));
        assertThat(ctl(a, 0, "disconnect --client 127.0.0.1 --scope node")).contains("(a: 1)", "only this node");
        echo(remote);

        connect(a, "one", "127.0.0.1");
        assertThat(ctl(a, 0, "disconnect --endpoint " + one.address())).isEqualTo("ended 2 connections (a: 1, b: 1)\n");
        assertThat(remote.ending()).isEqualTo(Ending.RESET);

        open.remove(b);
        b.close();
        assertThat(ctl(a, 1, "disconnect --client 127.0.0.1")).contains("not confirmed by b: ");
    }
}
