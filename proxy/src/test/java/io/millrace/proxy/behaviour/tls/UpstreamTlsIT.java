package io.millrace.proxy.behaviour.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsFront;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Pools whose endpoints are spoken to over TLS, behind listeners in clear text. */
@ExtendWith(CleanState.class)
class UpstreamTlsIT {
    private static final String GET = "GET /x HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final X509Bundle RIGHT = Certificates.ecdsa("127.0.0.1", "app.test");
    private static final X509Bundle WRONG = Certificates.ecdsa("other.test");
    private static final int BULK_BYTES = 3_000_000;

    @AutoClose
    private final Background background = new Background();

    @AutoClose
    private RecordingBackend backend;

    @TempDir
    private Path folder;

    private Path ca;

    @BeforeEach
    void start() throws IOException {
        backend = RecordingBackend.start(BackendScript.http(request -> Answers.ok("for " + request.target())));
        ca = Certificates.writeAuthority(folder, "ca", Certificates.authority());
    }

    private TlsFront front(X509Bundle certificate) throws Exception {
        return TlsFront.start(certificate, backend.address());
    }

    private String http(String... endpoints) {
        return Setup.http(List.of(), List.of("tls: { ca: " + ca + " }"), endpoints);
    }

    private String tcp(String... endpoints) {
        return Setup.tcp(List.of(), List.of("tls: { ca: " + ca + ", server-name: app.test }"), endpoints);
    }

    private static byte[] noise(int bytes) {
        byte[] noise = new byte[bytes];
        new SplittableRandom(7).nextBytes(noise);
        return noise;
    }

    @Test
    void requestsShareAConnectionOverTls() throws Exception {
        try (TlsFront front = front(RIGHT);
                TestNode node = TestNode.start(http(front.address()));
                RawClient client = node.connect()) {
            for (int i = 0; i < 20; i++) {
                assertThat(client.exchange("GET /" + i + " HTTP/1.1\r\nHost: a\r\n\r\n")
                                .text())
                        .isEqualTo("for /" + i);
            }
            assertThat(front.handshakes()).isEqualTo(1);
        }
        assertThat(backend.complaints()).isEmpty();
    }

    @Test
    void largeBodiesPassBothWays() throws Exception {
        byte[] body = noise(BULK_BYTES);
        backend.script(connection -> {
            byte[] received = connection.requestOrNull().body();
            connection.send("HTTP/1.1 200 OK\r\nContent-Length: " + received.length + "\r\n\r\n");
            connection.send(received, received.length);
            connection.ending();
        });
        try (TlsFront front = front(RIGHT);
                TestNode node = TestNode.start(http(front.address()));
                RawClient client = node.connect()) {
            client.send("POST /x HTTP/1.1\r\nHost: a\r\nContent-Length: " + body.length + "\r\n\r\n");
            Future<RawClient> sending = background.start(() -> client.send(body));
            assertThat(client.response().body()).isEqualTo(body);
            Background.result(sending);
        }
    }

    @Test
    @ExpectedLog({"is not trusted: it is not for the name 127.0.0.1", "ENDPOINT_EJECTED", "PANIC_ENTERED"})
    void aBackendOfAnotherNameIsPassedOver() throws Exception {
        try (TlsFront wrong = front(WRONG);
                TlsFront right = front(RIGHT);
                TestNode node = TestNode.start(http(wrong.address(), right.address()))) {
            for (int i = 0; i < 4; i++) {
                assertThat(node.exchange(GET).text()).isEqualTo("for /x");
            }
            assertThat(wrong.handshakes()).isZero();
        }
    }

    @Test
    @ExpectedLog({"is not trusted: it is not for the name 127.0.0.1", "ENDPOINT_EJECTED", "PANIC_ENTERED"})
    void whereNoOtherIsLeftTheClientIsToldSo() throws Exception {
        try (TlsFront wrong = front(WRONG);
                TestNode node = TestNode.start(http(wrong.address()))) {
            assertThat(node.exchange(GET).status()).isEqualTo(503);
            assertThat(backend.connections()).isEmpty();
        }
    }

    /** With every default the authorities are those of the JDK, which do not know that of the tests. */
    @Test
    @ExpectedLog({"the certificate of 127\\.0\\.0\\.1:[0-9]+ is not trusted", "ENDPOINT_EJECTED", "PANIC_ENTERED"})
    void aBackendOfAnAuthorityThatNobodyHasNamedIsRefused() throws Exception {
        try (TlsFront right = front(RIGHT);
                TestNode node = TestNode.start(Setup.http(List.of(), List.of("tls: {}"), right.address()))) {
            assertThat(node.exchange(GET).status()).isEqualTo(503);
            assertThat(right.handshakes()).isZero();
            assertThat(backend.connections()).isEmpty();
        }
    }

    @Test
    void tcpIsRelayedOverTlsWithItsEnds() throws Exception {
        byte[] sent = noise(BULK_BYTES);
        backend.script(BackendScript.echo());
        try (TlsFront front = front(RIGHT);
                TestNode node = TestNode.start(tcp(front.address()));
                RawClient client = RawClient.connect(node.address("db"))) {
            Future<RawClient> sending = background.start(() -> client.send(sent).halfClose());
            assertThat(client.readExactly(sent.length)).isEqualTo(sent);
            assertThat(client.ending()).isEqualTo(Ending.FIN);
            Background.result(sending);
            node.requireIdle();
        }
    }
}
