package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.Certificates.PemFiles;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Health checks reach an endpoint in the way that its traffic does, and pass what clients can use. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_DOWN", "FAILOVER", "PANIC_ENTERED", "POOL_EMPTY", "not verified"})
class CheckInheritanceIT {
    private static final String NAME = "api.test";
    private static final X509Bundle CA = Certificates.authority();
    private static final X509Bundle SERVER = Certificates.ecdsa(NAME);

    private final Queue<String> clients = new ConcurrentLinkedQueue<>();
    private final Queue<String> hosts = new ConcurrentLinkedQueue<>();

    @TempDir
    private Path directory;

    private String mutualTls;

    @BeforeEach
    void writeFiles() {
        PemFiles client = writeClient("first");
        mutualTls = "tls: { server-name: %s, ca: %s, certificate: %s, key: %s }"
                .formatted(NAME, Certificates.writeAuthority(directory, "ca", CA), client.chain(), client.key());
    }

    private PemFiles writeClient(String name) {
        return Certificates.write(directory, "client", Certificates.client(CA, "CN=" + name));
    }

    private RecordingBackend backendThatNeedsACertificate() throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(SERVER.toKeyManagerFactory().getKeyManagers(), new TrustManager[] {CA.toTrustManager()}, null);
        return RecordingBackend.startTls(context, connection -> {
            SSLSocket socket = (SSLSocket) connection.socket();
            socket.setNeedClientAuth(true);
            clients.add(socket.getSession().getPeerPrincipal().getName());
            BackendScript.http(request -> {
                        hosts.add(request.fields().one("host"));
                        return Answers.ok("fine");
                    })
                    .serve(connection);
        });
    }

    private static Watched start(String check, String endpoint, String... poolLines) throws Exception {
        List<String> lines = new ArrayList<>(List.of(poolLines));
        lines.add("health-check: { " + check + ", interval: 100ms, timeout: 10s, rise: 1, fall: 1 }");
        return Watched.startAlone(Setup.http(List.of(), lines, endpoint));
    }

    private static String verdict(Watched watched) {
        watched.awaitMember(0, member -> member.health() != Health.UNKNOWN);
        return watched.member(0).health() + " " + watched.member(0).check().lastResult();
    }

    @ParameterizedTest
    @ValueSource(strings = {"type: https", "type: http", "type: https, port: PORT", "type: https, verify: false"})
    void anHttpCheckUsesThePoolsCertificateCaAndName(String check) throws Exception {
        try (RecordingBackend backend = backendThatNeedsACertificate();
                Watched watched = start(check.replace("PORT", "" + backend.port()), backend.address(), mutualTls)) {
            assertThat(verdict(watched)).isEqualTo("UP L7 passed");
            assertThat(clients).containsOnly("CN=first");
            assertThat(hosts).containsOnly(NAME + ":" + backend.port());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"tcp", "tls"})
    void stepsUseThePoolsTls(String type) throws Exception {
        String check = "type: " + type + ", steps: { send: 'GET / HTTP/1.1\\r\\nHost: a\\r\\n\\r\\n', expect: fine }";
        try (RecordingBackend backend = backendThatNeedsACertificate();
                Watched watched = start(check, backend.address(), mutualTls)) {
            assertThat(verdict(watched)).isEqualTo("UP L7 passed");
            assertThat(clients).containsOnly("CN=first");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "'type: tls', UP L6 passed",
        "'type: tls, server-name: other.test', DOWN L6 certificate",
        "'type: tls, server-name: other.test, verify: false', UP L6 passed"
    })
    void aTlsCheckOverridesSingleSettings(String check, String expected) throws Exception {
        try (RecordingBackend backend = backendThatNeedsACertificate();
                Watched watched = start(check, backend.address(), mutualTls)) {
            assertThat(verdict(watched)).startsWith(expected);
        }
    }

    @ParameterizedTest
    @CsvSource({"'', UP", "', verify: true', DOWN L6 certificate", "', ca-file: CA', DOWN L6 certificate"})
    void verificationIsOffWhereThePoolHasItOff(String own, String expected) throws Exception {
        Path otherCa = Certificates.writeAuthority(directory, "other", Certificates.newAuthority("Other"));
        PemFiles client = writeClient("first");
        try (RecordingBackend backend = backendThatNeedsACertificate();
                Watched watched = start(
                        "type: tls" + own.replace("CA", otherCa.toString()),
                        backend.address(),
                        "tls: { verify: false, certificate: %s, key: %s }".formatted(client.chain(), client.key()))) {
            assertThat(verdict(watched)).startsWith(expected);
        }
    }

    /** A resumed session would hide a certificate that has expired or been replaced. */
    @Test
    void noCheckResumesASession() throws Exception {
        Queue<Long> sessions = new ConcurrentLinkedQueue<>();
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(SERVER.toKeyManagerFactory().getKeyManagers(), null, null);
        BackendScript script = connection -> {
            SSLSocket socket = (SSLSocket) connection.socket();
            socket.setEnabledProtocols(new String[] {"TLSv1.2"});
            sessions.add(socket.getSession().getCreationTime());
            BackendScript.ok("fine").serve(connection);
        };
        try (RecordingBackend backend = RecordingBackend.startTls(context, script);
                Watched watched = start("type: https", backend.address(), mutualTls)) {
            assertThat(verdict(watched)).startsWith("UP");
            Await.until("three checks", () -> sessions.size() >= 3);
            assertThat(List.copyOf(sessions)).doesNotHaveDuplicates();
        }
    }

    @Test
    void aCheckOfAnotherPortInheritsNothing() throws Exception {
        try (RecordingBackend status = RecordingBackend.start(BackendScript.ok("fine"));
                Watched watched = start("type: http, port: " + status.port(), "127.0.0.1:1", mutualTls)) {
            assertThat(verdict(watched)).isEqualTo("UP L7 passed");

            watched.node()
                    .reload(Setup.listener("web", "http", List.of())
                            + "pools:\n  - name: app\n    " + mutualTls
                            + "\n    health-check: { type: https }\n    endpoints: [ { address: 127.0.0.1:1, check-port: "
                            + status.port() + " } ]\n");
            assertThat(((Probe.Http) watched.member(0).plan().check().probe()).trust())
                    .isEqualTo(new Probe.TlsTrust(null, null, true, List.of(), null, true));
        }
    }

    @Test
    @Tag("lab")
    void aRenewedClientCertificateIsUsedWithoutAReload() throws Exception {
        try (RecordingBackend backend = backendThatNeedsACertificate();
                Watched watched = start("type: https", backend.address(), mutualTls)) {
            assertThat(verdict(watched)).startsWith("UP");
            writeClient("renewed");
            Await.until("a check with the renewed certificate", () -> clients.contains("CN=renewed"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"type: grpc", "type: grpc, tls: true", "type: grpc, server-name: api.test"})
    void aGrpcCheckUsesThePoolsTls(String check) throws Exception {
        byte[] serving = {0, 0, 0, 0, 2, 8, 1};
        Http2Backend.Script health = call -> call.head(false, ":status", "200", "content-type", "application/grpc")
                .data(serving, false)
                .head(true, "grpc-status", "0");
        try (Http2Backend backend = Http2Backend.startTls(SERVER, health);
                Watched watched = start(check, backend.address(), mutualTls)) {
            assertThat(verdict(watched)).isEqualTo("UP L7 passed");
            assertThat(backend.calls().get(0).field(":authority")).startsWith(NAME + ":");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "200, 'expect-body: the end', UP L7 passed",
        "200, 'expect-body-regex: end$', UP L7 passed",
        "200, 'expect-body: missing', DOWN L7",
        "302, 'path: /a?b=c', UP L7 passed",
        "503, 'method: POST', DOWN L7 status 503"
    })
    void anHttpCheckSpeaksHttp2WhereThePoolDoes(String status, String rule, String expected) throws Exception {
        Http2Backend.Script page = call -> call.head(false, ":status", "103")
                .head(false, ":status", status)
                .data("x".repeat(60_000) + "the end", false)
                .head(true, "trailer", "1");
        try (Http2Backend backend = Http2Backend.start(page);
                Watched watched = start("type: http, " + rule, backend.address(), "upstream-protocol: h2")) {
            assertThat(verdict(watched)).startsWith(expected);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto", "h2"})
    void alsoOverTls(String protocol) throws Exception {
        try (Http2Backend backend = Http2Backend.startTls(SERVER, call -> call.ok("fine"));
                Watched watched =
                        start("type: https", backend.address(), mutualTls, "upstream-protocol: " + protocol)) {
            assertThat(verdict(watched)).isEqualTo("UP L7 passed");
            assertThat(backend.calls().get(0).field(":scheme")).isEqualTo("https");
        }
    }

    @ParameterizedTest
    @CsvSource({"200, 40000, UP", "302, 1, UP", "399, 1, UP", "400, 1, DOWN"})
    void redirectsAndLargeHeadersPassByDefault(int status, int headerBytes, String expected) throws Exception {
        String response =
                "HTTP/1.1 " + status + " X\r\nContent-Security-Policy: " + "x".repeat(headerBytes) + "\r\n\r\n";
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.once(response));
                Watched watched = start("type: http", backend.address())) {
            assertThat(verdict(watched)).startsWith(expected);
        }
    }
}
