package io.millrace.proxy.behaviour.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.node.NodeReloadException;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.OcspAnswers;
import io.millrace.proxy.testing.tls.RevocationLists;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Certificates are replaced while the node runs: by a reload, and by their files alone. */
@ExtendWith(CleanState.class)
@Tag("lab")
class CertificateReloadIT {
    private static final X509Bundle FIRST = Certificates.ecdsa("first.example", "a.example");
    private static final X509Bundle SECOND = Certificates.ecdsa("second.example", "a.example");

    @TempDir
    private Path folder;

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        Certificates.write(folder, "a", FIRST);
        backend = RecordingBackend.start(BackendScript.ok("hello"));
        node = TestNode.start(setup("a"));
    }

    private String setup(String name) {
        return Setup.listener(
                        "web",
                        "https",
                        List.of("tls: { certificates: [ { certificate: %1$s/%2$s.pem, key: %1$s/%2$s.key } ] }"
                                .formatted(folder, name)))
                + Setup.pool(List.of(), Setup.zone("a", "primary", backend.address()));
    }

    /** Why a new one each time: a client that has been here comes back by a ticket, and is shown no certificate then. */
    private static SSLContext newClient() throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setCertificateEntry("authority", Certificates.authority().getCertificate());
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }

    /** The certificate that a new connection is shown, which then serves a request. */
    private String shown() throws Exception {
        return shown(newClient());
    }

    private String shown(SSLContext client) throws Exception {
        InetSocketAddress address = node.web();
        try (SSLSocket socket =
                (SSLSocket) client.getSocketFactory().createSocket(address.getAddress(), address.getPort())) {
            socket.setSoTimeout(10_000);
            String name = commonName(socket);
            socket.getOutputStream()
                    .write("GET / HTTP/1.1\r\nHost: a.example\r\nConnection: close\r\n\r\n"
                            .getBytes(StandardCharsets.US_ASCII));
            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
                    .startsWith("HTTP/1.1 200 ")
                    .endsWith("hello");
            return name;
        }
    }

    private static String commonName(SSLSocket socket) throws IOException {
        X509Certificate shown = (X509Certificate) socket.getSession().getPeerCertificates()[0];
        return shown.getSubjectX500Principal().getName().replace("CN=", "");
    }

    @Test
    void changedFilesAreShownToNewConnectionsWithoutAWord() throws Exception {
        assertThat(shown()).isEqualTo("first.example");
        Certificates.write(folder, "a", SECOND);
        Await.until("the new certificate is shown", () -> shownQuietly().equals("second.example"));
    }

    @Test
    @ExpectedLog("a\\.pem")
    void aBrokenFileChangesNothingAndIsCounted() throws Exception {
        Files.writeString(folder.resolve("a.pem"), "-----BEGIN CERTIFICATE-----\nbroken\n");
        Await.until("the broken file is counted", () -> node.meter("millrace.tls.reread", "result", "failed") > 0);
        assertThat(shown()).isEqualTo("first.example");
        Certificates.write(folder, "a", SECOND);
        Await.until("the repaired file is shown", () -> shownQuietly().equals("second.example"));
    }

    @Test
    void metersTellHowLongCertificatesAndListsOfRevokedOnesAreGood() throws Exception {
        Path authority = Certificates.writeAuthority(folder, "ca", Certificates.authority());
        Path list = folder.resolve("clients.crl");
        RevocationLists.write(list, Certificates.authority(), Instant.now().plus(Duration.ofHours(40)));
        String auth = "client-auth: { mode: optional, ca: %s, crl: %s }".formatted(authority, list);
        node.reload(setup("a").replace(" } ] }", " } ], " + auth + " }"));

        String certificate = folder.resolve("a.pem").toString();
        assertThat(node.meter("millrace.tls.certificate.left.seconds", "listener", "web", "certificate", certificate))
                .isBetween(
                        Duration.ofDays(364).toSeconds() * 1.0,
                        Duration.ofDays(365).toSeconds() * 1.0);
        assertThat(left(list)).isBetween(39 * 3600.0, 40 * 3600.0);

        RevocationLists.write(list, Certificates.authority(), Instant.now().plus(Duration.ofHours(47)));
        Await.until("the new list in force", () -> left(list) > 46 * 3600);
    }

    @Test
    @ExpectedLog("a\\.ocsp: the authority's answer is not stapled")
    void anAnswerOfAnAuthorityThatIsNotStapledIsCounted() throws Exception {
        Instant yesterday = Instant.now().minus(Duration.ofDays(1));
        Path answer = folder.resolve("a.ocsp");
        Files.write(
                answer,
                OcspAnswers.good(Certificates.authority(), FIRST, yesterday.minus(Duration.ofDays(1)), yesterday));
        node.reload(setup("a").replace("a.key }", "a.key, ocsp: " + answer + " }"));
        assertThat(node.meter("millrace.tls.unstapled")).isEqualTo(1);
    }

    private double left(Path list) {
        return node.meter("millrace.tls.crl.left.seconds", "listener", "web", "crl", list.toString());
    }

    @Test
    void aReloadThatNamesFilesWhichCannotBeUsedChangesNothing() throws Exception {
        assertThatThrownBy(() -> node.reload(setup("missing")))
                .isInstanceOf(NodeReloadException.class)
                .hasMessageContaining("listeners[0].tls.certificates[0].certificate")
                .hasMessageContaining("missing.pem");
        assertThat(shown()).isEqualTo("first.example");
        Certificates.write(folder, "b", SECOND);
        node.reload(setup("b"));
        assertThat(shown()).isEqualTo("second.example");
    }

    @Test
    void certificatesAreReadAgainWhenAskedForAlsoIfTheirFilesLookTheSame() {
        double before = node.meter("millrace.tls.reread", "result", "ok");
        node.node().rereadCertificates();
        assertThat(node.meter("millrace.tls.reread", "result", "ok")).isEqualTo(before + 1);
    }

    @Test
    void aClientComesBackByItsTicketAfterAReload() throws Exception {
        SSLContext returning = newClient();
        assertThat(shown(returning)).isEqualTo("first.example");
        Certificates.write(folder, "b", SECOND);
        node.reload(setup("b"));
        assertThat(shown()).isEqualTo("second.example");
        assertThat(shown(returning))
                .as("resumed, so known by what it was shown before")
                .isEqualTo("first.example");
    }

    private String shownQuietly() {
        try {
            return shown();
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }
}
