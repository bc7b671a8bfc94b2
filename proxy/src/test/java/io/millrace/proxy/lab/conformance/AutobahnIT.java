package io.millrace.proxy.lab.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.MillraceProgram;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.tunnel.WebSocketEcho;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * The Autobahn suite's 247 WebSocket cases of behaviour: a server behind Millrace does in each what it does itself.
 */
@Tag("conformance")
@Timeout(600)
@ExtendWith(CleanState.class)
final class AutobahnIT {
    private static final int CASES = 247;

    @TempDir
    private static Path folder;

    @AutoClose
    private static ChildProcess server;

    @AutoClose
    private static MillraceProgram millrace;

    private static String address;

    @BeforeAll
    static void start() throws Exception {
        server = new ChildProcess(
                Map.of(),
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx1g",
                "-cp",
                System.getProperty("java.class.path"),
                WebSocketEcho.class.getName());
        address = server.awaitLine(line -> line.startsWith(WebSocketEcho.LISTENING))
                .substring(WebSocketEcho.LISTENING.length());
        millrace = new MillraceProgram(folder.resolve("lb.yaml"), """
                node: { name: lab, workers: 2 }
                listeners:
                  - { name: web, bind: "127.0.0.1:0", protocol: http, pool: web }
                pools:
                  - name: web
                    zones: [ { name: a, endpoints: [ "ENDPOINT" ] } ]
                """.replace("ENDPOINT", address));
    }

    @Test
    void everyCaseEndsThroughMillraceAsAgainstTheServerItself() throws Exception {
        try (Autobahn itself = suite("itself", address);
                Autobahn behind = suite("behind", "127.0.0.1:" + millrace.port())) {
            Map<String, String> expected = itself.outcomes();
            assertThat(expected).hasSize(CASES);
            assertThat(behind.outcomes())
                    .as(
                            "the server said %s, Millrace %s",
                            server.lines(), millrace.process().lines())
                    .containsExactlyEntriesOf(expected);
        }
    }

    private static Autobahn suite(String name, String server) throws IOException {
        return new Autobahn(server, Files.createDirectory(folder.resolve(name)));
    }
}
