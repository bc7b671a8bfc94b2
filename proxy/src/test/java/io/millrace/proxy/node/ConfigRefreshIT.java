package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.report.PreviewReport;
import io.millrace.proxy.node.reload.ReloadPreview;
import io.millrace.proxy.node.reload.Reloads;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("config")
class ConfigRefreshIT {
    private static final String FILE = """
            listeners:
              - { name: web, bind: 127.0.0.1:0, protocol: http, http2: { enabled: true }, routes: [ { match: { path: /file }, respond: { status: 200 } } ] }
            """;

    @TempDir
    Path directory;

    private RecordingBackend backend;
    private TestNode node;
    private TestExtension extension;

    @BeforeEach
    void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("hello"));
        node = TestNode.start(1, FILE);
        extension = new TestExtension(node.node());
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
        backend.close();
    }

    private String app(String routeKeys, String poolKeys) {
        return """
                pools: [ { name: app, endpoints: [ %s ] %s } ]
                listeners:
                  - { name: web, bind: 127.0.0.1:0, protocol: http, routes: [ { name: app, match: { path: /app }, pool: app %s } ] }
                """.formatted(backend.address(), poolKeys, routeKeys);
    }

    private static String listener(String name, String bind, String keys) {
        return "  - { name: %s, bind: '%s', routes: [ { respond: { status: 200, body: %s } } ], protocol: %s }\n"
                .formatted(name, bind, name, keys);
    }

    private String https(String name) {
        Certificates.PemFiles pem = Certificates.write(directory, name, Certificates.ecdsa(name));
        return listener(
                name,
                "127.0.0.1:0",
                "https, tls: { certificates: [ { certificate: %s, key: %s } ] }".formatted(pem.chain(), pem.key()));
    }

    private static String get(String path) {
        return "GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n";
    }

    private int status() throws IOException {
        return node.exchange(get("/app")).status();
    }

    private static WireResponse response(InetSocketAddress address) throws IOException {
        try (RawClient client = RawClient.connect(address)) {
            return client.exchange(get("/"));
        }
    }

    @Test
    void openConnectionsUseTheNewRoutes() throws Exception {
        try (RawClient one = node.connect();
                Http2Client two = Http2Client.connect(node.web())) {
            assertThat(one.exchange(get("/file")).status()).isEqualTo(200);
            assertThat(two.get(1, "/app").answer(1).status()).isEqualTo("404");
            extension.add(app("", ""));
            assertThat(one.exchange(get("/app")).text()).isEqualTo("hello");
            assertThat(two.get(3, "/app").answer(3).body()).isEqualTo("hello");
        }
    }

    @Test
    void noRequestFailsDuringChanges() throws Exception {
        extension.add(app("", ""));
        try (Background background = new Background();
                RawClient client = node.connect()) {
            Future<Boolean> changes = background.start(() -> {
                for (int i = 1; i < 100; i++) {
                    extension.add(app(
                            ", buffering: on, max-body: " + i + "KiB",
                            ", overload: on, timeouts: { connect: " + (1000 + i) + "ms }"));
                }
                return true;
            });
            do {
                assertThat(client.exchange(get("/app")).status()).isEqualTo(200);
            } while (!changes.isDone());
            assertThat(changes.get()).isTrue();
        }
    }

    @Test
    void rateLimitsAndCachedResponsesOutlastChanges() throws Exception {
        backend.script(
                BackendScript.once("HTTP/1.1 200 OK\r\nCache-Control: max-age=600\r\nContent-Length: 1\r\n\r\na"));
        String policies = ", cache: on, rate-limit: { rate: 1/h, burst: 2 }";
        extension.add(app(policies, ""));
        assertThat(status()).isEqualTo(200);
        extension.add(app(policies, ", timeouts: { connect: 9s }"));
        assertThat(status()).isEqualTo(200);
        assertThat(backend.connections()).hasSize(1);
        node.reload(FILE);
        assertThat(status()).isEqualTo(429);
    }

    @Test
    void deletedFilesAreNotReadAgain() throws Exception {
        Path secret = Files.writeString(directory.resolve("secret"), "0123456789abcdef".repeat(4));
        Path ca = Certificates.writeAuthority(directory, "ca", Certificates.authority());
        String sticky = ", affinity: { cookie: { name: s, secret-file: " + secret + " } }";
        node.reload(FILE + https("secure")
                + listener("logged", "127.0.0.1:0", "http, access-log: { to: " + directory + "/log }")
                + "pools: [ { name: own, endpoints: [ " + backend.address() + " ], tls: { server-name: a, ca: " + ca
                + " }" + sticky + " } ]");
        Config added = TestNode.config(1, app("", sticky));
        Pool own = node.node().inForce().pools().get(0);
        for (String file : List.of("secret", "secure.key", "log")) {
            Files.delete(directory.resolve(file));
        }
        Files.delete(ca);
        double rereads = node.meter("millrace.tls.reread");
        extension.add(added);
        assertThat(node.meter("millrace.tls.reread")).isEqualTo(rereads);
        assertThat(status()).isEqualTo(200);
        assertThat(node.node().inForce().pools().get(0)).isSameAs(own);
        var secrets = node.node().tls().material().cookieSecrets();
        assertThat(secrets.get("app")).isNotNull().isSameAs(secrets.get("own"));
    }

    @Test
    @ExpectedLog({"rollback uses what was loaded before", "the old one stays in force"})
    void aRollbackWithoutItsFilesKeepsTheTlsOfListenersAddedSince() throws Exception {
        Config first = TestNode.config(1, FILE + https("secure"));
        node.node().reload(first);
        NodeTls.Material kept = node.node().tls().material();
        node.reload(FILE);
        extension.add("listeners:\n" + https("added"));
        Files.delete(directory.resolve("secure.key"));
        node.node().tls().fallback(kept);
        node.node().reload(first);
        assertThat(node.node().tls().material().tls().listeners()).containsOnlyKeys("secure", "added");
    }

    @Test
    void itAppliesDuringTheShutdownDelayButNotAfterAHandover() throws Exception {
        node.node().announceStop();
        extension.add(app("", ""));
        assertThat(status()).isEqualTo(200);
        node.node().markHandedOver();
        extension.add(app("", "").replace("/app", "/other"));
        assertThat(status()).isEqualTo(200);
    }

    @Test
    void anOverrideAppliesToAPoolThatArrivesLater() throws Exception {
        AdminOverride override = new AdminOverride(
                AdminOverride.Scope.ofZone("app", "default"),
                AdminState.MAINTENANCE,
                null,
                new AdminOverride.Origin("alice", "here", "repair", Instant.now()),
                null);
        node.node().decisions().overrides().set(List.of(override), null).get();
        extension.add(app("", ""));
        assertThat(status()).isEqualTo(503);
    }

    @Test
    void anEmptyPoolGives503AndAnEmptyListener404() throws Exception {
        Config full = TestNode.config(1, app("", ", overload: on") + listener("empty", "127.0.0.1:0", "http"));
        extension.add(full.with(
                List.of(full.listeners().get(0), full.listeners().get(1).with(List.of(), null)),
                List.of(full.pools().get(0).with(List.of()))));
        assertThat(status()).isEqualTo(503);
        assertThat(response(node.address("empty")).status()).isEqualTo(404);
    }

    @Test
    void aSpecificAddressOpensBesideTheOwnWildcard() throws Exception {
        int port = ReservedPort.next();
        node.reload(FILE + listener("any", "0.0.0.0:" + port, "http"));
        Config added = TestNode.config(1, "listeners:\n" + listener("one", "127.0.0.2:" + port, "http"));
        assertThat(node.node().context().bindProblem(added.listeners().get(0))).isNull();
        extension.add(added);
        assertThat(response(new InetSocketAddress("127.0.0.2", port)).text()).isEqualTo("one");
        assertThat(response(new InetSocketAddress("127.0.0.3", port)).text()).isEqualTo("any");
    }

    @Test
    void aPortInUseIsReportedAndChangesNothing() throws Exception {
        Config added = TestNode.config(1, app("", "") + listener("taken", backend.address(), "http"));
        assertThat(node.node().context().bindProblem(added.listeners().get(1))).contains("in use");
        assertThatThrownBy(() -> extension.add(added)).isInstanceOf(ConfigChangeException.class);
        assertThat(status()).isEqualTo(404);
    }

    @Test
    void aPreviewDoesNotReportAdditionsAsRemoved() throws Exception {
        extension.add(app("", ", affinity: { cookie: { name: s } }") + listener("added", "127.0.0.1:0", "http"));
        assertThat(status()).isEqualTo(200);
        Path file = Files.writeString(directory.resolve("lb.yaml"), FILE);
        Reloads reloads = Reloads.of(
                node.node(),
                file,
                (ConfigReader.Valid) ConfigReader.readFile(file),
                node.node()::reload,
                node.node().health().wire().loop());
        PreviewReport report = new ReloadPreview(node.node(), reloads, (config, files) -> {}).run();
        assertThat(report.sampled()).isPositive();
        assertThat(report.traffic()).isEmpty();
        assertThat(report.notes()).isEmpty();
    }
}
