package io.millrace.proxy.behaviour.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.RevocationLists;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a change of the client CAs, the CRLs or the mode does to the connections that are open. */
@ExtendWith(CleanState.class)
class RevokedClientIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a.test\r\n\r\n";
    private static final String WITH_CRL = "{ mode: required, ca: %1$s/ca.pem, crl: %1$s/clients.crl }";
    private static final X509Bundle ROOT = Certificates.authority();
    private static final X509Bundle TEAM = Certificates.intermediate(ROOT, "team");
    private static final X509Bundle ANN = Certificates.client(TEAM, "CN=ann");
    private static final X509Bundle BEN = Certificates.client(ROOT, "CN=ben");

    @TempDir
    private Path directory;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void writeFiles() throws IOException {
        Certificates.write(directory, "site", Certificates.ecdsa("a.test"));
        Certificates.writeAuthority(directory, "ca", ROOT);
        revoke();
    }

    private void revoke(X509Bundle... revoked) throws IOException {
        Instant end = Instant.now().plus(Duration.ofDays(1));
        Path next = directory.resolve("next.crl");
        String ofRoot = Files.readString(RevocationLists.write(next, ROOT, end, revoked));
        String ofTeam = Files.readString(RevocationLists.write(next, TEAM, end, revoked));
        Files.move(
                Files.writeString(next, ofRoot + ofTeam),
                directory.resolve("clients.crl"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    private String file(String clientAuth) {
        return """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: https
                    http3: on
                    respond: { body: ok }
                    tls:
                      certificates: { certificate: %1$s/site.pem, key: %1$s/site.key }
                      client-auth: %2$s
                """.formatted(directory, clientAuth.formatted(directory));
    }

    private static SSLContext as(X509Bundle client) throws Exception {
        return TlsClients.context(client.toKeyManagerFactory().getKeyManagers());
    }

    private Socket tcp() throws IOException {
        return new Socket(node.web().getAddress(), node.web().getPort());
    }

    private SSLSocket secure(SSLContext context, Socket plain) throws IOException {
        return (SSLSocket) context.getSocketFactory().createSocket(plain, "a.test", plain.getPort(), true);
    }

    private RawClient served(SSLContext context) throws IOException {
        return assertServedAndKept(RawClient.over(secure(context, tcp())));
    }

    private static RawClient assertServedAndKept(RawClient client) throws IOException {
        WireResponse response = client.exchange(GET);
        assertThat(response.text()).isEqualTo("ok");
        assertThat(response.closes()).isFalse();
        return client;
    }

    @ParameterizedTest
    @ValueSource(strings = {"the client", "its intermediate CA"})
    void aNewCrlClosesOnlyTheConnectionsThatItRevokes(String which) throws Exception {
        node = TestNode.start(file(WITH_CRL));
        try (RawClient ann = served(as(ANN));
                RawClient ben = served(as(BEN))) {
            revoke();
            node.reload(file(WITH_CRL));
            assertServedAndKept(ann);

            revoke(which.equals("the client") ? ANN : TEAM);
            node.reload(file(WITH_CRL));

            assertThat(ann.ending()).isEqualTo(Ending.FIN);
            assertServedAndKept(ben);
        }
    }

    @Test
    @Tag("lab")
    void aCrlThatIsPickedUpWithoutAReloadDoesToo() throws Exception {
        node = TestNode.start(file(WITH_CRL));
        try (RawClient ann = served(as(ANN));
                RawClient ben = served(as(BEN))) {
            revoke(ANN);

            assertThat(ann.ending()).isEqualTo(Ending.FIN);
            assertServedAndKept(ben);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void aResumedSessionIsCheckedWithItsWholeChainAndCannotResumeAgain(String version) throws Exception {
        node = TestNode.start(file(WITH_CRL));
        SSLContext ann = as(ANN);
        SSLSocket first = secure(ann, tcp());
        first.setEnabledProtocols(new String[] {version});
        assertServedAndKept(RawClient.over(first)).close();
        long created = first.getSession().getCreationTime();
        Await.until("a new session would be younger", () -> System.currentTimeMillis() > created);
        SSLSocket second = secure(ann, tcp());
        second.setEnabledProtocols(new String[] {version});
        try (RawClient resumed = assertServedAndKept(RawClient.over(second))) {
            assertThat(second.getSession().getCreationTime()).isEqualTo(created);
            revoke(BEN);
            node.reload(file(WITH_CRL));
            assertServedAndKept(resumed);

            revoke(TEAM);
            node.reload(file(WITH_CRL));

            assertThat(resumed.ending()).isEqualTo(Ending.FIN);
            assertThatThrownBy(() -> served(ann)).isInstanceOf(IOException.class);
        }
    }

    @Test
    void anHttp3ClientThatIsRevokedGetsGoAway() throws Exception {
        node = TestNode.start(file(WITH_CRL));
        try (Http3Client ann = Http3Client.connect(node.web(), "a.test", ANN);
                Http3Client ben = Http3Client.connect(node.web(), "a.test", BEN)) {
            assertThat(ann.get("/").body()).isEqualTo("ok");

            revoke(TEAM);
            node.reload(file(WITH_CRL));

            Await.until("GOAWAY", () -> !ann.goAways.isEmpty());
            assertThat(ben.get("/").body()).isEqualTo("ok");
            assertThat(ben.goAways).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"guests", "the same name"})
    void aRemovedCaTakesOnlyItsOwnClientsAlong(String name) throws Exception {
        X509Bundle staying = Certificates.newAuthority("the same name");
        X509Bundle leaving = Certificates.newAuthority(name);
        Files.writeString(directory.resolve("ca.pem"), staying.getCertificatePEM() + leaving.getCertificatePEM());
        String text = file("{ mode: optional, ca: %s/ca.pem }");
        node = TestNode.start(text);
        try (RawClient removed = served(as(Certificates.client(leaving, "CN=ann")));
                RawClient kept = served(as(Certificates.client(staying, "CN=ben")));
                RawClient anonymous = served(TlsClients.context())) {
            Certificates.writeAuthority(directory, "ca", staying);
            node.reload(text);

            assertThat(removed.ending()).isEqualTo(Ending.FIN);
            assertServedAndKept(kept);
            assertServedAndKept(anonymous);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"off", "{ mode: optional, ca: %s/ca.pem }"})
    void newlyRequiredCertificatesCloseConnectionsAndHandshakesWithoutOne(String before) throws Exception {
        node = TestNode.start(file(before));
        try (RawClient anonymous = served(TlsClients.context());
                Socket silent = tcp()) {
            Await.until("both are accepted", () -> node.meter("millrace.connections.open") == 2);

            node.reload(file(WITH_CRL));

            assertThat(anonymous.ending()).isEqualTo(Ending.FIN);
            assertThatThrownBy(() ->
                            RawClient.over(secure(TlsClients.context(), silent)).exchange(GET))
                    .isInstanceOf(IOException.class);
            assertThat(node.meter("millrace.listener.entrance.failures", "reason", "handshake_failed"))
                    .isOne();
        }
    }

    @Test
    void aClientWithACertificateStaysThroughChangesOfTheMode() throws Exception {
        node = TestNode.start(file("{ mode: optional, ca: %s/ca.pem }"));
        try (RawClient ann = served(as(ANN))) {
            node.reload(file(WITH_CRL));
            assertServedAndKept(ann);
            node.reload(file("off"));
            assertServedAndKept(ann);
        }
    }
}
