package io.millrace.proxy.cli;

import static io.millrace.proxy.cli.ReloadRig.ctl;
import static io.millrace.proxy.cli.ReloadRig.ctlInBackground;
import static io.millrace.proxy.cli.ReloadRig.get;
import static io.millrace.proxy.cli.ReloadRig.under;
import static io.millrace.proxy.control.admin.TwoZones.awaitValue;
import static io.millrace.proxy.control.admin.TwoZones.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real nodes reload one at a time. */
@Tag("cluster")
class ClusterReloadIT {
    @TempDir
    private Path directory;

    @AutoClose
    private final RecordingBackend old = RecordingBackend.start(BackendScript.ok("old"));

    @AutoClose
    private final RecordingBackend next = RecordingBackend.start(BackendScript.ok("new"));

    private final List<String> peers = List.of(
            "127.0.0.1:" + ReservedPort.next(), "127.0.0.1:" + ReservedPort.next(), "127.0.0.1:" + ReservedPort.next());
    private final List<AdminNode> nodes = new ArrayList<>();

    ClusterReloadIT() throws IOException {}

    private String text(int node, RecordingBackend backend) {
        return """
                node: { name: n%d, workers: 1, transport: %s }
                admin: { bind: 127.0.0.1:0 }
                cluster: { bind: %s, peers: %s }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, access-log: off, routes: [ { match: { path: /a }, pool: app } ] } ]
                pools: [ { name: app, affinity: { table: { on: { header: X-User } } }, endpoints: [ "%s" ] } ]
                """.formatted(node, TestTransport.name(), peers.get(node), peers, backend.address());
    }

    private void start(int count) throws Exception {
        for (int node = 0; node < count; node++) {
            nodes.add(AdminNode.start(Files.createDirectory(directory.resolve("n" + node)), text(node, old)));
            nodes.get(node).edit(text(node, next));
        }
    }

    private void awaitPeers(int count) {
        Await.until(
                "all are heard",
                () -> nodes.get(0)
                                .node()
                                .decisions()
                                .store()
                                .shared()
                                .confirmations(List.of())
                                .size()
                        == count);
    }

    @AfterEach
    void stop() {
        nodes.forEach(AdminNode::close);
    }

    private List<String> whoServes() {
        return nodes.stream().map(node -> get(node, "/a", 0)).toList();
    }

    @Test
    void allNodesKeepAChangeOrNone() throws Exception {
        start(3);
        awaitPeers(2);
        AdminNode first = nodes.get(0);
        AdminNode last = nodes.get(2);

        last.edit(text(2, next) + "nonsense: 1");
        assertThat(ctl(first, 1, "reload --scope cluster")).contains("undone: node n2: ", "nonsense");
        assertThat(first.json("/status").has("lastReload")).isFalse();

        last.edit(text(2, next) + "reload: s3cret");
        assertThat(ctl(first, 1, "reload --scope cluster")).contains("reload: wrong type");
        assertThat(first.json("/status").toString()).doesNotContain("s3cret");

        last.edit(text(2, next).replace("/a", "/b"));
        CompletableFuture<String> reverted = ctlInBackground(first, 1, "reload --scope cluster --guard 2s");
        Runnable clients = () -> IntStream.range(0, 20).forEach(user -> get(last, "/a", user));
        assertThat(under(clients, reverted))
                .contains("undone: node n2: listener web: ", "n0: back on the previous", "n1: back on the previous");
        assertThat(whoServes()).containsOnly("old");
        assertThat(read(first, "/events", "/events").toString()).contains("RELOAD_REVERTED", "node n2");

        last.edit(text(2, next));
        assertThat(ctl(nodes.get(1), 0, "reload --scope cluster --guard off")).contains("the cluster's reload is done");
        assertThat(whoServes()).containsOnly("new");

        ctl(nodes.get(1), 0, "rollback --scope cluster");
        assertThat(whoServes()).containsOnly("old");

        awaitValue(first, "/reload/status", "/cluster/state", "undone");
        CompletableFuture<String> stopped = ctlInBackground(first, 1, "reload --scope cluster --guard 10m");
        awaitValue(last, "/reload/status", "/cluster/nodes/0/step", "watching");
        assertThat(whoServes()).containsExactly("new", "old", "old");
        assertThat(ctl(last, 1, "reload")).contains("a reload of the cluster is under way");
        assertThat(ctl(last, 1, "reload --scope cluster")).contains("a reload of the cluster is under way");
        ctl(last, 0, "rollback");
        assertThat(stopped.join()).contains("undone: by anonymous");
        assertThat(whoServes()).containsOnly("old");
    }
}
