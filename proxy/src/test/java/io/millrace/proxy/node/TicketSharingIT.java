package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.node.cluster.TicketSharing;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.millrace.sessionsync.shared.NodeReports;
import io.millrace.sessionsync.shared.SharedState;
import io.netty.pkitesting.CertificateBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * TLS session resumption across real nodes. Each node has its own certificate, so a resumed session shows where it
 * began.
 */
@Tag("cluster")
final class TicketSharingIT {
    @TempDir
    private Path directory;

    private final List<Node> nodes = new ArrayList<>();
    private final List<String> peers = new ArrayList<>();
    private final SSLContext client = TlsClients.context();

    @BeforeEach
    void choosePorts() throws IOException {
        for (int i = 0; i < 3; i++) {
            peers.add("127.0.0.1:" + ReservedPort.next());
        }
        Certificates.writeAuthority(directory, "ca", Certificates.authority());
    }

    @AfterEach
    void stop() {
        nodes.forEach(node -> node.stop(Duration.ZERO));
    }

    private Node start(String name, boolean clusterTls) throws Exception {
        Certificates.write(
                directory,
                name,
                Certificates.serverBuilder(CertificateBuilder.Algorithm.ecp256, name, "a.test")
                        .addExtendedKeyUsageClientAuth()
                        .buildIssuedBy(Certificates.authority()));
        String text = """
                node: { name: NAME, workers: 1 }
                listeners:
                  - { name: web, bind: 127.0.0.1:0, protocol: https, respond: { status: 204 }, tls: { certificates: [ { certificate: NAME.pem, key: NAME.key } ] } }
                cluster: { bind: %s, peers: %s, detection: fast%s }
                """.formatted(
                        peers.get(nodes.size()),
                        peers,
                        clusterTls ? ", tls: { certificate: NAME.pem, key: NAME.key, ca: ca.pem }" : "");
        Path file = Files.writeString(directory.resolve(name + ".yaml"), text.replace("NAME", name));
        Node node = Node.start(((ConfigReader.Valid) ConfigReader.readFile(file)).config());
        nodes.add(node);
        return node;
    }

    /** The node whose certificate the session has, after one request. */
    private String sessionAt(Node node) throws Exception {
        InetSocketAddress address = node.addresses("web").get(0);
        Socket plain = new Socket(address.getAddress(), address.getPort()) {
            /* The JDK keeps its sessions by port, and all nodes must look like one server. */
            @Override
            public int getPort() {
                return 443;
            }
        };
        try (SSLSocket socket = (SSLSocket) client.getSocketFactory().createSocket(plain, "a.test", 443, true)) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            assertThat(socket.getInputStream().readAllBytes())
                    .asString(StandardCharsets.US_ASCII)
                    .contains(" 204 ");
            X509Certificate shown = (X509Certificate) socket.getSession().getPeerCertificates()[0];
            return shown.getSubjectAlternativeNames().iterator().next().get(1).toString();
        }
    }

    private static ByteBuffer keysOf(Node node) throws IOException {
        byte[] all = TransferMessage.of(
                        new TransferMessage.Kind("keys"),
                        node.tls().managed().listeners().get("web")::shareTicketKeys)
                .body()
                .readAllBytes();
        return ByteBuffer.wrap(all);
    }

    private static void awaitSameKeys(Node one, Node other) {
        Await.until(Duration.ofSeconds(30), () -> "the same keys", () -> {
            try {
                return keysOf(one).equals(keysOf(other));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    @Test
    void aSessionOutlivesItsNodeAndResumesOnOneThatJoinsLater() throws Exception {
        Node one = start("one", true);
        assertThat(sessionAt(one)).isEqualTo("one");
        Node two = start("two", true);
        awaitSameKeys(one, two);
        one.stop(Duration.ZERO);
        assertThat(sessionAt(two)).isEqualTo("one");
        Node three = start("three", true);
        awaitSameKeys(two, three);
        assertThat(sessionAt(three)).isEqualTo("one");
    }

    @Test
    void aClusterWithoutTlsGetsNoKeys() throws Exception {
        Node one = start("one", false);
        assertThat(sessionAt(one)).isEqualTo("one");
        Node two = start("two", false);
        NodeReports reports = two.decisions().store().shared().reports();
        Await.until(
                Duration.ofSeconds(30),
                () -> "the reports of the first node",
                () -> !reports.current(SharedState.APPLIED_TOPIC).isEmpty());
        assertThat(TicketSharing.TOPIC.current(reports)).isEmpty();
        assertThat(sessionAt(two)).isEqualTo("two");
    }
}
