package io.millrace.proxy.cli;

import static io.millrace.proxy.control.admin.TwoZones.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestTransport;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** What {@code ctl} does and prints while a server behind two nodes is replaced. */
@Tag("lab")
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_", "FAILOVER", "POOL_EMPTY", "PANIC_ENTERED"})
class ReplaceServerIT {

    @TempDir
    private Path directory;

    private final List<AdminNode> nodes = new ArrayList<>();
    private RecordingBackend server;
    private RecordingBackend other;
    private RecordingBackend backup;
    private String target;
    private String path;

    @BeforeEach
    void startBackends() throws Exception {
        server = RecordingBackend.start(BackendScript.echo());
        other = RecordingBackend.start(BackendScript.echo());
        backup = RecordingBackend.start(BackendScript.echo());
        target = "app/" + server.address();
        path = "/pools/app/endpoints/" + server.address();
    }

    /** No check is due by itself within a test, so each result after the first is from an early check. */
    private void startNodes() throws Exception {
        List<String> peers = List.of("127.0.0.1:" + ReservedPort.next(), "127.0.0.1:" + ReservedPort.next());
        for (int i = 0; i < peers.size(); i++) {
            String text = """
                    node: { name: lb%d, workers: 1, transport: %s, state-dir: off }
                    admin: { bind: 127.0.0.1:0 }
                    cluster: { bind: %s, peers: %s, overrides: shared }
                    listeners: [ { name: in, bind: 127.0.0.1:0, protocol: tcp, pool: app, access-log: off } ]
                    pools:
                      - name: app
                        health-check: { type: tcp, interval: 1m, fast-interval: 100ms, timeout: 10s }
                        zones:
                          - { name: a, role: primary, endpoints: [ "%s", "%s" ] }
                          - { name: b, role: backup, endpoints: [ "%s" ] }
                    """.formatted(
                    i, TestTransport.name(), peers.get(i), peers, server.address(), other.address(), backup.address());
            nodes.add(AdminNode.start(Files.createDirectory(directory.resolve("lb" + i)), text));
        }
        for (AdminNode node : nodes) {
            awaitValue(node, "/pools/app", "/zones/0/available", "2");
            awaitValue(node, "/pools/app", "/zones/1/available", "1");
        }
    }

    @AfterEach
    void stop() throws Exception {
        nodes.forEach(AdminNode::close);
        server.close();
        other.close();
        backup.close();
    }

    /** The output of a command on the first node, which must succeed. */
    private String ctl(String... words) {
        List<String> line = new ArrayList<>(List.of("ctl"));
        line.addAll(List.of(words));
        line.addAll(List.of(
                "--address", "127.0.0.1:" + nodes.getFirst().admin().address().getPort()));
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        assertThat(Commands.execute(out, out, line.toArray(String[]::new)))
                .as(text::toString)
                .isZero();
        return text.toString();
    }

    @Test
    void restoreReturnsWhenAllNodesHaveCheckedTheServer() throws Exception {
        startNodes();
        ctl("maintain", target);
        server.refuse();
        ctl("drain", target);
        for (AdminNode node : nodes) {
            awaitValue(node, path, "/health", "down");
        }
        server.comeBack();

        assertThat(ctl("restore", target)).doesNotContain("warning", "down");
        for (AdminNode node : nodes) {
            assertThat(node.json(path).at("/availability").asString()).isEqualTo("available");
            assertThat(node.json("/events").toString()).doesNotContainIgnoringCase("failover");
        }

        ctl("maintain", "a");
        server.refuse();
        assertThat(ctl("restore", "a"))
                .contains("warning: still DOWN on lb0: " + target + "\n", "still DOWN on lb1: " + target + "\n");
    }

    @Test
    void theOutputSpeaksOfAllNodes() throws Exception {
        startNodes();
        ctl("drain", "app/" + other.address());
        try (RawClient client =
                RawClient.connect(nodes.get(1).node().addresses("in").get(0))) {
            client.send("x");
            awaitValue(nodes.get(1), path, "/inFlight", "1");
            assertThat(ctl("drain", target, "--scope", "node"))
                    .contains("only this node, lb0, has the change; use --scope cluster for all nodes");
            assertThat(ctl("maintain", "a"))
                    .contains("in flight in the cluster: 1 (lb0: 0, lb1: 1)")
                    .doesNotContain("only this node");
        }
    }

    @Test
    @Tag("cluster")
    void aPeerThatDoesNotReplyIsUnknown() throws Exception {
        startNodes();
        // Release 0.5.0 has no listener for the topic.
        nodes.get(1).node().decisions().store().shared().messages().listen(15, (_, _) -> {});
        assertThat(ctl("drain", target))
                .contains("confirmed by lb0, lb1", "in flight in the cluster: unknown (lb0: 0, lb1: unknown)");
    }

    @Test
    @Tag("admin")
    void onlyARequestThatAsksForItIsRefusedTheLastEndpoint() throws Exception {
        startNodes();
        AdminNode node = nodes.getFirst();
        ctl("drain", "b");
        node.change("/zones/a", "{\"state\": \"draining\"}");
        node.change(path, "{\"state\": \"ready\"}");
        assertThat(node.post(path + "/restore", "{\"force\": false}").status()).isEqualTo(422);
        assertThat(node.post(path, "{\"weight\": 0, \"force\": false}").text())
                .contains("pool app would have no healthy endpoint in service");
        assertThat(node.json(path).at("/availability").asString()).isEqualTo("available");

        assertThat(ctl("drain", target)).contains("draining", "warning: ");
    }
}
