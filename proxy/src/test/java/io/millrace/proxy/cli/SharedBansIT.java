package io.millrace.proxy.cli;

import static io.millrace.proxy.cli.BansIT.BANNED;
import static io.millrace.proxy.cli.BansIT.GET;
import static io.millrace.proxy.cli.BansIT.OTHER;
import static io.millrace.proxy.cli.BansIT.connect;
import static io.millrace.proxy.cli.BansIT.isServed;
import static io.millrace.proxy.cli.ReloadRig.ctl;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.lab.JsonApi;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ReservedPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Bans in a cluster of two nodes. */
@Tag("cluster")
class SharedBansIT {

    @TempDir
    private Path directory;

    private final List<Integer> clusterPorts = twoPorts();
    private final List<Integer> webPorts = twoPorts();
    private final List<Integer> adminPorts = twoPorts();

    SharedBansIT() throws IOException {}

    private static List<Integer> twoPorts() throws IOException {
        return List.of(ReservedPort.next(), ReservedPort.next());
    }

    private String text(int node) {
        List<String> peers =
                clusterPorts.stream().map(port -> "127.0.0.1:" + port).toList();
        return """
                node: { name: n%d, workers: 1, state-dir: state }
                admin: { bind: 127.0.0.1:%d }
                cluster: { bind: %s, peers: %s }
                listeners: [ { name: web, bind: 127.0.0.1:%d, protocol: http, respond: { body: ok }, access-log: off } ]
                """.formatted(node, adminPorts.get(node), peers.get(node), peers, webPorts.get(node));
    }

    private Path home(int node) throws IOException {
        return Files.createDirectories(directory.resolve("n" + node));
    }

    private AdminNode start(int node) throws Exception {
        return AdminNode.start(home(node), text(node));
    }

    private MillraceProcess run(int node) throws Exception {
        Path file = Files.writeString(home(node).resolve("lb.yaml"), text(node));
        MillraceProcess process = new MillraceProcess("run", file.toString());
        process.awaitLine(line -> line.contains("listener web"));
        Await.until("it serves", () -> isServed(OTHER, web(node), GET));
        return process;
    }

    private InetSocketAddress web(int node) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), webPorts.get(node));
    }

    @Test
    void aBanEndsTheConnectionsOnTheOtherNodeAndSurvivesKill() throws Exception {
        try (MillraceProcess n0 = run(0);
                MillraceProcess n1 = run(1);
                RawClient client = connect(BANNED, web(1))) {
            client.exchange(GET);

            String response = new JsonApi("http://127.0.0.1:" + adminPorts.get(0), null)
                    .call("POST", "/bans", "{\"address\": \"" + BANNED + "\"}");

            assertThat(response).contains("\"confirmed\":[\"n0\",\"n1\"]", "\"stored\":true");
            assertThat(isServed(BANNED, web(1), GET)).isFalse();
            assertThat(client.ending()).isEqualTo(Ending.FIN);
            for (MillraceProcess node : List.of(n0, n1)) {
                node.signal("KILL");
                node.awaitExit();
            }
        }
        for (int node : List.of(1, 0)) {
            try (MillraceProcess alone = run(node)) {
                assertThat(isServed(BANNED, web(node), GET)).isFalse();
                alone.signal("KILL");
                alone.awaitExit();
            }
        }
    }

    @Test
    void aNodeThatReturnsGetsTheBansAndUnbansThatItMissed() throws Exception {
        try (AdminNode n0 = start(0)) {
            try (AdminNode n1 = start(1)) {
                assertThat(ctl(n1, 0, "ban " + BANNED)).contains("confirmed by n0, n1");
            }
            assertThat(ctl(n0, 0, "unban " + BANNED)).contains("not confirmed by n1");
            ctl(n0, 0, "ban " + OTHER);

            try (AdminNode n1 = start(1)) {
                assertThat(Stream.of(n0, n1))
                        .allSatisfy(node -> assertThat(node.json("/bans").findValuesAsString("address"))
                                .containsExactly(OTHER));
                assertThat(isServed(OTHER, web(1), GET)).isFalse();
            }
        }
    }

    @Test
    void aBanOfOneNodeStaysThereUntilTheClusterReplacesIt() throws Exception {
        try (AdminNode n0 = start(0);
                AdminNode n1 = start(1)) {
            assertThat(ctl(n0, ExitCode.FAILED, "ban 127.0.0.1")).contains("a node of the cluster");

            assertThat(ctl(n0, 0, "ban " + BANNED + " --scope node")).contains("only this node");
            assertThat(isServed(BANNED, web(0), GET)).isFalse();
            assertThat(isServed(BANNED, web(1), GET)).isTrue();

            ctl(n1, 0, "ban " + BANNED);
            assertThat(ctl(n0, ExitCode.FAILED, "unban " + BANNED + " --scope node"))
                    .contains("applies to the whole cluster");
            ctl(n1, 0, "unban " + BANNED);
            assertThat(isServed(BANNED, web(0), GET)).isTrue();
        }
    }
}
