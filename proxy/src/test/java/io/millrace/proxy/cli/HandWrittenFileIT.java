package io.millrace.proxy.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The real program with a file in the short forms: its environment, its routes and its warnings. */
@Timeout(120)
@Tag("config")
final class HandWrittenFileIT {
    private static final String FILE = """
            x-base: &base { protocol: HTTP, bind: "127.0.0.1:${LISTEN_PORT:-0}" }
            listeners:
              - <<: *base
                name: web
                routes:
                  - { match: { path: /api/* }, pool: api }
                  - { match: { path: /*.php }, pool: api }
            pools:
              - name: api
                timeouts: { connect: 1m }
                endpoints: http://127.0.0.1:${BACKEND_PORT}/
            """;

    @TempDir
    private Path directory;

    @Test
    void checkWarnsAndStillExitsWithZero() throws Exception {
        try (MillraceProcess check = start("check", write(FILE), 1)) {
            assertThat(check.awaitExit()).isZero();
            assertThat(check.lines())
                    .anyMatch(line -> line.startsWith("millrace: warning: ") && line.contains("lb.yaml:7:26: "));
        }
    }

    @Test
    void runServesThePrefixAndLogsWarningsAtStartAndReload() throws Exception {
        HttpServer backend = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        backend.createContext("/", exchange -> {
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        backend.start();
        try (MillraceProcess millrace =
                start("run", write(FILE), backend.getAddress().getPort())) {
            millrace.awaitLine(line -> line.contains("WARN") && line.contains("/*.php"));
            String listening = millrace.awaitLine(line -> line.contains("listener web (http) on"));
            int port = Integer.parseInt(listening.substring(listening.lastIndexOf(':') + 1));
            assertThat(get(port, "/api/users")).startsWith("HTTP/1.1 204");
            assertThat(get(port, "/apiary")).startsWith("HTTP/1.1 404");

            write(FILE.replace(".php", ".jsp"));
            millrace.signal("HUP");
            millrace.awaitLine(line -> line.contains("WARN") && line.contains("/*.jsp"));
        } finally {
            backend.stop(0);
        }
    }

    private Path write(String text) throws IOException {
        return Files.writeString(directory.resolve("lb.yaml"), text);
    }

    private static MillraceProcess start(String command, Path file, int backendPort) throws IOException {
        return new MillraceProcess(List.of("env", "BACKEND_PORT=" + backendPort), List.of(), command, file.toString());
    }

    private static String get(int port, String path) throws IOException {
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
            client.getOutputStream()
                    .write(("GET " + path + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n").getBytes(US_ASCII));
            return new String(client.getInputStream().readAllBytes(), US_ASCII);
        }
    }
}
