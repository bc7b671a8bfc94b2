package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Conditions, access lists and ambiguous paths over real connections. */
final class GuardedRoutesIT {
    private static final String FORWARDED_FOR = "x-forwarded-for";

    private static final String FILE = """
            listeners:
              - name: web
                bind: 127.0.0.1:0
                protocol: http
                http2: { enabled: on }
                forwarded: { trusted-proxies: [ TRUSTED ] }
                access-log: { to: "LOG", format: "%{real_client} %{status} %{policies} %{failure}" }
                routes:
                  - { match: { path: [ /admin, =/status ] }, pool: app, access: { allow: [ 192.0.2.0/24 ] } }
                  - { name: api, match: { path: /api }, pool: app, access: { deny: 192.0.2.9 } }
                  - { match: { path-regex: "^/v[0-9]+/", method: [ GET ], headers: { X-Beta: "1" } }, pool: beta }
                  - pool: app
            pools:
              - { name: app, endpoints: [ "APP" ] }
              - { name: beta, endpoints: [ "BETA" ] }
            """;

    @TempDir
    private Path directory;

    private RecordingBackend app;
    private RecordingBackend beta;
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        app = RecordingBackend.start(BackendScript.ok("app"));
        beta = RecordingBackend.start(BackendScript.ok("beta"));
        node = TestNode.start(file("127.0.0.1"));
    }

    private String file(String trusted) {
        return FILE.replace("TRUSTED", trusted)
                .replace("APP", app.address())
                .replace("BETA", beta.address())
                .replace("LOG", directory.resolve("access.log").toString());
    }

    @AfterEach
    void stop() throws Exception {
        node.close();
        app.close();
        beta.close();
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void routesByConditionsAndRefusesOtherSpellingsOfProtectedPaths(EachVersion http) throws Exception {
        assertThat(http.get(node, "/v2/x", "x-beta", "1").body()).isEqualTo("beta");
        assertThat(http.get(node, "/v2/x", "x-beta", "2").body()).isEqualTo("app");
        assertThat(http.send(node, "POST", "/v2/x", "x-beta", "1").body()).isEqualTo("app");
        assertThat(http.get(node, "/a%2Fb;c//d").body()).isEqualTo("app");
        assertThat(http.get(node, "/%61dmin").status()).isEqualTo(403);

        long received = app.receivedBytes();
        for (String path : List.of("//admin", "/x/..;/admin", "/api/..%2fadmin", "/status;x", "/admin\\x")) {
            assertThat(http.get(node, path).status()).as(path).isEqualTo(400);
        }
        assertThat(app.receivedBytes()).isEqualTo(received);
        // Each switch of the listener to HTTP/3 and back resets its counters.
        if (http != EachVersion.HTTP_3) {
            assertThat(node.meter("millrace.http.exchanges.failed", "reason", "ambiguous"))
                    .isEqualTo(5);
        }
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void anAccessListBelievesOnlyTrustedProxies(EachVersion http) throws Exception {
        assertThat(http.get(node, "/admin", FORWARDED_FOR, "192.0.2.1").status())
                .isEqualTo(200);
        assertThat(http.get(node, "/status", FORWARDED_FOR, "192.0.2.1", FORWARDED_FOR, "198.51.100.1")
                        .status())
                .isEqualTo(403);
        node.reload(file("10.0.0.1"));
        assertThat(http.get(node, "/admin", FORWARDED_FOR, "192.0.2.1").status())
                .isEqualTo(403);

        Path log = directory.resolve("access.log");
        Await.until("the access log", () -> lines(log).size() == 3);
        assertThat(lines(log))
                .containsExactlyInAnyOrder(
                        "192.0.2.1 200 access:allowed -",
                        "198.51.100.1 403 access:denied access_denied",
                        "127.0.0.1 403 access:denied access_denied");
    }

    private static List<String> lines(Path file) {
        try {
            return Files.readAllLines(file);
        } catch (IOException notYet) {
            return List.of();
        }
    }

    @Test
    void aRefusalKeepsTheConnection() throws Exception {
        try (RawClient client = node.connect()) {
            client.send(
                    "POST /admin HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nhiGET / HTTP/1.1\r\nHost: a\r\n\r\n");

            assertThat(client.response().status()).isEqualTo(403);
            assertThat(client.response().text()).isEqualTo("app");
        }
    }
}
