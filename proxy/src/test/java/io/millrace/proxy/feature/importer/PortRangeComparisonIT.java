package io.millrace.proxy.feature.importer;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.OwnNetwork;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The real balancers and their imports send each client of a port range to the same server and port. */
@Tag("import")
@ExtendWith(OwnNetwork.class)
final class PortRangeComparisonIT {

    private static final List<Integer> PORTS = List.of(2021, 9000, 9150, 9299);

    @ParameterizedTest
    @CsvSource(delimiter = '~', textBlock = """
            HAPROXY ~ 2 ~ stick-table type ip size 1k|stick on src|server a 127.0.0.2|server b 127.0.0.3
            HAPROXY ~ 2 ~ balance source|server a 127.0.0.2 check port 2021|server b 127.0.0.3 check port 2021
            NGINX   ~ 1 ~ proxy_pass 127.0.0.2:$server_port;
            """)
    void eachClientStaysOnOneServerAndKeepsItsPort(String program, String hosts, String lines, @TempDir Path directory)
            throws Exception {
        PeerProgram peer = PeerProgram.valueOf(program);
        String source = peer == PeerProgram.HAPROXY
                ? "listen l|timeout connect 5s|timeout client 30s|timeout server 30s|balance roundrobin"
                        + "|bind 127.0.0.1:9000-9299,127.0.0.1:2021,127.0.0.1:8080|" + lines + "|"
                : PeerProgram.loadNginxStream() + "|events {}|stream {|server {|"
                        + " listen 127.0.0.1:9000-9299; listen 127.0.0.1:2021; listen 127.0.0.1:8080; " + lines
                        + " } }";
        List<ServerSocket> servers = new ArrayList<>();
        try (PeerComparison site = new PeerComparison(peer, directory, source.replace('|', '\n'))) {
            for (int port : PORTS) {
                servers.add(server("127.0.0.2", port));
                servers.add(server("127.0.0.3", port));
            }
            Imports.valid(directory, site.result());
            Callable<Long> hostsUsed = () -> {
                List<String> used = new ArrayList<>();
                for (int client = 1; client <= 20; client++) {
                    String host = fetch(client, 2021).replaceFirst(":.*", "");
                    for (int port : PORTS) {
                        assertThat(fetch(client, port)).isEqualTo(host + ":" + port);
                    }
                    used.add(host);
                }
                return used.stream().distinct().count();
            };
            assertThat(site.withMillrace(hostsUsed))
                    .isEqualTo(site.withPeer(hostsUsed))
                    .isEqualTo(Long.parseLong(hosts));
        } finally {
            for (ServerSocket server : servers) {
                server.close();
            }
        }
    }

    private static ServerSocket server(String host, int port) throws IOException {
        ServerSocket server = new ServerSocket(port, 50, InetAddress.ofLiteral(host));
        Thread.startVirtualThread(() -> {
            while (!server.isClosed()) {
                try (Socket client = server.accept()) {
                    client.getOutputStream().write((host + ":" + port).getBytes(US_ASCII));
                } catch (IOException _) {
                    // A health check has left, or the server is closed.
                }
            }
        });
        return server;
    }

    private static String fetch(int client, int port) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", port, InetAddress.ofLiteral("127.0.1." + client), 0)) {
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        }
    }
}
