package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestTransport;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The script of {@code docs/tasks/DEPLOY.md} replaces every server behind two nodes, under load. */
@Tag("cluster")
class DeploymentIT {

    private static final String POST = "POST /order HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nhi";
    private static final List<String> LISTENERS = List.of("web", "raw");

    @TempDir
    private Path directory;

    @AutoClose
    private final Background background = new Background();

    private List<Integer> ports;
    private List<String> peers;
    private final Map<Integer, RecordingBackend> servers = new ConcurrentHashMap<>();
    private final List<AdminNode> nodes = new ArrayList<>();

    /** Which listener of which node has relayed which response, or what went wrong. */
    private final Set<String> seen = ConcurrentHashMap.newKeySet();

    private volatile boolean loading = true;

    @AfterEach
    void stop() throws IOException {
        loading = false;
        nodes.forEach(AdminNode::close);
        for (RecordingBackend server : servers.values()) {
            server.close();
        }
    }

    @Test
    void losesNoRequestAndSendsNoneToTheBackupZone() throws Exception {
        ports = List.of(ReservedPort.next(), ReservedPort.next(), ReservedPort.next());
        peers = List.of("127.0.0.1:" + ReservedPort.next(), "127.0.0.1:" + ReservedPort.next());
        for (int port : ports) {
            startServer(port, "old");
        }
        List<Future<Void>> clients = new ArrayList<>();
        for (int index = 0; index < peers.size(); index++) {
            String name = "n" + index;
            AdminNode node = AdminNode.start(Files.createDirectory(directory.resolve(name)), config(name, index));
            nodes.add(node);
            for (String listener : LISTENERS) {
                for (int client = 0; client < 4; client++) {
                    InetSocketAddress address = node.node().addresses(listener).getFirst();
                    clients.add(background.start(() -> load(name + " " + listener, address)));
                }
            }
        }
        Await.until("load on both old servers", () -> seen.containsAll(responses("old")));

        try (ChildProcess script = startScript()) {
            for (int port : ports) {
                script.awaitLine(("replacing 127.0.0.1:" + port)::equals);
                servers.get(port).close();
                Files.createFile(directory.resolve("stopped-" + port));
                // Each command of the script starts a JVM beside the load.
                Await.until(
                        Duration.ofMinutes(1),
                        () -> "restore waits",
                        () -> nodes.getFirst().node().context().waits().waiting() == 1);
                // The new version starts slowly: long enough for a check to fail.
                Pace.pause(Duration.ofMillis(500));
                startServer(port, "new");
            }
            assertThat(script.awaitExit(60)).as("%s", script.lines()).isZero();
        }
        Await.until("load on both new servers", () -> seen.containsAll(responses("new")));
        loading = false;
        for (Future<Void> client : clients) {
            Background.result(client);
        }

        assertThat(seen).containsExactlyInAnyOrderElementsOf(responses("old", "new"));
        for (AdminNode node : nodes) {
            assertThat(node.json("/events").toString()).doesNotContain("FAILOVER", "ENDPOINT_DOWN");
            assertThat(node.json("/overrides").at("/overrides")).isEmpty();
        }
    }

    /** Those of the two primary servers, through each listener of each node. */
    private List<String> responses(String... versions) {
        List<String> all = new ArrayList<>();
        for (String path : List.of("n0 web", "n0 raw", "n1 web", "n1 raw")) {
            for (String version : versions) {
                ports.subList(0, 2).forEach(port -> all.add(path + " 200 " + version + " " + port));
            }
        }
        return all;
    }

    private String config(String name, int index) {
        String pool = """
                  - name: %%s
                    health-check: { type: http, timeout: 10s }
                    zones:
                      - { name: a, endpoints: [ 127.0.0.1:%d, 127.0.0.1:%d ] }
                      - { name: b, role: backup, endpoints: [ 127.0.0.1:%d ] }
                """.formatted(ports.toArray());
        return """
                node: { name: %s, workers: 1, transport: %s }
                admin: { bind: 127.0.0.1:0 }
                cluster: { bind: %s, peers: %s }
                listeners:
                  - { name: web, bind: 127.0.0.1:0, protocol: http, pool: web, access-log: off }
                  - { name: raw, bind: 127.0.0.1:0, protocol: tcp, pool: raw, access-log: off }
                pools:
                """.formatted(name, TestTransport.name(), peers.get(index), peers)
                + pool.formatted("web")
                + pool.formatted("raw");
    }

    /** Its responses take long enough that some are always in flight when it is taken out. */
    private void startServer(int port, String version) throws IOException {
        servers.put(port, RecordingBackend.startAt("127.0.0.1", port, BackendScript.http(request -> {
            Pace.pause(Duration.ofMillis(request.method().equals("POST") ? 300 : 0));
            return Answers.ok(version + " " + port);
        })));
    }

    private Void load(String path, InetSocketAddress address) {
        while (loading) {
            try (RawClient client = RawClient.connect(address)) {
                for (int request = 0; request < 3; request++) {
                    WireResponse response = client.exchange(POST);
                    seen.add(path + " " + response.status() + " " + response.text());
                }
            } catch (IOException | AssertionError lost) {
                seen.add(path + " " + lost);
            }
        }
        return null;
    }

    private ChildProcess startScript() throws IOException {
        String page = Files.readString(Path.of("..", "docs", "tasks", "DEPLOY.md"));
        program(
                "deploy.sh",
                Pattern.compile("(?s)```sh\n(#!.*?)```")
                        .matcher(page)
                        .results()
                        .findFirst()
                        .orElseThrow()
                        .group(1));
        program("replace.sh", """
                #!/bin/sh
                echo "replacing $1"
                until [ -e "stopped-${1#*:}" ]; do sleep 0.01; done
                """);
        program("sudo", "#!/bin/sh\nexec \"$@\"\n");
        program("millrace", """
                #!/bin/sh
                exec '%s/bin/java' %s -cp '%s' io.millrace.proxy.cli.Main "$@" --address 127.0.0.1:%d
                """.formatted(
                        System.getProperty("java.home"),
                        MillraceProgram.QUICK_START,
                        System.getProperty("java.class.path"),
                        nodes.getFirst().admin().address().getPort()));
        return Shell.HOST.start(
                "cd \"$1\"; PATH=$1:$PATH exec sh deploy.sh 127.0.0.1:$2 127.0.0.1:$3 127.0.0.1:$4",
                directory,
                ports.get(0),
                ports.get(1),
                ports.get(2));
    }

    private void program(String name, String text) throws IOException {
        Files.setPosixFilePermissions(
                Files.writeString(directory.resolve(name), text), PosixFilePermissions.fromString("rwx------"));
    }
}
