package io.millrace.proxy.behaviour.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.Memory;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.Hellos;
import io.millrace.proxy.testing.tls.TlsClients;
import io.millrace.proxy.testing.tls.TlsRecordClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Floods within TLS: each ends, with a bound on the memory that it takes, and leaves the node at rest and open to others. */
@Timeout(60)
@ExtendWith(CleanState.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("soak")
class TlsFloodIT {

    /** What any of these floods may cost on the heap of the workers, kept or not. */
    private static final long MOST_ALLOCATED_BYTES = 32L << 20;

    /** What may stay in buffers for connections that are gone: nothing, but for what the last of them still gives back. */
    private static final long MOST_HELD_BYTES = 1L << 20;

    private static final int MAX_HANDSHAKES = 32;

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    private long allocatedBefore;
    private long heldBefore;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("body"));
        Certificates.PemFiles files = Certificates.write(folder, "a", Certificates.ecdsa("a.example.com"));
        node = TestNode.start("""
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: https
                    pool: app
                    tls: { max-handshakes: %d, certificates: [ { certificate: "%s", key: "%s" } ] }
                pools: [ { name: app, zones: [ { name: a, endpoints: [ "%s" ] } ] } ]
                """.formatted(MAX_HANDSHAKES, files.chain(), files.key(), backend.address()));
        serveOne();
    }

    @BeforeEach
    void measure() {
        allocatedBefore = node.allocatedByWorkers();
        heldBefore = Memory.heldBytes();
    }

    @AfterEach
    void nothingIsLeftAndTheNextClientIsServed() throws IOException {
        Await.until("all gone", () -> node.meter("millrace.listener.connections.open") == 0);
        assertThat(node.allocatedByWorkers() - allocatedBefore).isLessThan(MOST_ALLOCATED_BYTES);

        Await.until("given back", () -> Memory.heldBytes() - heldBefore < MOST_HELD_BYTES);
        assertThat(node.meter("millrace.tls.handshakes.open")).isZero();
        serveOne();
        node.requireIdle();
    }

    private void serveOne() throws IOException {
        try (SSLSocket socket = TlsClients.connect(node.web(), "a.example.com", "http/1.1")) {
            assertThat(RawClient.over(socket)
                            .exchange("GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
                            .status())
                    .isEqualTo(200);
        }
    }

    @Test
    void keyUpdatesEndTheConnection() throws Exception {
        try (SSLSocket socket = TlsClients.connect(node.web(), "a.example.com")) {
            assertThat(socket.getSession().getProtocol()).isEqualTo("TLSv1.3");
            assertThatThrownBy(() -> {
                        for (int i = 0; i < 10_000; i++) {
                            socket.startHandshake();
                        }
                    })
                    .isInstanceOf(IOException.class);
        }
    }

    @Test
    void renegotiationEndsTheConnectionEachTime() throws Exception {
        for (int i = 0; i < 20; i++) {
            try (TlsRecordClient client =
                    TlsRecordClient.connect(node.web(), "TLSv1.2").shakeHands()) {
                client.renegotiate();
                assertThat(client.wire().ending()).isIn(Ending.FIN, Ending.RESET);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void warningsInTheHandshakeEndTheConnection(String version) throws Exception {
        double before = failures("handshake_failed");
        byte[] userCanceled = {21, 3, 3, 0, 2, 1, 90};
        ByteArrayOutputStream flood = new ByteArrayOutputStream();
        for (int i = 0; i < 10_000; i++) {
            flood.writeBytes(userCanceled);
        }
        try (TlsRecordClient client = TlsRecordClient.connect(node.web(), version)) {
            client.wire().send(client.hello());
            assertThat(client.wire().readExactly(1)).containsExactly(22);
            requireCutOff(client.wire(), flood.toByteArray());
        }
        Await.until("counted", () -> failures("handshake_failed") == before + 1);
    }

    @Test
    void hellosThatClaimToBeLargerThanAnyAreRefusedBeforeTheyCome() throws Exception {
        double before = failures("bad_hello");
        byte[] claim = Hellos.bytes(22, 3, 1, 64, 0, 1, 255, 255, 255);
        for (int i = 0; i < 300; i++) {
            try (RawClient client = node.connect()) {
                client.send(claim);
                assertThat(client.readExactly(7)).startsWith(21, 3);
            }
        }
        Await.until("counted", () -> failures("bad_hello") == before + 300);
    }

    /** As large as they may become, in small records, and without their last record. */
    @Test
    void largeHellosThatNeverEndTakeNoUsualClientsPlace() throws Exception {
        byte[] records =
                Hellos.records(Hellos.hello().extension(21, new byte[5_000]).message(), 64);
        byte[] unfinished = Arrays.copyOf(records, records.length - 1);
        List<RawClient> flood = new ArrayList<>();
        try {
            for (int i = 0; i < 3 * MAX_HANDSHAKES; i++) {
                flood.add(node.connect());
                flood.get(i).send(unfinished);
            }
            flood.get(0).sendSeen("");
            serveOne();
            assertThat(Memory.heldBytes() - heldBefore).isLessThan(MOST_HELD_BYTES);
        } finally {
            for (RawClient client : flood) {
                client.close();
            }
        }
    }

    @Test
    void halfOpenHandshakesHoldLittleAndAboveTheirLimitNothing() throws Exception {
        double before = failures("too_many_handshakes");
        List<RawClient> flood = new ArrayList<>();
        try (TlsRecordClient client = TlsRecordClient.connect(node.web(), "TLSv1.3")) {
            byte[] hello = client.hello();
            for (int i = 0; i < MAX_HANDSHAKES; i++) {
                flood.add(node.connect());
                flood.get(i).send(hello);
                assertThat(flood.get(i).readExactly(1)).containsExactly(22);
            }
            for (int i = 0; i < 200; i++) {
                flood.add(node.connect());
                flood.get(MAX_HANDSHAKES + i).send(hello);
            }
            Await.until("counted", () -> failures("too_many_handshakes") == before + 200);
            assertThat(node.meter("millrace.tls.handshakes.open")).isEqualTo(MAX_HANDSHAKES);
            assertThat(Memory.heldBytes() - heldBefore).isLessThan(MAX_HANDSHAKES * 32L * 1024);
        } finally {
            for (RawClient client : flood) {
                client.close();
            }
        }
    }

    /** The node may close while the last are being sent. */
    private static void requireCutOff(RawClient client, byte[] flood) throws IOException {
        try {
            client.send(flood);
        } catch (SocketException closed) {
            return;
        }
        assertThat(client.ending()).isIn(Ending.FIN, Ending.RESET);
    }

    private double failures(String reason) {
        return node.meter("millrace.listener.entrance.failures", "reason", reason);
    }
}
