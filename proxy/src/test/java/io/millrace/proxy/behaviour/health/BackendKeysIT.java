package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.FullBacklog;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Path;
import java.security.interfaces.ECKey;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Requests and health checks agree on backends that BoringSSL alone cannot connect to. */
@NullMarked
@ExtendWith(CleanState.class)
class BackendKeysIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    private static final String CHECK = "health-check: { type: https, interval: 1m, timeout: 10s }";

    private final Path directory;
    private X509Bundle ca = Certificates.authority();

    BackendKeysIT(@TempDir Path directory) {
        this.directory = directory;
    }

    private X509Bundle certificate(String key) throws Exception {
        CertificateBuilder builder = Certificates.serverBuilder(Algorithm.ecp256, "127.0.0.1");
        switch (key) {
            case "P-521" -> builder.keyPair(Certificates.p521());
            case "Ed25519" -> builder.algorithm(Algorithm.ed25519);
            case "Ed448" -> builder.algorithm(Algorithm.ed448);
            case "Ed25519 CA" ->
                ca = Certificates.authorityBuilder("Edwards")
                        .algorithm(Algorithm.ed25519)
                        .buildSelfSigned();
            default -> builder.algorithm(Algorithm.ecp256);
        }
        return builder.buildIssuedBy(ca);
    }

    /** It ends each connection after one response. */
    private RecordingBackend backend(String key, String version, String group) throws Exception {
        return backend("127.0.0.1", 0, key, version, group);
    }

    private RecordingBackend backend(String address, int port, String key, String version, String group)
            throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(certificate(key).toKeyManagerFactory().getKeyManagers(), null, null);
        return RecordingBackend.startTlsAt(address, port, context, connection -> {
            SSLSocket socket = (SSLSocket) connection.socket();
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setProtocols(new String[] {version});
            parameters.setNamedGroups(new String[] {group});
            socket.setSSLParameters(parameters);
            try {
                socket.startHandshake();
            } catch (SSLException refused) {
                return;
            }
            BackendScript.http(request -> "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
                    .serve(connection);
        });
    }

    private String setup(String endpoint, String line) {
        return Setup.http(
                List.of(),
                List.of("tls: { ca: " + Certificates.writeAuthority(directory, "ca", ca) + " }", line),
                endpoint);
    }

    private static String verdict(Watched watched) {
        watched.awaitMember(0, member -> member.health() != Health.UNKNOWN);
        return watched.member(0).health() + " " + watched.member(0).check().lastResult();
    }

    @ParameterizedTest
    @CsvSource({"P-521, TLSv1.3", "Ed25519, TLSv1.3", "Ed25519, TLSv1.2", "Ed448, TLSv1.3", "Ed25519 CA, TLSv1.3"})
    void theFirstRequestSucceedsAndLaterOnesConnectOnce(String key, String version) throws Exception {
        try (RecordingBackend backend = backend(key, version, "x25519");
                TestNode node = TestNode.start(setup(backend.address(), "upstream-protocol: h1"))) {
            for (int i = 0; i < 3; i++) {
                assertThat(node.exchange(GET).status()).isEqualTo(200);
            }
            assertThat(backend.connections()).hasSize(4);
        }
    }

    @Tag("lab")
    @ParameterizedTest
    @CsvSource({"P-256", "P-521"})
    void bothUseTheFallbackOfASilentAddress(String key) throws Exception {
        try (FullBacklog silent = new FullBacklog()) {
            int port = Integer.parseInt(silent.address().replace("127.0.0.1:", ""));
            try (RecordingBackend backend = backend("::1", port, key, "TLSv1.3", "x25519");
                    Watched watched = Watched.startAlone(setup("localhost:" + backend.port(), CHECK))) {
                assertThat(verdict(watched)).isEqualTo("UP L7 passed");
                assertThat(watched.node().exchange(GET).status()).isEqualTo(200);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"P-521, 3", "Ed25519, 3", "Ed25519 CA, 3", "P-256, 2"})
    void theFirstCheckPassesAndRequestsUseWhatItFound(String key, int connections) throws Exception {
        try (RecordingBackend backend = backend(key, "TLSv1.3", "x25519");
                Watched watched = Watched.startAlone(setup(backend.address(), CHECK))) {
            assertThat(verdict(watched)).isEqualTo("UP L7 passed");
            assertThat(watched.node().exchange(GET).status()).isEqualTo(200);
            assertThat(backend.connections()).hasSize(connections);
        }
    }

    @Test
    void http2IsStillAgreedOn() throws Exception {
        try (Http2Backend backend = Http2Backend.startTls(certificate("P-521"), call -> call.ok("fine"));
                TestNode node = TestNode.start(setup(backend.address(), "upstream-protocol: h2"))) {
            assertThat(node.exchange(GET).text()).isEqualTo("fine");
        }
    }

    @Test
    void noCheckUsesTheJdkOnceTheKeyIsAnOrdinaryOne() throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(certificate("Ed25519").toKeyManagerFactory().getKeyManagers(), null, null);
        List<String> clients = new CopyOnWriteArrayList<>();
        BackendScript script = connection -> {
            var session = (ExtendedSSLSession) ((SSLSocket) connection.socket()).getSession();
            if (session.getLocalCertificates() == null) {
                return;
            }
            BackendScript.http(request -> {
                        if (session.getLocalCertificates()[0].getPublicKey() instanceof ECKey) {
                            boolean jdk = List.of(session.getPeerSupportedSignatureAlgorithms())
                                    .contains("Ed25519");
                            clients.add(jdk ? "JDK" : "BoringSSL");
                        }
                        return "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
                    })
                    .serve(connection);
        };
        String check = "health-check: { type: https, interval: 100ms, timeout: 10s, fall: 1 }";
        try (RecordingBackend backend = RecordingBackend.startTls(context, script);
                Watched watched = Watched.startAlone(setup(backend.address(), check))) {
            assertThat(verdict(watched)).isEqualTo("UP L7 passed");
            context.init(certificate("P-256").toKeyManagerFactory().getKeyManagers(), null, null);
            Await.until("a check with the new key", () -> !clients.isEmpty());
            assertThat(clients).containsOnly("BoringSSL");
        }
    }

    @ParameterizedTest
    @CsvSource({"true, DOWN L6 handshake", "false, UP L6 passed"})
    @ExpectedLog({"ENDPOINT_", "PANIC_ENTERED", "POOL_EMPTY", "FAILOVER"})
    void aTlsCheckFailsIfTheServerDemandsAClientCertificate(boolean demands, String expected) throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(certificate("P-256").toKeyManagerFactory().getKeyManagers(), null, null);
        BackendScript script = connection -> {
            SSLSocket socket = (SSLSocket) connection.socket();
            socket.setNeedClientAuth(demands);
            try {
                socket.startHandshake();
            } catch (IOException refused) {
                // The check's result shows it.
            }
        };
        String check = "health-check: { type: tls, interval: 1m, timeout: 10s }";
        try (RecordingBackend backend = RecordingBackend.startTls(context, script);
                Watched watched = Watched.startAlone(setup(backend.address(), check))) {
            assertThat(verdict(watched)).startsWith(expected);
        }
    }

    /** Only the JDK has this group, and the key is no reason to use the JDK. */
    @Test
    @ExpectedLog({"no TLS with .*refuses BoringSSL", "ENDPOINT_", "PANIC_ENTERED", "POOL_EMPTY", "FAILOVER"})
    void aCheckFailsWhereRequestsCannotConnect() throws Exception {
        try (RecordingBackend backend = backend("P-256", "TLSv1.3", "x448")) {
            try (TestNode node = TestNode.start(setup(backend.address(), "upstream-protocol: h1"))) {
                assertThat(node.exchange(GET).status()).isEqualTo(503);
            }
            try (Watched watched = Watched.startAlone(setup(backend.address(), CHECK))) {
                assertThat(verdict(watched)).startsWith("DOWN L6 handshake the server refuses BoringSSL");
            }
        }
    }
}
