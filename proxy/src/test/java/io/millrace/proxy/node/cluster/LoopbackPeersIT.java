package io.millrace.proxy.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.millrace.proxy.Millrace;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A cluster without TLS talks only to processes of root and the node's user. */
@Tag("lab")
final class LoopbackPeersIT {

    /** Prints its port, and then whether a client sends anything. The first only tests whether the port is open. */
    private static final String LISTENER = """
            import socket
            server = socket.create_server(("127.0.0.1", 0))
            server.settimeout(60)
            print(server.getsockname()[1], flush=True)
            print("greeted" if any(server.accept()[0].recv(1) for _ in range(2)) else "closed")
            """;

    /** Retries, because a node binds its cluster port in the background. */
    private static final String CLIENT = """
            import socket, sys, time
            deadline = time.monotonic() + 60
            while (client := socket.socket()).connect_ex(("127.0.0.1", int(sys.argv[1]))) and time.monotonic() < deadline:
                client.close()
            client.settimeout(60)
            print("greeted" if client.recv(1) else "closed")
            """;

    @BeforeEach
    void requireRoot(@TempDir Path directory) throws IOException {
        assumeThat(Files.getAttribute(directory, "unix:uid"))
                .as("another user needs root")
                .isEqualTo(0);
    }

    @ParameterizedTest
    @CsvSource({"0, false, greeted", "65534, false, closed", "0, true, greeted", "65534, true, closed"})
    void aNodeSendsNothingToAPeerOfAnotherUser(int uid, boolean embedded, String expected) throws Exception {
        Process peer = python(uid, LISTENER, 0);
        try (BufferedReader output = peer.inputReader(StandardCharsets.UTF_8)) {
            String yaml = configuration(ReservedPort.next(), output.readLine());
            AutoCloseable node = embedded ? Millrace.builder().yaml(yaml).start() : TestNode.start(yaml);
            try (node) {
                assertThat(output.readLine()).isEqualTo(expected);
            }
        } finally {
            peer.destroyForcibly();
        }
    }

    @Test
    void aNodeClosesTheConnectionOfAnotherUser() throws Exception {
        int port = ReservedPort.next();
        try (TestNode node = TestNode.start(configuration(port, String.valueOf(port)))) {
            Process client = python(65534, CLIENT, port);
            try (BufferedReader output = client.inputReader(StandardCharsets.UTF_8)) {
                assertThat(output.readLine()).isEqualTo("closed");
            } finally {
                client.destroyForcibly();
            }
            assertThat(node.meter("millrace.cluster.strangers.refused")).isEqualTo(1);
        }
    }

    private static String configuration(int port, String peerPort) {
        return """
                cluster: { name: local, bind: "127.0.0.1:%d", peers: [ "127.0.0.1:%s" ] }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, respond: { body: ok } } ]
                """.formatted(port, peerPort);
    }

    private static Process python(int uid, String program, int port) throws IOException {
        return new ProcessBuilder("setpriv", "--reuid=" + uid, "/usr/bin/python3", "-Ic", program, String.valueOf(port))
                .redirectErrorStream(true)
                .start();
    }
}
