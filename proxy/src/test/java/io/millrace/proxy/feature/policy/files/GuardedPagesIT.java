package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An index or fallback file whose own path belongs to another route. */
final class GuardedPagesIT {

    @TempDir
    Path root;

    @BeforeEach
    void writeFiles() throws Exception {
        for (String name : List.of("index.html", "staff/index.html", "open/index.html")) {
            Files.createDirectories(root.resolve(name).getParent());
            Files.writeString(root.resolve(name), name);
        }
        Files.writeString(root.resolve("users"), "ann:$apr1$abcdefgh$FBwExRW4dCc8aL.OvjpIE1\n");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            404 | static: ROOT, access: { allow: [ 192.0.2.1 ] }
            404 | static: ROOT, auth: { basic: { users-file: ROOT/users } }
            404 | respond: { status: 403 }
            200 | respond: { status: 404 }
            200 | redirect: { location: / }
            200 | static: ROOT, response-headers: { set: { Cache-Control: no-store } }
            """)
    void onlyAGuardWithholdsThePage(int status, String policies) throws Exception {
        try (TestNode site = start("", """
                { match: { path: [ =/index.html, =/staff/index.html ] }, %s },
                { static: { root: ROOT, fallback: /index.html } }
                """.formatted(policies), "")) {
            assertStatus(site, status, "/", "/", "/staff/", "//staff//", "/%73taff/", "/none", "/.env", "/a/../b");
            assertStatus(site, 200, "/open/");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            fallback: /index.html }, rewrite: { prefix: / }
            fallback: /staff/index.html }, rewrite: { prefix: /staff }
            fallback: /index.html }, rewrite: { regex: "^/app/(.*)", to: /$1 }
            fallback: /staff/index.html }, rewrite: { regex: "^/app", to: /staff }
            fallback: /index.html, strip-prefix: /app }
            """)
    void thePathOfAMountedPageIsTheOneThatClientsUse(String mount) throws Exception {
        try (TestNode site = start("", """
                { match: { path: =/app/index.html, query: { guard: own } }, respond: { status: 403 } },
                { match: { path: [ =/index.html, =/staff/index.html ] }, respond: { status: 403 } },
                { match: { path: /app }, static: { root: ROOT, %s }
                """.formatted(mount), "")) {
            // All share the entries of the hot-file cache.
            assertStatus(site, 200, "/app/", "/app/a/b");
            assertStatus(site, 404, "/app/?guard=own", "/app/a/b?guard=own");
            assertStatus(site, 200, "/app/", "/app/a/b");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            { static: ROOT, access: { allow: [ 192.0.2.1 ] } }
            { match: { path: =/index.html }, static: ROOT }
            """)
    void anExceptionFromAWiderGuardKeepsItsPage(String other) throws Exception {
        try (TestNode site = start(
                "auth: { basic: { users-file: ROOT/users } },",
                "{ match: { path: [ =/, /login ] }, auth: off, static: { root: ROOT, fallback: /index.html } }, "
                        + other,
                "")) {
            assertStatus(site, 200, "/", "/login");
        }
    }

    @ParameterizedTest
    @CsvSource({"true, gz, g%7A", "true, br, %62r", "false, zst, z%73t"})
    void aCompressedCopyHasTheGuardsOfItsOriginal(boolean precompressed, String ending, String escaped)
            throws Exception {
        for (String name : List.of("index.html.", "open/index.html.", "alone.")) {
            Files.writeString(root.resolve(name + ending), "compressed");
        }
        try (TestNode site = start("", """
                { match: { path: [ =/index.html, =/alone ] }, respond: { status: 404 } },
                { static: { root: ROOT, precompressed: %s, suffixes: [ "", .html.%s ] } }
                """.formatted(precompressed, ending), "")) {
            assertStatus(site, 404, "/index.html." + ending, "//index.html%2e" + escaped, "/index");
            assertStatus(site, 200, "/open/index.html." + ending, "/open/index", "/alone." + ending);
        }
    }

    @ParameterizedTest
    @CsvSource({"403, index.html", "404, compressed"})
    void aGuardedCopyIsNotSentInPlaceOfItsOriginal(int status, String body) throws Exception {
        Files.writeString(root.resolve("index.html.gz"), "compressed");
        try (TestNode site = start("", """
                { match: { path: =/index.html.gz }, respond: { status: %d } },
                { static: { root: ROOT, precompressed: true, fallback: /index.html } }
                """.formatted(status), "")) {
            for (String path : List.of("/index.html", "/", "/none")) {
                String request = "GET " + path + " HTTP/1.1\r\nHost: a\r\nAccept-Encoding: gzip\r\n\r\n";
                assertThat(site.exchange(request).text()).as(path).isEqualTo(body);
            }
        }
    }

    @Test
    void aPageThatIsACompressedCopyHasTheGuardsOfItsOriginal() throws Exception {
        Files.writeString(root.resolve("index.html.gz"), "compressed");
        Files.writeString(root.resolve("open/index.html.gz"), "compressed");
        try (TestNode site = start("", """
                { match: { path: =/index.html }, respond: { status: 403 } },
                { static: { root: ROOT, index: [ index.html.gz ], fallback: /index.html.gz } }
                """, "")) {
            assertStatus(site, 404, "/", "/none");
            assertStatus(site, 200, "/open/");
        }
    }

    @Test
    void aMatchOnTheRawTargetNeitherLiftsNorAddsAGuard() throws Exception {
        try (TestNode site = start("route-order: file,", """
                { match: { raw: { target: { suffix: .html } } }, respond: { status: 403 } },
                { match: { raw: { target: { prefix: /open } } }, static: { root: ROOT, fallback: /staff/index.html } },
                { match: { path: [ /staff, =/open/index.html ] }, respond: { status: 403 } }
                """, "")) {
            assertStatus(site, 404, "/open/none");
            assertStatus(site, 200, "/open/");
        }
    }

    @Test
    void aFallbackRootThatLeadsIntoTheRootKeepsTheGuards() throws Exception {
        try (TestNode site = start("", """
                { match: { path: [ /staff, =/index.html ] }, respond: { status: 403 } },
                { match: { path: /a }, static: { root: ROOT, fallback-root: ROOT/staff, fallback: /index.html } },
                { match: { path: /b }, static: { root: ROOT, fallback-root: ROOT/., fallback: /index.html } },
                { match: { path: /c }, static: { root: ROOT, fallback-root: ROOT/open, fallback: /index.html } },
                { match: { path: /d }, static: { root: ROOT/staff, fallback-root: ROOT/open, fallback: /index.html } }
                """, "")) {
            assertStatus(site, 404, "/a", "/b");
            assertStatus(site, 200, "/c", "/d");
        }
    }

    @Test
    void aMaintenanceFileThatAppearsDuringARequestLiftsNoGuard() throws Exception {
        try (ServerSocket service = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                TestNode site = start(
                        "route-order: file,",
                        """
                        { match: { file-exists: ROOT/down }, respond: { status: 503 } },
                        { match: { path: =/index.html }, respond: { status: 403 } },
                        { static: ROOT, auth: { forward: { pool: sso, path: /all } } }
                        """,
                        "pools: [ { name: sso, health-check: off, endpoints: [ '127.0.0.1:" + service.getLocalPort()
                                + "' ] } ]");
                RawClient client = site.connect().send("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
                Socket asked = service.accept()) {
            Files.createFile(root.resolve("down"));
            Await.until("the site closes", () -> isClosed(site));
            RawClient.over(asked).send("HTTP/1.1 204 No Content\r\n\r\n");
            assertThat(client.exchange("").status()).isEqualTo(404);
            assertThat(client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").status())
                    .isEqualTo(503);
        }
        Await.until(
                "the checks end with the node",
                () -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().equals("millrace-file-exists")));
    }

    private static boolean isClosed(TestNode site) {
        try {
            return site.exchange("GET /index.html HTTP/1.1\r\nHost: a\r\n\r\n").status() == 503;
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Test
    void aRequestThatHasPassedTheSameGuardsGetsThePage() throws Exception {
        HttpServer service = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        service.createContext("/", exchange -> {
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        service.start();
        try (TestNode site = start(
                "",
                """
                { match: { path: =/staff/index.html }, static: ROOT, auth: { forward: { pool: sso, path: /staff } } },
                { match: { path: =/index.html }, static: ROOT, GUARDS },
                { static: { root: ROOT, fallback: /index.html }, GUARDS }
                """.replace("GUARDS", "access: { allow: [ 127.0.0.1 ] }, auth: { forward: { pool: sso, path: /all } }"),
                "pools: [ { name: sso, endpoints: [ '127.0.0.1:"
                        + service.getAddress().getPort() + "' ] } ]")) {
            assertStatus(site, 200, "/", "/none");
            assertStatus(site, 404, "/staff/");
        } finally {
            service.stop(0);
        }
    }

    private TestNode start(String listenerKeys, String routes, String pools) throws Exception {
        String yaml = "listeners: [ { name: web, bind: '127.0.0.1:0', protocol: http, %s routes: [ %s ] } ]\n%s\n"
                .formatted(listenerKeys, routes.replace('\n', ' '), pools);
        return TestNode.start(1, yaml.replace("ROOT", root.toString()));
    }

    private static void assertStatus(TestNode site, int status, String... paths) throws Exception {
        for (String path : paths) {
            assertThat(EachVersion.HTTP_1.get(site, path).status()).as(path).isEqualTo(status);
        }
    }
}
