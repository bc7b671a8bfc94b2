package io.millrace.proxy.behaviour.tls;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Fields;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.RevocationLists;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What backends learn of clients' certificates, and what depends on the name of a handshake, with the JDK's own client. */
@ExtendWith(CleanState.class)
class ClientCertificatesIT {

    private static final X509Bundle ANNA = Certificates.client(Certificates.authority(), "CN=anna,O=Mill");

    @TempDir
    private Path folder;

    private final LinkedBlockingQueue<WireRequest> arrived = new LinkedBlockingQueue<>();

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.http(request -> {
            arrived.add(request);
            return Answers.ok("ok", "Strict-Transport-Security: max-age=1\r\nX-Kept: yes\r\n");
        }));
        Certificates.write(folder, "local", Certificates.ecdsa("localhost", "127.0.0.1"));
        Certificates.write(folder, "other", Certificates.ecdsa("other.test"));
        Certificates.writeAuthority(folder, "ca", Certificates.authority());
    }

    private void listen(String more) throws Exception {
        String tls =
                "tls: { certificates: [ { certificate: %1$s/local.pem, key: %1$s/local.key }, { certificate: %1$s/other.pem, key: %1$s/other.key } ], %2$s }"
                        .formatted(folder, more.formatted(folder));
        node = TestNode.start(Setup.listener("web", "https", List.of(tls))
                + Setup.pool(List.of(), Setup.zone("a", "primary", backend.address())));
    }

    private static HttpClient client(Version version, X509Bundle identity) throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        KeyManager[] keys =
                identity == null ? null : identity.toKeyManagerFactory().getKeyManagers();
        context.init(keys, new TrustManager[] {Certificates.authority().toTrustManager()}, null);
        return HttpClient.newBuilder()
                .version(version)
                .sslContext(context)
                .connectTimeout(Duration.ofSeconds(10))
                .build();
    }

    private HttpResponse<String> ask(HttpClient client, String... fields) throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(
                        URI.create("https://localhost:" + node.web().getPort() + "/"))
                .timeout(Duration.ofSeconds(10));
        if (fields.length > 0) {
            request.headers(fields);
        }
        return client.send(request.build(), BodyHandlers.ofString());
    }

    /** An OpenSSL client with a P-521 key sends none, so the node cannot tell the two apart. */
    @Test
    void theLogNamesTheKeyTypesForAClientWithoutACertificate() throws Exception {
        listen("client-auth: { mode: required, ca: %1$s/ca.pem }");
        CapturedLog log = CapturedLog.attached();
        int earlier = log.lines().size();
        assertThatThrownBy(() -> ask(client(Version.HTTP_1_1, null))).isInstanceOf(IOException.class);
        Await.until(
                "the reason in the log",
                () -> log.lines().stream()
                        .skip(earlier)
                        .anyMatch(line -> line.message().contains("its key is P-521, Ed25519")));
    }

    @Test
    void anOptionalListenerLogsWhichKeysCountAsNoCertificate() throws Exception {
        CapturedLog log = CapturedLog.attached();
        int earlier = log.lines().size();
        listen("client-auth: { mode: optional, ca: %1$s/ca.pem }");
        assertThat(log.lines().stream().skip(earlier).map(CapturedLog.Line::message))
                .anyMatch(line -> line.startsWith("listener web: a client with a P-521") && line.contains("NONE"));
    }

    private Fields arrived() throws InterruptedException {
        return arrived.poll(10, TimeUnit.SECONDS).fields();
    }

    @ParameterizedTest
    @EnumSource(Version.class)
    void theBackendLearnsOfTheCertificateWhateverTheClientSaysItself(Version version) throws Exception {
        listen("client-auth: { mode: required, ca: %1$s/ca.pem }");

        HttpResponse<String> answer = ask(
                client(version, ANNA),
                "X-SSL-Client-DN",
                "CN=admin",
                "client-cert",
                ":MAA=:",
                "X_SSL_Client_Verify",
                "SUCCESS",
                "Client-Cert-Chain",
                ":MAA=:");

        assertThat(answer.statusCode()).isEqualTo(200);
        assertThat(answer.version()).isEqualTo(version);
        Fields fields = arrived();
        assertThat(fields.one("x-ssl-client-verify")).isEqualTo("SUCCESS");
        assertThat(fields.one("x-ssl-client-dn")).isEqualTo("CN=anna,O=Mill");
        assertThat(fields.one("client-cert"))
                .isEqualTo(":"
                        + Base64.getEncoder()
                                .encodeToString(ANNA.getCertificate().getEncoded())
                        + ":");
        assertThat(fields.lines().toString()).doesNotContain("admin", "MAA=", "X_SSL", "Chain");
    }

    @ParameterizedTest
    @EnumSource(Version.class)
    void theBackendGetsTheChainFromTheHandshakeAndNeverFromAHeader(Version version) throws Exception {
        listen("client-auth: { mode: optional, ca: %1$s/ca.pem, forward-chain: true }");
        X509Bundle issuer = Certificates.intermediate(Certificates.authority(), "Issuer");
        String[] forged = {"Client-Cert-Chain", ":MAA=:", "Client_Cert_Chain", ":MAA=:"};

        HttpResponse<String> response = ask(client(version, Certificates.client(issuer, "CN=anna")), forged);
        assertThat(response.version()).isEqualTo(version);
        Fields fields = arrived();
        assertThat(fields.one("client-cert-chain"))
                .startsWith(":"
                        + Base64.getEncoder()
                                .encodeToString(issuer.getCertificate().getEncoded()) + ":");
        assertThat(fields.lines().toString()).doesNotContain(":MAA=:");

        assertThat(ask(client(version, null), forged).statusCode()).isEqualTo(200);
        assertThat(arrived().lines().toString()).doesNotContainIgnoringCase("chain");
    }

    @ParameterizedTest
    @EnumSource(Version.class)
    void whereCertificatesAreOptionalTheBackendLearnsThatThereIsNone(Version version) throws Exception {
        listen("client-auth: { mode: optional, ca: %1$s/ca.pem }");

        assertThat(ask(client(version, null), "X-SSL-Client-Verify", "SUCCESS").statusCode())
                .isEqualTo(200);
        Fields fields = arrived();
        assertThat(fields.one("x-ssl-client-verify")).isEqualTo("NONE");
        assertThat(fields.has("client-cert")).isFalse();
    }

    @Test
    void aFileNameAloneIsACertificateWithItsKey() throws Exception {
        Files.writeString(folder.resolve("local.key"), Files.readString(folder.resolve("local.pem")), APPEND);
        node = TestNode.start(Setup.listener("web", "https", List.of("tls: { certificates: " + folder + "/local.key }"))
                + Setup.pool(List.of(), Setup.zone("a", "primary", backend.address())));

        assertThat(ask(client(Version.HTTP_2, null)).statusCode()).isEqualTo(200);
    }

    @Test
    void whereCertificatesAreRequiredNobodyElseIsServed() throws Exception {
        listen("client-auth: { mode: required, ca: %1$s/ca.pem }");

        assertThatThrownBy(() -> ask(client(Version.HTTP_2, null))).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> ask(client(
                        Version.HTTP_2,
                        Certificates.client(Certificates.newAuthority("Millrace test authority"), "CN=anna"))))
                .isInstanceOf(IOException.class);
        assertThat(arrived).isEmpty();
    }

    @Test
    void whoIsRefusedIsToldWhyByItsAlert() throws Exception {
        X509Bundle revoked = Certificates.client(Certificates.authority(), "CN=bert");
        X509Bundle stranger = Certificates.client(Certificates.newAuthority("Millrace test authority"), "CN=anna");
        RevocationLists.write(
                folder.resolve("crl.pem"),
                Certificates.authority(),
                Instant.now().plus(Duration.ofDays(1)),
                revoked);
        listen("client-auth: { mode: optional, ca: %1$s/ca.pem, crl: %1$s/crl.pem }");

        assertThat(alertFor(revoked)).endsWith("certificate_revoked");
        assertThat(alertFor(stranger)).endsWith("unknown_ca");
        assertThat(alertFor(Certificates.ecdsa("a.server.test"))).endsWith("bad_certificate");
    }

    private String alertFor(X509Bundle identity) throws Exception {
        SSLContext context = TlsClients.context(identity.toKeyManagerFactory().getKeyManagers());
        InetSocketAddress address = node.web();
        try (SSLSocket socket =
                (SSLSocket) context.getSocketFactory().createSocket(address.getAddress(), address.getPort())) {
            socket.setSoTimeout(10_000);
            return assertThatThrownBy(() -> socket.getInputStream().read())
                    .isInstanceOf(SSLException.class)
                    .actual()
                    .getMessage();
        }
    }

    @Test
    void aRequestForAnotherNameThanThatOfTheHandshakeIsMisdirected() throws Exception {
        listen("unknown-names: refuse");
        try (SSLSocket socket = TlsClients.connect(node.web(), "localhost", "http/1.1")) {
            RawClient client = RawClient.over(socket);
            assertThat(statusFor(client, "localhost")).isEqualTo(200);
            assertThat(statusFor(client, "other.test")).isEqualTo(421);
            assertThat(statusFor(client, "unknown.test:443")).isEqualTo(421);
            assertThat(statusFor(client, "LOCALHOST.:8443")).isEqualTo(200);
        }
        assertThat(arrived).hasSize(2);
        assertThat(node.meter("millrace.http.exchanges.failed", "reason", "misdirected"))
                .isEqualTo(2);
    }

    @Test
    void overHttp2OnlyTheMisdirectedRequestIsRefused() throws Exception {
        listen("unknown-names: refuse");
        try (Http2Client client = Http2Client.over(TlsClients.connect(node.web(), "localhost", "h2"))) {
            assertThat(statusFor(client, 1, "localhost")).isEqualTo("200");
            assertThat(statusFor(client, 3, "other.test")).isEqualTo("421");
            assertThat(statusFor(client, 5, "unknown.test:443")).isEqualTo("421");
            assertThat(statusFor(client, 7, "LOCALHOST.:8443")).isEqualTo("200");
        }
        assertThat(arrived).hasSize(2);
        assertThat(node.meter("millrace.http.exchanges.failed", "reason", "misdirected"))
                .isEqualTo(2);
    }

    /** Though no name is refused: who has shown a certificate for one host has not shown it for the other. */
    @Test
    void whereClientsAreAskedForCertificatesAHandshakeIsForItsOwnHost() throws Exception {
        listen("client-auth: { mode: optional, ca: %1$s/ca.pem }");
        try (SSLSocket socket = TlsClients.connect(node.web(), "localhost", "http/1.1")) {
            RawClient client = RawClient.over(socket);
            assertThat(statusFor(client, "localhost")).isEqualTo(200);
            assertThat(statusFor(client, "other.test")).isEqualTo(421);
        }
        try (Http2Client client = Http2Client.over(TlsClients.connect(node.web(), "localhost", "h2"))) {
            assertThat(statusFor(client, 1, "localhost")).isEqualTo("200");
            assertThat(statusFor(client, 3, "other.test")).isEqualTo("421");
        }
        assertThat(arrived).hasSize(2);
    }

    private static String statusFor(Http2Client client, int stream, String authority) throws IOException {
        client.headers(stream, true, ":method", "GET", ":scheme", "https", ":authority", authority, ":path", "/");
        return client.answer(stream).status();
    }

    private static int statusFor(RawClient client, String host) throws IOException {
        return client.exchange("GET / HTTP/1.1\r\nHost: " + host + "\r\n\r\n").status();
    }

    @ParameterizedTest
    @EnumSource(Version.class)
    void browsersAreToldToComeOverTlsOnlyAndOnce(Version version) throws Exception {
        listen("hsts: { max-age: 2d, include-subdomains: true, preload: true }, unknown-names: refuse");
        HttpClient client = client(version, null);

        HttpResponse<String> answer = ask(client, "Accept", "text/plain");
        assertThat(answer.headers().allValues("strict-transport-security"))
                .containsExactly("max-age=172800; includeSubDomains; preload");
        assertThat(answer.headers().firstValue("x-kept")).contains("yes");
    }

    @Test
    void theProxysOwnAnswersTellThemToo() throws Exception {
        node = TestNode.start("""
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: https
                    tls:
                      certificates: [ { certificate: %1$s/local.pem, key: %1$s/local.key } ]
                      unknown-names: refuse
                      hsts: { max-age: 1d }
                    routes: [ { match: { path: /down }, pool: down } ]
                pools:
                  - { name: down, zones: [ { name: a, endpoints: [ { address: "127.0.0.1:1", state: maintenance } ] } ] }
                """.formatted(folder));
        Map<Integer, String> targets = Map.of(404, "localhost/", 421, "other.test/down", 503, "localhost/down");
        try (SSLSocket socket = TlsClients.connect(node.web(), "localhost", "http/1.1");
                Http2Client http2 = Http2Client.over(TlsClients.connect(node.web(), "localhost", "h2"))) {
            RawClient http1 = RawClient.over(socket);
            int stream = 1;
            for (Map.Entry<Integer, String> target : targets.entrySet()) {
                String host = target.getValue().substring(0, target.getValue().indexOf('/'));
                String path = target.getValue().substring(host.length());
                WireResponse answer = http1.exchange("GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\n\r\n");
                assertThat(answer.status()).isEqualTo(target.getKey());
                assertThat(answer.fields().one("strict-transport-security")).isEqualTo("max-age=86400");
                http2.headers(stream, true, ":method", "GET", ":scheme", "https", ":authority", host, ":path", path);
                assertThat(http2.answer(stream).fields())
                        .containsEntry(":status", target.getKey().toString())
                        .containsEntry("strict-transport-security", "max-age=86400");
                stream += 2;
            }
        }
    }

    @Test
    void withoutThatSwitchTheBackendsWordStands() throws Exception {
        listen("unknown-names: default");

        assertThat(ask(client(Version.HTTP_2, null)).headers().allValues("strict-transport-security"))
                .containsExactly("max-age=1");
    }
}
