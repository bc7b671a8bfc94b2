package io.millrace.proxy.control.admin;

import io.millrace.proxy.node.Node;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.SwitchableCheck;
import io.millrace.proxy.testing.TestTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** A primary and a backup zone with manual failback, and the nodes in front of them. */
public final class TwoZones implements AutoCloseable {

    public final SwitchableCheck primaryCheck = new SwitchableCheck();
    public final SwitchableCheck backupCheck = new SwitchableCheck();
    private final RecordingBackend primary = RecordingBackend.start(BackendScript.ok("primary"));
    private final RecordingBackend backup = RecordingBackend.start(BackendScript.ok("backup"));
    private final List<AdminNode> running = new ArrayList<>();
    private final Path directory;

    public TwoZones(Path directory) throws IOException {
        this.directory = directory;
    }

    /** The admin path of the backup's endpoint. */
    public String backupPath() {
        return "/pools/app/endpoints/" + backup.address();
    }

    /** A node with a state directory of its own, and pool {@code app} last, so that more pools can be appended. */
    public String text(String name, String sections) {
        return """
                node: { name: %s, workers: 1, transport: %s, state-dir: state }
                admin: { bind: 127.0.0.1:0 }
                %s
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: app, access-log: off } ]
                pools:
                  - name: app
                    health-check: { type: http, interval: 50ms, timeout: 10s, rise: 1, fall: 1 }
                    failover: { failback: manual, overprovisioning: off, slow-start: 0s }
                    zones:
                      - { name: a, role: primary, endpoints: [ { address: "%s", check-port: %d } ] }
                      - { name: b, role: backup, endpoints: [ { address: "%s", check-port: %d } ] }
                """.formatted(
                        name,
                        TestTransport.name(),
                        sections,
                        primary.address(),
                        primaryCheck.port(),
                        backup.address(),
                        backupCheck.port());
    }

    Path stateDirectory(String name) {
        return directory.resolve(name).resolve("state");
    }

    public AdminNode start(String name, String text) throws Exception {
        AdminNode node = AdminNode.start(Files.createDirectories(directory.resolve(name)), text);
        running.add(node);
        return node;
    }

    public void stop(AdminNode... nodes) {
        for (AdminNode node : nodes) {
            running.remove(node);
            node.close();
        }
    }

    /** Fails the primary until {@code nodes} have a hold, and lets it recover. */
    void failOverAndRecover(AdminNode... nodes) {
        for (AdminNode node : nodes) {
            awaitValue(node, "/pools/app", "/zones/0/endpoints/0/health", "up");
            awaitValue(node, "/pools/app", "/zones/1/endpoints/0/health", "up");
        }
        primaryCheck.passes(false);
        for (AdminNode node : nodes) {
            awaitValue(node, "/overrides", "/holds/0/pool", "app");
            awaitValue(node, "/pools/app", "/zones/0/endpoints/0/health", "down");
        }
        primaryCheck.passes(true);
        for (AdminNode node : nodes) {
            awaitValue(node, "/pools/app", "/mayFailBack", "true");
        }
    }

    /** The routing follows a moment after the first health checks. A drill that starts before it has no traffic to move. */
    public static void awaitRoutingToPrimary(Node node) {
        Await.until(
                "the primary has the traffic",
                () -> node.health().pools().get(0).members().get(0).share() > 0);
    }

    public static String whoServes(AdminNode node) {
        try (RawClient client = RawClient.connect(node.node().addresses("web").get(0))) {
            return client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").text();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static JsonNode read(AdminNode node, String path, String pointer) {
        try {
            return node.json(path).at(pointer);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits for a member of a response. A missing one has the empty text. */
    public static void awaitValue(AdminNode node, String path, String pointer, String value) {
        Await.until(
                path + " has " + pointer + " = " + value,
                () -> read(node, path, pointer).asString().equals(value));
    }

    @Override
    public void close() throws IOException {
        running.forEach(AdminNode::close);
        primaryCheck.close();
        backupCheck.close();
        primary.close();
        backup.close();
    }
}
