package io.millrace.proxy.net.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.RevocationLists;
import io.netty.handler.ssl.SslContext;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@ExtendWith(CleanState.class)
class VerifiedChainTest {

    private static final X509Bundle ROOT = Certificates.authority();
    private static final X509Bundle UPPER = Certificates.intermediate(ROOT, "Upper");
    private static final X509Bundle LOWER = Certificates.intermediate(UPPER, "Lower");
    private static final X509Bundle ANNA = Certificates.client(LOWER, "CN=anna");

    @TempDir
    private Path directory;

    private static List<Certificate> certificates(X509Bundle... bundles) {
        return Stream.of(bundles).<Certificate>map(X509Bundle::getCertificate).toList();
    }

    private static List<Certificate> verified(X509Bundle trusted, X509Bundle... sent) {
        return VerifiedChain.of(certificates(sent), List.of(trusted.getCertificate()), List.of(), Instant.now());
    }

    @Test
    void holdsWhatWasSentUpToTheTrustedCaInOrder() {
        assertThat(verified(ROOT, ANNA, ROOT, UPPER, LOWER, UPPER)).isEqualTo(certificates(LOWER, UPPER, ROOT));
        assertThat(verified(ROOT, ANNA, LOWER, UPPER)).isEqualTo(certificates(LOWER, UPPER));
        assertThat(verified(LOWER, ANNA, LOWER, UPPER)).isEqualTo(certificates(LOWER));
        assertThat(verified(LOWER, ANNA)).isEmpty();
        assertThat(verified(ANNA, ANNA, LOWER)).isEmpty();
    }

    @Test
    void leavesOutCertificatesThatVerifyNothing() throws Exception {
        X509Bundle stranger = Certificates.newAuthority("Upper");
        List<Certificate> sent = new ArrayList<>(certificates(ANNA, stranger, LOWER, UPPER));
        X509Bundle sameNameAndKey = Certificates.authorityBuilder("Lower")
                .publicKey(LOWER.getKeyPair().getPublic())
                .buildIssuedBy(stranger);
        sent.add(1, sameNameAndKey.getCertificate());

        assertThat(VerifiedChain.of(sent, List.of(ROOT.getCertificate()), List.of(), Instant.now()))
                .isEqualTo(certificates(LOWER, UPPER));
    }

    @Test
    void isEmptyOnceThePathHasExpired() {
        Instant later = LOWER.getCertificate().getNotAfter().toInstant().plus(Duration.ofDays(1));
        assertThat(VerifiedChain.of(certificates(ANNA, LOWER, UPPER), List.of(ROOT.getCertificate()), List.of(), later))
                .isEmpty();
    }

    private static ServerTls forwarding(TlsFolder folder, Provider provider, FileRef crlOrNull) {
        ClientAuthConfig auth = new ClientAuthConfig(true, folder.writeAuthority(ROOT), crlOrNull, true);
        return TlsFolder.load(TlsFolder.config(auth, folder.write("a", Certificates.ecdsa("a.test"))), provider);
    }

    private static String item(X509Bundle bundle) throws Exception {
        return ":" + Base64.getEncoder().encodeToString(bundle.getCertificate().getEncoded()) + ":";
    }

    @ParameterizedTest
    @CsvSource({"BORINGSSL, TLSv1.2", "BORINGSSL, TLSv1.3", "JDK, TLSv1.2", "JDK, TLSv1.3"})
    void aResumedSessionHasTheChainOfTheFirst(Provider provider, String version) throws Exception {
        try (TlsFolder folder = new TlsFolder(directory)) {
            ServerTls tls = forwarding(folder, provider, null);
            X509Certificate[] sent = certificates(ANNA, LOWER, UPPER).toArray(X509Certificate[]::new);
            SslContext client = folder.client(TlsFolder.trusting()
                    .protocols(version)
                    .keyManager(ANNA.getKeyPair().getPrivate(), sent));
            for (boolean resumed : new boolean[] {false, true}) {
                try (EnginePair pair = TlsFolder.pair(tls, client, "a.test").connected()) {
                    if (provider == Provider.BORINGSSL) {
                        assertThat(pair.resumed()).isEqualTo(resumed);
                    }
                    TlsFacts facts = TlsFacts.of(tls, tls.clientTrustOrNull(), pair.server, "a.test", Instant.now());
                    assertThat(new String(facts.certificateLines(), US_ASCII))
                            .endsWith("\r\nClient-Cert-Chain: " + item(LOWER) + ", " + item(UPPER) + "\r\n");
                }
            }
        }
    }

    @Test
    void leavesOutARevokedCertificateOfACaThatWasIssuedAgain() throws Exception {
        X509Bundle again = Certificates.authorityBuilder("Lower")
                .publicKey(LOWER.getKeyPair().getPublic())
                .buildIssuedBy(UPPER);
        for (List<X509Bundle> revokedAndGood : List.of(List.of(LOWER, again), List.of(again, LOWER))) {
            Path crl = directory.resolve("clients.crl");
            Instant end = Instant.now().plus(Duration.ofDays(1));
            String lists = Files.readString(RevocationLists.write(crl, ROOT, end))
                    + Files.readString(RevocationLists.write(crl, UPPER, end, revokedAndGood.get(0)))
                    + Files.readString(RevocationLists.write(crl, LOWER, end));
            try (TlsFolder folder = new TlsFolder(directory)) {
                ServerTls tls = forwarding(folder, Provider.BORINGSSL, TlsFolder.ref(Files.writeString(crl, lists)));
                Certificate[] sent = certificates(ANNA, UPPER, LOWER, again).toArray(Certificate[]::new);
                assertThat(tls.forwardedChain(sent, Instant.now()))
                        .isEqualTo(certificates(revokedAndGood.get(1), UPPER));
            }
        }
    }

    @Test
    void tooLongAChainFailsTheHandshake() throws Exception {
        X509Bundle large = Certificates.authorityBuilder("Large")
                .addExtensionOctetString("1.2.3.4", false, new byte[16 << 10])
                .buildIssuedBy(ROOT);
        try (TlsFolder folder = new TlsFolder(directory);
                EnginePair pair = TlsFolder.pair(
                        forwarding(folder, Provider.BORINGSSL, null),
                        folder.showing(Certificates.client(large, "CN=anna")),
                        "a.test")) {
            assertThatThrownBy(pair::connect).isInstanceOf(SSLException.class);
        }
    }
}
