package io.millrace.proxy.cli;

import static io.millrace.proxy.cli.ReloadRig.ctl;
import static io.millrace.proxy.cli.ReloadRig.ctlInBackground;
import static io.millrace.proxy.cli.ReloadRig.get;
import static io.millrace.proxy.cli.ReloadRig.under;
import static io.millrace.proxy.control.admin.TwoZones.awaitValue;
import static io.millrace.proxy.control.admin.TwoZones.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** An operator previews, guards and rolls back reloads of one node. */
@Tag("lab")
class UndoReloadIT {
    private static final String FAILING = "HTTP/1.1 500 Oops\r\nContent-Length: 0\r\n\r\n";

    @TempDir
    private Path directory;

    @AutoClose
    private final RecordingBackend one = RecordingBackend.start(BackendScript.ok("one"));

    @AutoClose
    private final RecordingBackend two = RecordingBackend.start(BackendScript.ok("two"));

    @AutoClose
    private final RecordingBackend broken = RecordingBackend.start(BackendScript.http(request -> FAILING));

    @AutoClose
    private AdminNode node;

    private final String closed = "127.0.0.1:" + ReservedPort.next();
    private final String text = """
            admin: { bind: 127.0.0.1:0 }
            listeners:
              - name: web
                bind: 127.0.0.1:0
                protocol: http
                access-log: off
                routes: [ { match: { path: /api }, pool: app }, { match: { path: /img }, pool: files } ]
              - { name: db, bind: 127.0.0.1:0, protocol: tcp, pool: files, access-log: off }
            pools:
              - { name: files, endpoints: [ "%s" ] }
              - { name: app, affinity: { table: { on: { header: X-User } } }, endpoints: [ "%s", "%s" ] }
            """.formatted(one.address(), one.address(), two.address());

    UndoReloadIT() throws IOException {}

    private List<String> whoServesTheUsers() {
        return IntStream.range(0, 20).mapToObj(user -> get(node, "/api", user)).toList();
    }

    private void awaitSessions() {
        awaitValue(node, "/sessions", "/tables/0/sessions", "20");
    }

    @Test
    void aPreviewShowsTheEffectAndChangesNothing() throws Exception {
        node = AdminNode.start(directory, text);
        whoServesTheUsers();
        IntStream.range(0, 60).forEach(user -> get(node, "/img?token=secret", user));
        awaitSessions();
        JsonNode events = node.json("/events");
        int port = ReservedPort.next();
        node.edit("node: { name: test, workers: 2 }\n"
                + text.replace("/img", "/images")
                        .replace(two.address(), closed)
                        .replace("db, bind: 127.0.0.1:0", "db, bind: 127.0.0.1:" + port));

        assertThat(ctl(node, 0, "reload --preview"))
                .contains(
                        "+ pools[app].endpoints: " + closed,
                        "a sample of 80 recent requests",
                        "75 %, listener web: pool: files -> no route",
                        "1 of 1 fail their check",
                        "app/" + closed + ": L4 refused",
                        "pool app: 10",
                        "needs millrace upgrade, because a reload cannot change it: node.workers",
                        "listener db: 127.0.0.1:0 would be closed")
                .doesNotContain("secret");

        assertThat(node.change("/reload/preview", "{}")
                        .at("/sessions/0/sessions")
                        .asInt())
                .isEqualTo(10);
        assertThat(node.json("/events")).isEqualTo(events);
        assertThat(node.json("/status").has("lastReload")).isFalse();
        assertThat(get(node, "/img", 0)).isEqualTo("one");
        assertThat(ctl(node, 0, "status")).contains("the active configuration differs from the file");
        node.edit(text + "nonsense: 1");
        assertThat(ctl(node, 1, "reload --preview")).contains("the configuration cannot be used", "nonsense");
        node.edit(text);
        assertThat(ctl(node, 0, "reload --preview")).contains("differences: none");
        assertThat(ctl(node, 0, "status")).doesNotContain("differs");
    }

    @Test
    void aRevertReturnsClientsToTheirEndpointsAndCallsTheAlarm() throws Exception {
        String alarm = "alarms: [ { name: a, on: reload-reverted, command: [ /usr/bin/touch, %s/called ] } ]\n"
                .formatted(directory);
        node = AdminNode.start(directory, alarm + text);
        List<String> before = whoServesTheUsers();
        awaitSessions();
        node.edit(alarm + text.replace(one.address() + "\", \"" + two.address(), broken.address()));

        CompletableFuture<String> guarded = ctlInBackground(node, 1, "reload --guard 10m");
        awaitValue(node, "/reload/status", "/guard/state", "watching");
        // Too few for a revert. Another user causes that, since a request during the revert may move its client.
        IntStream.range(0, 5).forEach(user -> get(node, "/api", user));

        String output = under(() -> get(node, "/api", 20), guarded);

        assertThat(output).contains("reverted: listener web: ");
        assertThat(whoServesTheUsers()).isEqualTo(before);
        assertThat(ctl(node, 0, "status")).contains("differs from the file: the reload was reverted");
        assertThat(node.get("/metrics").text())
                .contains("millrace_reload_file_differs 1", "millrace_reload_guards_total{result=\"reverted\"} 1");
        Await.until("the alarm is called", () -> Files.exists(directory.resolve("called")));
    }

    @ParameterizedTest
    @CsvSource({"no route, web", "refused connects, db", "failed handshakes, web"})
    @Tag("config")
    void whatAWrongFileDoesIsReverted(String fault, String listener) throws Exception {
        Certificates.write(directory, "a", Certificates.ecdsa("a"));
        int port = ReservedPort.next();
        String fixed = text.replace("    bind: 127.0.0.1:0", "    bind: 127.0.0.1:" + port);
        node = AdminNode.start(directory, fixed);
        InetSocketAddress address = node.node().addresses(listener).get(0);
        node.edit(
                switch (fault) {
                    case "no route" -> fixed.replace("/img", "/images");
                    case "refused connects" -> fixed.replace(one.address(), closed);
                    default ->
                        fixed.replace(
                                "protocol: http\n",
                                "protocol: https\n    tls: { certificates: [ { certificate: a.pem, key: a.key } ] }\n");
                });
        node.change("/reload?guard=10m", "{}");

        for (int i = 0; i < 10; i++) {
            try (RawClient client = RawClient.connect(address)) {
                client.send("GET /img HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
                        .drainTo(OutputStream.nullOutputStream());
            } catch (SocketException reset) {
                // That is how a TCP listener fails.
            }
        }

        awaitValue(node, "/reload/status", "/guard/state", "reverted");
        assertThat(read(node, "/reload/status", "/guard/detail").asString())
                .startsWith("listener " + listener + ": 10 of 10");
        assertThat(get(node, "/img", 0)).isEqualTo("one");
    }

    @ParameterizedTest
    @CsvSource({"stale", "file_not_found", "access_denied"})
    @Tag("config")
    void failuresBehindTheCacheAndNewRefusalsAreReverted(String cause) throws Exception {
        one.script(BackendScript.http(
                request -> "HTTP/1.1 200 OK\r\nCache-Control: public, max-age=1\r\nContent-Length: 3\r\n\r\none"));
        String action = "pool: files, cache: on }";
        String cached = text.replace("pool: files }", action);
        node = AdminNode.start(directory, cached);
        IntStream.range(0, 50).forEach(user -> get(node, "/img", 0));
        node.edit(
                switch (cause) {
                    case "stale" -> cached.replace(one.address(), closed);
                    case "file_not_found" -> cached.replace(action, "static: { root: " + directory + " } }");
                    default -> cached.replace(action, "pool: files, access: { allow: [ 192.0.2.0/24 ] } }");
                });

        assertThat(under(() -> get(node, "/img", 0), ctlInBackground(node, 1, "reload --guard 8s")))
                .contains("reverted: listener web: ", "rise is in " + cause, "--guard off");
        assertThat(get(node, "/img", 0)).isEqualTo("one");
    }

    @Test
    @Tag("config")
    void theFailuresOfARevertedChangeDoNotExcuseItsSecondAttempt() throws Exception {
        node = AdminNode.start(directory, text);
        node.edit(text.replace("/img", "/images"));
        for (int attempt = 0; attempt < 2; attempt++) {
            node.change("/reload?guard=10m", "{}");
            IntStream.range(0, 10).forEach(user -> get(node, "/img", user));
            awaitValue(node, "/reload/status", "/guard/state", "reverted");
        }
    }

    @Test
    @Tag("config")
    void aBackendThatNeverRespondsIsRevertedWhenItsClientsGiveUp() throws Exception {
        broken.script(BackendScript.silent());
        node = AdminNode.start(directory, text);
        node.edit(text.replace(one.address(), broken.address()));
        node.change("/reload?guard=10m", "{}");

        for (int i = 0; i < 10; i++) {
            long before = broken.receivedBytes();
            try (RawClient client =
                    RawClient.connect(node.node().addresses("web").get(0))) {
                client.send("GET /img HTTP/1.1\r\nHost: a\r\n\r\n");
                Await.until("the backend has the request", () -> broken.receivedBytes() > before);
                client.reset();
            }
        }

        awaitValue(node, "/reload/status", "/guard/state", "reverted");
    }

    @Test
    @Tag("config")
    void failuresThatWereThereBeforeDoNotRevert() throws Exception {
        node = AdminNode.start(directory, text);
        Runnable lost = () -> IntStream.range(0, 20).forEach(user -> get(node, "/nowhere", user));
        lost.run();
        node.edit(text.replace("/img", "/images"));

        assertThat(under(lost, ctlInBackground(node, 0, "reload --guard 1s"))).contains("the change stays");
    }

    @Test
    @Tag("config")
    void aRollbackEndsAGuardAndRestoresTheSessionsOfARemovedPool() throws Exception {
        node = AdminNode.start(directory, text);
        List<String> before = whoServesTheUsers();
        awaitSessions();
        assertThat(ctl(node, 1, "rollback")).contains("there is no previous configuration");
        assertThat(ctl(node, 2, "reload --guard soon")).contains("expected: a duration 1s..10m");
        assertThat(ctl(node, 2, "reload --scope cluster")).contains("this node has no cluster");
        node.edit(text.substring(0, text.indexOf("  - { name: app")).replace("pool: app", "pool: files"));
        CompletableFuture<String> guarded = ctlInBackground(node, 1, "reload --guard 10m");
        awaitValue(node, "/reload/status", "/guard/state", "watching");
        assertThat(ctl(node, 0, "status")).contains("a reload is being watched");

        ctl(node, 0, "rollback --reason oops");

        assertThat(guarded.join()).contains("not confirmed: rolled back by anonymous", "oops");
        assertThat(read(node, "/sessions", "/tables/0/sessions").asInt()).isEqualTo(20);
        for (int user = 19; user >= 0; user--) {
            assertThat(get(node, "/api", user)).isEqualTo(before.get(user));
        }
    }

    @Test
    @Tag("config")
    void aRollbackRestoresTheHealthOfWhatTheChangeRemovedOrCheckedWrongly() throws Exception {
        two.script(BackendScript.http(request -> request.target().equals("/up") ? Answers.ok("two") : FAILING));
        String checked = """
                admin: { bind: 127.0.0.1:0 }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: app, access-log: off } ]
                pools:
                  - name: app
                    health-check: { type: http, path: /up, interval: 100ms, timeout: 10s, rise: 100, fall: 1 }
                    failover: { hold-down: 1h }
                    zones: [ { name: a, endpoints: [ "%s" ] }, { name: b, role: backup, endpoints: [ "%s" ] } ]
                """.formatted(two.address(), one.address());
        String removed = """
                  - name: extra
                    health-check: { type: http, timeout: 1m }
                    endpoints: [ "%s" ]
                """.formatted(broken.address());
        node = AdminNode.start(directory, checked + removed);
        awaitValue(node, "/pools/app", "/zones/0/endpoints/0/health", "up");
        awaitValue(node, "/pools/extra", "/zones/0/endpoints/0/health", "down");
        node.edit(checked.replace("/up", "/wrong"));
        ctl(node, 0, "reload");
        awaitValue(node, "/pools/app", "/tiers/0/share", "0.0");
        broken.script(BackendScript.silent());

        ctl(node, 0, "rollback");

        assertThat(get(node, "/up", 0)).isEqualTo("two");
        assertThat(read(node, "/pools/extra", "/zones/0/endpoints/0/health").asString())
                .isEqualTo("down");
    }

    @Test
    @Tag("config")
    void aRollbackUsesTheLoadedCertificateIfItsFilesAreGone() throws Exception {
        Certificates.write(directory, "old", Certificates.ecdsa("a"));
        Certificates.write(directory, "new", Certificates.ecdsa("a"));
        String secure = text.replace(
                "protocol: http\n",
                "protocol: https\n    tls: { certificates: [ { certificate: old.pem, key: old.key } ] }\n");
        node = AdminNode.start(directory, secure);
        node.edit(secure.replace("old.", "new."));
        ctl(node, 0, "reload");
        Files.delete(directory.resolve("old.key"));

        ctl(node, 0, "rollback");

        assertThat(node.get("/metrics").text()).contains("old.pem").doesNotContain("new.pem");
        node.edit(secure.replace("old.pem", "new.pem"));
        assertThat(ctl(node, 1, "reload")).contains("old.key");
    }

    @Test
    @Tag("config")
    void theKeyGuardsSighupAndSigtermDoesNotWaitForTheWindow() throws Exception {
        Path file = Files.writeString(directory.resolve("lb.yaml"), text);
        try (MillraceProcess process = new MillraceProcess("run", file.toString())) {
            process.awaitLine(line -> line.contains("admin on "));
            Files.writeString(file, text + "reload: { guard: { window: 10m } }");
            process.signal("HUP");
            process.awaitLine(line -> line.contains("watching failures for 10"));

            process.signal("TERM");

            assertThat(process.awaitExit()).isZero();
        }
    }
}
