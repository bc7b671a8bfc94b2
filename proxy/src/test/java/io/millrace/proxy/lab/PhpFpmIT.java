package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The {@code fastcgi} action with the real php-fpm. */
@Tag("lab")
@ExpectedLog("php")
@NotOn(
        value = {Transport.NIO, Transport.IO_URING},
        because = "Unix sockets need epoll")
class PhpFpmIT {

    private static final int UP = 1;
    private static final int DOWN = 3;

    private static final String SCRIPT = """
            <?php
            if (isset($_GET['die'])) { exec('kill -9 ' . getmypid()); }
            usleep(1000 * ($_GET['ms'] ?? 0));
            echo $_SERVER['REQUEST_URI'], ' ', $_SERVER['PATH_INFO'] ?? '-', ' ', file_get_contents('php://input');
            """;

    @TempDir
    private Path directory;

    private String socket;

    @BeforeEach
    void writeScript() throws IOException {
        Files.writeString(directory.resolve("index.php"), SCRIPT);
        socket = directory.resolve("fpm.sock").toString();
    }

    private TestNode node(String pool) throws Exception {
        return TestNode.start(1, """
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, fastcgi: "%s", pool: php } ]
                pools: [ { name: php, %s } ]
                """.formatted(directory, pool));
    }

    private static WireResponse get(TestNode node, String target) throws IOException {
        return node.exchange("GET " + target + " HTTP/1.1\r\nHost: a\r\n\r\n");
    }

    private static void awaitHealth(TestNode node, String endpoint, int state) {
        Await.until(
                endpoint + " in state " + state,
                () -> node.meter("millrace.endpoint.health", "endpoint", endpoint) == state);
    }

    @Test
    void runsScriptsOverBothKindsOfSocketAndChecksThem() throws Exception {
        String address = "127.0.0.1:" + FreePorts.next();
        String body = "0123456789".repeat(30_000);
        try (PhpFpm _ = new PhpFpm(directory, socket, "");
                TestNode node = node("""
                        balance: round-robin, endpoints: [ "unix:%s", "%s" ],
                          health-check: { type: http, path: /ping, expect-body: pong, interval: 50ms, rise: 1 }""".formatted(socket, address))) {
            try (PhpFpm _ = new PhpFpm(directory, address, "")) {
                awaitHealth(node, "unix:" + socket, UP);
                awaitHealth(node, address, UP);
                for (int i = 0; i < 2; i++) {
                    assertThat(node.exchange("PUT /index.php/a%20b HTTP/1.1\r\nHost: a\r\nContent-Length: "
                                            + body.length() + "\r\n\r\n" + body)
                                    .text())
                            .isEqualTo("/index.php/a%20b /a b " + body);
                }
            }
            assertThat(get(node, "/ping").text()).isEqualTo("/ping - ");
            assertThat(get(node, "/status").text()).isEqualTo("/status - ");
            awaitHealth(node, address, DOWN);
        }
    }

    @Test
    void pathInfoDoesNotLeadToTheStatusPage() throws Exception {
        Files.writeString(directory.resolve("VERSION"), "1");
        try (TestNode node = TestNode.start(1, """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    routes:
                      - { fastcgi: { remote-root: "%s" }, pool: php }
                      - { match: { path: =/fpm }, fastcgi: { remote-root: /, index: =/status }, pool: php }
                pools: [ { name: php, endpoints: [ "unix:%s" ] } ]
                """.formatted(directory, socket))) {
            try (PhpFpm _ = new PhpFpm(directory, socket, "")) {
                // PHP finds VERSION in place of the script, and takes the start of PATH_INFO for its name.
                assertThat(get(node, "/VERSION/x.php/status/12345").status()).isEqualTo(404);
                assertThat(get(node, "/fpm").text()).contains("active processes");
            }
            try (PhpFpm _ = new PhpFpm(directory, socket, "php_admin_flag[cgi.fix_pathinfo] = off")) {
                for (String target : List.of("/index.php/status", "/index.php/status?json&full", "/index.php/ping")) {
                    assertThat(get(node, target).status()).as(target).isEqualTo(404);
                }
                assertThat(get(node, "/index.php/a").text()).isEqualTo("/index.php/a /a ");
            }
        }
    }

    @Test
    @Tag("applications")
    void aFullBacklogAndAReloadLoseNoRequest() throws Exception {
        try (PhpFpm php = new PhpFpm(directory, socket, "listen.backlog = 1");
                TestNode node = node("endpoints: [ \"unix:" + socket + "\" ]")) {
            List<RawClient> clients = new ArrayList<>();
            for (int i = 0; i < 12; i++) {
                clients.add(node.connect().send("GET /?ms=50 HTTP/1.1\r\nHost: a\r\n\r\n"));
            }
            php.reload();
            for (RawClient client : clients) {
                try (client) {
                    assertThat(client.response().text()).isEqualTo("/?ms=50 - ");
                }
            }
        }
    }

    @Test
    @Tag("applications")
    void aSlowKilledOrDeadServerGivesTheErrorsOfHttp() throws Exception {
        try (TestNode node = node("endpoints: [ \"unix:" + socket + "\" ], timeouts: { response-head: 2s }")) {
            try (PhpFpm _ = new PhpFpm(directory, socket, "")) {
                assertThat(get(node, "/?ms=60000").status()).isEqualTo(504);
                assertThat(node.exchange("POST /?die HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nx")
                                .status())
                        .isEqualTo(502);
            }
            assertThat(get(node, "/").status()).isEqualTo(503);
            try (PhpFpm _ = new PhpFpm(directory, socket, "")) {
                assertThat(get(node, "/").status()).isEqualTo(200);
            }
        }
    }
}
