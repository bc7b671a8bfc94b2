package io.millrace.proxy.feature.policy.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.node.InProcessUpgrade;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.udp.NameServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.ObjectMapper;

/** What a node keeps while its identity provider, its registry and DNS are down. */
@ExtendWith(CleanState.class)
@ExpectedLog({"^jwt keys", "^discovery of pool", "cannot use the endpoints", "NAME_LOST", "RELOAD_ROLLED_BACK"})
final class KeptStateIT {
    private static final TestSigner KEY = TestSigner.of("ES256", "first");
    private static final TestSigner OTHER = TestSigner.of("ES256", "second");
    private static final String STATE_DIR = ", state-dir: state";

    @AutoClose
    private final RecordingBackend app = RecordingBackend.start(BackendScript.ok("app"));

    @AutoClose
    private final RecordingBackend provider = RecordingBackend.start(publishing(KEY));

    @AutoClose
    private final NameServer names = new NameServer();

    @TempDir
    private Path directory;

    private AdminNode node;
    private String good = """
            node: { name: test, workers: 1, state-dir: state }
            admin: { bind: 127.0.0.1:0 }
            dns: { servers: [ "%s" ], search: [] }
            listeners:
              - name: web
                bind: 127.0.0.1:0
                protocol: http
                routes:
                  - { match: { path: /limited }, respond: { status: 204 }, rate-limit: { rate: 1/h } }
                  - { match: { path: /named }, pool: named }
                  - { pool: app, auth: { jwt: { issuer: me, audience: shop, keys: "http://%s/good" } } }
            pools:
              - { name: app, discovery: { file: good.yaml }, affinity: { cookie: LB } }
              - { name: named, endpoints: [ "good.example.com:%d" ] }
            """.formatted(names.address(), provider.address(), app.port());

    KeptStateIT() throws IOException {}

    private static BackendScript publishing(TestSigner key) {
        return BackendScript.once(Answers.ok(TestSigner.jwks(key), "Connection: close\r\n"));
    }

    @BeforeEach
    void register() throws IOException {
        names.knows("good.example.com", "127.0.0.1");
        names.knows("wrong.example.com", "127.0.0.2");
        Files.writeString(directory.resolve("good.yaml"), "endpoints: [ " + app.address() + " ]\n");
        Files.writeString(directory.resolve("wrong.yaml"), "endpoints: [ " + provider.address() + " ]\n");
    }

    @AfterEach
    void stop() {
        if (node != null) {
            node.close();
        }
    }

    private String wrong() {
        return good.replace("good", "wrong").replace("1/h", "2/h");
    }

    private void restart(String text) throws Exception {
        stop();
        node = AdminNode.start(directory, text);
    }

    private void reload(String text) throws IOException {
        node.edit(text);
        node.change("/reload", "{}");
    }

    private WireResponse get(String path) throws IOException {
        try (RawClient client = RawClient.connect(node.node().addresses("web").get(0))) {
            return client.exchange("GET " + path + " HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer "
                    + KEY.token(TestSigner.claims("")) + "\r\n\r\n");
        }
    }

    private void serveAndThenLoseTheSources() throws Exception {
        restart(good);
        assertThat(get("/").text()).isEqualTo("app");
        assertThat(get("/limited").status()).isEqualTo(204);
        provider.refuse();
        Files.delete(directory.resolve("good.yaml"));
        names.forgets("good.example.com");
    }

    private void assertRestored() throws IOException {
        assertThat(get("/").text()).isEqualTo("app");
        assertThat(get("/named").text()).isEqualTo("app");
        assertThat(get("/limited").status()).isEqualTo(429);
    }

    @Test
    void aRollbackOrTheOldFileRestoresTheStateWithoutAStateDirectory() throws Exception {
        good = good.replace(STATE_DIR, "");
        serveAndThenLoseTheSources();
        reload(wrong());
        assertThat(get("/").status()).isEqualTo(503);
        assertThat(get("/limited").status()).isEqualTo(204);
        node.change("/rollback", "{}");
        assertRestored();

        reload(good.replaceFirst("(?s)routes:.*", "routes: [ { respond: { status: 204 } } ]"));
        reload(good);
        assertRestored();
    }

    @Test
    @Tag("lab")
    void aRestartWithTheOldFileHasItsKeysAndEndpoints() throws Exception {
        serveAndThenLoseTheSources();
        restart(wrong());
        restart(good);
        assertThat(node.get("/ready").status()).isEqualTo(200);
        assertThat(get("/").text()).isEqualTo("app");

        reload(wrong());
        node.change("/rollback", "{}");
        stop();
        node = null;
        assertThat(directory.resolve("state/discovery/app.json")).content().contains(app.address());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("lab")
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "only epoll hands over its sockets")
    void aRollbackWorksAfterUpgrades(boolean reloaded) throws Exception {
        good = good.replace(STATE_DIR, "");
        serveAndThenLoseTheSources();
        node.edit(wrong());
        if (reloaded) {
            reload(wrong());
        }
        node = node.upgrade().upgrade();
        assertThat(get("/").status()).isEqualTo(503);
        assertThat(node.get("/ready").status()).isEqualTo(200);
        node.change("/rollback", "{}");
        assertRestored();

        node.edit(good);
        node = node.upgrade();
        assertRestored();
        assertThat(node.post("/rollback", "{}").status()).isEqualTo(409);
    }

    @Test
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "only epoll hands over its sockets")
    void aRequestBetweenTheCopyAndThePauseCounts() throws Exception {
        restart(good);
        try (InProcessUpgrade upgrade =
                new InProcessUpgrade(node.node(), node.node().inForce().config())) {
            assertThat(get("/limited").status()).isEqualTo(204);
            upgrade.pause();
            upgrade.release();
            try (RawClient client =
                    RawClient.connect(upgrade.successor().addresses("web").get(0))) {
                assertThat(client.exchange("GET /limited HTTP/1.1\r\nHost: a\r\n\r\n")
                                .status())
                        .isEqualTo(429);
            } finally {
                upgrade.successor().stop(Duration.ZERO);
            }
        }
    }

    @Test
    @Tag("cluster")
    @ExpectedLog("cluster")
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "only epoll hands over its sockets")
    void aRollbackOfTheClusterRestoresASharedLimitAfterAnUpgrade() throws Exception {
        good = good.replace("1/h", "1/h, scope: cluster") + "cluster: { bind: 127.0.0.1:" + ReservedPort.next() + " }";
        serveAndThenLoseTheSources();
        node.edit(wrong());
        node.change("/reload?guard=off", "{\"scope\": \"cluster\"}");
        Await.until("the reload", () -> read("/reload/status", "/cluster/state").equals("kept"));
        node = node.upgrade();
        node.change("/rollback", "{\"scope\": \"cluster\"}");
        Await.until(
                "the rollback",
                () -> read("/reload/status", "/cluster/nodes/0/step").equals("undone"));
        assertRestored();
    }

    private String read(String path, String pointer) {
        try {
            return new ObjectMapper()
                    .readTree(node.get(path).body())
                    .at(pointer)
                    .asString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void aKeyThatWasWithdrawnDuringARestartNeverReturns() throws Exception {
        restart(good);
        assertThat(get("/").status()).isEqualTo(200);
        provider.script(publishing(OTHER));
        restart(good);
        assertThat(get("/").status()).isEqualTo(401);
        provider.refuse();
        restart(good);
        assertThat(get("/").status()).isEqualTo(401);
    }

    @Test
    void aRollbackDoesNotBringBackAKeyThatHasLeftItsFile() throws Exception {
        good = good.replace("http://" + provider.address() + "/good", "keys.pem");
        Path keys = Files.writeString(directory.resolve("keys.pem"), KEY.pem());
        restart(good);
        Files.writeString(keys, OTHER.pem());
        reload(wrong());
        Files.delete(keys);
        node.change("/rollback", "{}");
        assertThat(get("/").status()).isEqualTo(401);
    }

    /** A rollback has no checkpoint after an upgrade, or after 15 minutes. */
    @Test
    void aRollbackWithoutACheckpointDoesNotBringBackSuchAKeyEither() throws Exception {
        good = good.replace("http://" + provider.address() + "/good", "keys.pem");
        Path keys = Files.writeString(directory.resolve("keys.pem"), KEY.pem());
        restart(good);
        Config first = node.node().inForce().config();
        Files.writeString(keys, OTHER.pem());
        reload(wrong());
        reload(good.replaceFirst("(?s)routes:.*", "routes: [ { respond: { status: 204 } } ]"));
        Files.delete(keys);
        node.node().reload(first);
        assertThat(get("/").status()).isEqualTo(401);

        Files.writeString(keys, KEY.pem() + OTHER.pem());
        reload(good);
        assertThat(get("/").status()).isEqualTo(200);
    }

    @Test
    void aNodeWithoutKeysIsUnreadyUntilTheyArriveOrAMinuteHasPassed() throws Exception {
        provider.refuse();
        restart(good);
        assertThat(read("/ready", "/reasons/0")).isEqualTo("jwt: the keys have not been downloaded yet");

        AtomicLong nanos = new AtomicLong();
        JwtPart part = new JwtPart(node.node().context(), nanos::get);
        try {
            part.prepare(node.node().inForce().config()).commit().run();
            part.onStarted();
            nanos.set(TimeUnit.SECONDS.toNanos(59));
            assertThat(part.unreadyReason()).isNotNull();
            nanos.set(TimeUnit.SECONDS.toNanos(60));
            assertThat(part.unreadyReason()).isNull();
        } finally {
            part.close();
        }

        provider.comeBack();
        Await.until("ready", () -> read("/ready", "/ready").equals("true"));
        assertThat(get("/").text()).isEqualTo("app");
    }

    @Test
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "only epoll hands over its sockets")
    void anInheritedCookieSecretIsStoredForItsOwnerAlone() throws Exception {
        restart(good.replace(STATE_DIR, ""));
        List<String> cookie = get("/").fields().all("Set-Cookie");
        node.edit(good);
        node = node.upgrade();
        restart(good);
        assertThat(get("/").fields().all("Set-Cookie")).hasSize(1).isEqualTo(cookie);
        assertThat(Files.getPosixFilePermissions(directory.resolve("state/cookie-secret.json")))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
}
