package io.millrace.proxy.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An affinity cookie that a release issued still leads to its endpoint. */
class StoredCookieIT {
    /** A cookie depends on its endpoint's port. One is stored for each of these, and the first free port is used. */
    private static final List<Integer> PORTS = List.of(20811, 21812, 22813, 23814);

    private static final int STICKY_STATUS = 204;
    private static final String REQUEST = "GET / HTTP/1.1\r\nHost: shop.example\r\n";

    @TempDir
    private Path directory;

    private interface NodeStarter {
        TestNode start(String... endpoints) throws Exception;
    }

    @ParameterizedTest
    @CsvSource({"127.0.0.1, cookies-ipv4.txt", "[::1], cookies-ipv6.txt"})
    void leadsToItsEndpoint(String host, String baseline) throws Exception {
        if (Baselines.RECORDING) {
            Baselines.record(baseline, issueCookies(host, this::startWithSecretFile));
        }
        assertSticky(host, Baselines.ofEveryRelease(baseline), this::startWithSecretFile);
    }

    @Test
    void leadsToItsEndpointWithTheSecretThatTheReleaseGenerated() throws Exception {
        String host = "127.0.0.1";
        Path secret = directory.resolve("cookie-secret.json");
        NodeStarter nodes = endpoints -> TestNode.startWithState(directory, config("LB", endpoints));
        if (Baselines.RECORDING) {
            Baselines.record("cookie-secret/cookies.txt", issueCookies(host, nodes));
            Baselines.record("cookie-secret/cookie-secret.json", Files.readString(secret));
        }
        List<Path> releases = Baselines.ofEveryRelease("cookie-secret");
        assertThat(releases).isNotEmpty();
        for (Path released : releases) {
            Files.copy(released.resolve(secret.getFileName()), secret, StandardCopyOption.REPLACE_EXISTING);
            assertSticky(host, List.of(released.resolve("cookies.txt")), nodes);
        }
    }

    private static void assertSticky(String host, List<Path> cookieFiles, NodeStarter nodes) throws Exception {
        HttpServer sticky = PORTS.stream()
                .flatMap(port -> serve(host, port).stream())
                .findFirst()
                .orElseGet(() -> abort("cannot listen on " + host + " at any of " + PORTS));
        int port = sticky.getAddress().getPort();
        try (RecordingBackend other = RecordingBackend.start(BackendScript.ok("other"));
                TestNode node = nodes.start(other.address(), host + ":" + port)) {
            assertThat(cookieFiles).isNotEmpty().allSatisfy(file -> {
                String cookie = Files.readAllLines(file).get(PORTS.indexOf(port));
                for (int i = 0; i < 4; i++) {
                    WireResponse response = node.exchange(REQUEST + "Cookie: " + cookie + "\r\n\r\n");
                    assertThat(response.status()).isEqualTo(STICKY_STATUS);
                    assertThat(response.fields().all("Set-Cookie")).isEmpty();
                }
            });
        } finally {
            sticky.stop(0);
        }
    }

    private static String issueCookies(String host, NodeStarter nodes) throws Exception {
        StringBuilder cookies = new StringBuilder();
        for (int port : PORTS) {
            HttpServer server = serve(host, port).orElseThrow();
            try (TestNode node = nodes.start(host + ":" + port)) {
                String header = node.exchange(REQUEST + "\r\n").fields().one("Set-Cookie");
                cookies.append(header, 0, header.indexOf(';')).append('\n');
            } finally {
                server.stop(0);
            }
        }
        return cookies.toString();
    }

    private TestNode startWithSecretFile(String... endpoints) throws Exception {
        Path secret = Files.writeString(directory.resolve("secret"), "a test secret that protects nothing at all\n");
        Files.setPosixFilePermissions(secret, PosixFilePermissions.fromString("rw-------"));
        return TestNode.start(1, config("{ name: LB, secret-file: " + secret + " }", endpoints));
    }

    private static String config(String cookie, String... endpoints) {
        return """
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: shop } ]
                pools:
                  - name: shop
                    affinity: { cookie: %s }
                    zones: [ { name: a, endpoints: [ "%s" ] } ]
                """.formatted(cookie, String.join("\", \"", endpoints));
    }

    /** Empty if the port is taken or the machine lacks the address. */
    private static Optional<HttpServer> serve(String host, int port) {
        try {
            HttpServer server = HttpServer.create(new InetSocketAddress(host, port), 0);
            server.createContext("/", exchange -> {
                exchange.sendResponseHeaders(STICKY_STATUS, -1);
                exchange.close();
            });
            server.start();
            return Optional.of(server);
        } catch (IOException unavailable) {
            return Optional.empty();
        }
    }
}
