package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Guards hold for other spellings of their paths, and on routes that overlap theirs. */
@ExtendWith(CleanState.class)
final class GuardCoverIT {
    private static final EachVersion HTTP = EachVersion.HTTP_1;
    private static final String CLIENT = "x-forwarded-for";
    private static final String INSIDER = "10.0.0.1";
    private static final String OFFICE = "access: { allow: [ 10.0.0.0/8 ] }";
    private static final String PDF = "{ match: { path-regex: '[.]pdf$' }, pool: app, compression: on }";

    private RecordingBackend app;
    private RecordingBackend login;

    @BeforeEach
    void start() throws Exception {
        app = RecordingBackend.start(BackendScript.ok("app"));
        login = RecordingBackend.start(BackendScript.ok("login"));
    }

    @AfterEach
    void stop() throws Exception {
        app.close();
        login.close();
    }

    private TestNode node(String... routes) throws Exception {
        return TestNode.start("""
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    forwarded: { trusted-proxies: [ 127.0.0.1 ] }
                    routes: [ %s ]
                pools:
                  - { name: app, endpoints: [ "%s" ] }
                  - { name: login, endpoints: [ "%s" ] }
                """.formatted(String.join(", ", routes), app.address(), login.address()));
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void onlyInsidersGetWhatAGuardIsMeantFor(EachVersion http) throws Exception {
        String guarded = "{ match: { path: [ /admin, =/metrics, '/secret*' ] }, pool: app, " + OFFICE + " }";
        try (TestNode node = node(guarded, PDF, "{ pool: app }")) {
            for (String path : List.of("/ADMIN/users", "/metrics/", "/admin/payroll.pdf", "/secret/users")) {
                long received = app.receivedBytes();
                assertThat(http.get(node, path).status()).as(path).isEqualTo(403);
                assertThat(app.receivedBytes()).isEqualTo(received);
                assertThat(http.get(node, path, CLIENT, INSIDER).body()).isEqualTo("app");
            }
            assertThat(http.get(node, "/Other/a.pdf").body()).isEqualTo("app");
        }
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void dotsReachNoPathOfAPoolThatHasNoRoute(EachVersion http) throws Exception {
        try (TestNode node = node("{ match: { path: /public }, pool: app }")) {
            assertThat(http.get(node, "/public/..%2fprivate").status()).isEqualTo(400);
            assertThat(http.get(node, "/internal/../public").status()).isEqualTo(400);
            assertThat(app.receivedBytes()).isZero();
            assertThat(http.get(node, "/public/a%2Fb").body()).isEqualTo("app");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            respond: { status: 410 }                                                             | 410 | 410
            pool: app, auth: { basic: { users: 'sample:$apr1$sample$A47mHn0dG9JsQkFD40wEG/' } }  | 401 | 401
            pool: app, rate-limit: { rate: 1/m, burst: 1 }                                       | 200 | 429
            """)
    void everyKindOfGuardApplies(String guard, int first, int second) throws Exception {
        try (TestNode node = node("{ match: { path: /admin }, " + guard + " }", PDF, "{ pool: app }")) {
            assertThat(HTTP.get(node, "/admin/a.pdf").status()).isEqualTo(first);
            assertThat(HTTP.get(node, "/ADMIN").status()).isEqualTo(second);
            assertThat(HTTP.get(node, "/a.pdf").status()).isEqualTo(200);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"path: /admin, method: GET", "method: GET"})
    void aGuardForGetAlsoCoversHead(String match) throws Exception {
        try (TestNode node = node("{ match: { " + match + " }, pool: app, " + OFFICE + " }", "{ pool: app }");
                RawClient client = node.connect()) {
            assertThat(node.exchange("DELETE /admin HTTP/1.1\r\nHost: a\r\n\r\n")
                            .status())
                    .isEqualTo(200);
            assertThat(client.exchange("HEAD /admin HTTP/1.1\r\nHost: a\r\n\r\n")
                            .status())
                    .isEqualTo(403);
        }
    }

    @Test
    void accessOffDoesNotSkipTheListenersDenial() throws Exception {
        try (TestNode node = TestNode.start("""
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    forwarded: { trusted-proxies: [ 127.0.0.1 ] }
                    access: { deny: [ 203.0.113.0/24 ] }
                    routes: [ { access: off, respond: { body: open } } ]
                """)) {
            assertThat(HTTP.get(node, "/", CLIENT, "203.0.113.9").status()).isEqualTo(403);
            assertThat(HTTP.get(node, "/", CLIENT, INSIDER).body()).contains("open");
        }
    }

    @Test
    void anAuthenticationServiceIsAskedAboutAnOverlapButNotAboutAnotherSpelling() throws Exception {
        String guarded = "{ match: { path: /admin }, pool: app, auth: { forward: { pool: login } } }";
        try (TestNode node = node(guarded, PDF, "{ pool: app }")) {
            assertThat(HTTP.get(node, "/ADMIN").status()).isEqualTo(400);
            assertThat(HTTP.get(node, "/a.pdf").body()).isEqualTo("app");
            assertThat(login.receivedBytes()).isZero();
            assertThat(HTTP.get(node, "/admin/a.pdf").body()).isEqualTo("app");
            assertThat(login.receivedBytes()).isPositive();
        }
    }

    @Test
    void theCacheServesAStoredResponseOnlyAfterTheGuard() throws Exception {
        String cached = "{ match: { path-regex: '[.]pdf$' }, pool: app, cache: { default-ttl: 1h } }";
        try (TestNode node = node("{ match: { path: /admin }, pool: app, " + OFFICE + " }", cached)) {
            assertThat(HTTP.get(node, "/admin/a.pdf", CLIENT, INSIDER).body()).isEqualTo("app");
            long received = app.receivedBytes();

            assertThat(HTTP.get(node, "/admin/a.pdf").status()).isEqualTo(403);
            assertThat(HTTP.get(node, "/admin/a.pdf", CLIENT, INSIDER).body()).isEqualTo("app");
            assertThat(app.receivedBytes()).isEqualTo(received);
        }
    }

    @Test
    void aPreflightPassesTheOtherRoutesAccessListButNeedsNoLogin() throws Exception {
        String guarded = "{ match: { path: /admin }, pool: app, auth: { forward: { pool: login } }, " + OFFICE + " }";
        String shared = "{ match: { path-regex: '[.]pdf$' }, pool: app, cors: { origins: [ 'https://b.test' ] } }";
        try (TestNode node = node(guarded, shared)) {
            assertThat(preflight(node, "192.0.2.1")).isEqualTo(403);
            assertThat(preflight(node, INSIDER)).isEqualTo(204);
            assertThat(login.receivedBytes()).isZero();
        }
    }

    private static int preflight(TestNode node, String client) throws Exception {
        String[] headers = {"origin", "https://b.test", "access-control-request-method", "GET", CLIENT, client};
        return HTTP.send(node, "OPTIONS", "/admin/a.pdf", headers).status();
    }

    @Test
    void filesKeepTheirGuard(@TempDir Path root) throws Exception {
        Files.writeString(Files.createDirectory(root.resolve("admin")).resolve("a.pdf"), "payroll");
        String files = "static: { root: '" + root + "' }";
        try (TestNode node = node(
                "{ match: { path: /admin }, " + files + ", " + OFFICE + " }",
                "{ match: { path-regex: '[.]pdf$' }, " + files + " }")) {
            assertThat(HTTP.get(node, "/admin/a.pdf").status()).isEqualTo(403);
            assertThat(HTTP.get(node, "/admin/a.pdf", CLIENT, INSIDER).body()).isEqualTo("payroll");
        }
    }

    @Test
    void aPrefixEndsBeforeAnAsterisk() throws Exception {
        try (TestNode node = node("{ match: { path: '/admin*' }, redirect: { prefix: /new }, " + OFFICE + " }")) {
            assertThat(HTTP.get(node, "/admin/users", CLIENT, INSIDER).headers())
                    .containsEntry("location", "/new/users");
        }
    }
}
