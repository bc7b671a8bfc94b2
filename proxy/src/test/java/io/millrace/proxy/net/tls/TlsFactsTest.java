package io.millrace.proxy.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.tls.hello.EcCurve;
import io.millrace.proxy.net.tls.keys.ClientCertificate;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.RevocationLists;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslProvider;
import io.netty.pkitesting.X509Bundle;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import javax.net.ssl.SSLException;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a handshake finds out, above all of a client's certificate, and what backends are told of it. */
@ExtendWith(CleanState.class)
class TlsFactsTest {

    private static final X509Bundle ANNA = Certificates.client(
            Certificates.authority(), "CN=anna,O=Mill", builder -> builder.serial(new BigInteger("9ABC0123", 16)));

    @TempDir
    private Path temporary;

    private TlsFolder folder;

    @BeforeEach
    void open() {
        folder = new TlsFolder(temporary);
    }

    @AfterEach
    void close() {
        folder.close();
    }

    private ServerTls asking(boolean required, FileRef crl, Provider provider) {
        FileRef ca = folder.writeAuthority(Certificates.authority());
        return TlsFolder.load(
                TlsFolder.config(
                        new ClientAuthConfig(required, ca, crl), folder.write("a", Certificates.ecdsa("a.test"))),
                provider);
    }

    private static EnginePair pair(ServerTls tls, SslContext client) {
        return new EnginePair(
                client.newEngine(ByteBufAllocator.DEFAULT, "a.test", 443),
                tls.newEngineOrNull(ByteBufAllocator.DEFAULT, "a.test", EcCurve.ALL));
    }

    private static TlsFacts facts(ServerTls tls, SslContext client, Instant now) throws SSLException {
        try (EnginePair pair = pair(tls, client)) {
            pair.connect();
            return TlsFacts.of(tls, tls.clientTrustOrNull(), pair.server, "a.test", now);
        }
    }

    private static String lines(TlsFacts facts) {
        return new String(facts.certificateLines(), StandardCharsets.US_ASCII);
    }

    private static void assertRefused(ServerTls tls, SslContext client) {
        try (EnginePair pair = pair(tls, client)) {
            assertThatThrownBy(pair::connect).isInstanceOf(SSLException.class);
        }
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void aHandshakeTellsWhatWasAgreedOn(Provider provider) throws Exception {
        ServerTls tls =
                TlsFolder.load(TlsFolder.config(null, folder.write("a", Certificates.ecdsa("a.test"))), provider);

        TlsFacts facts = facts(tls, folder.client(TlsFolder.trusting()), Instant.now());

        assertThat(facts.version()).isEqualTo("TLSv1.3");
        assertThat(facts.cipher()).startsWith("TLS_");
        assertThat(facts.serverNameOrNull()).isEqualTo("a.test");
        assertThat(facts.protocolOrNull()).isNull();
        assertThat(facts.verified()).isFalse();
        assertThat(facts.certificateLines()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void backendsAreToldOfAVerifiedCertificate(Provider provider) throws Exception {
        for (boolean required : new boolean[] {true, false}) {
            TlsFacts facts = facts(asking(required, null, provider), folder.showing(ANNA), Instant.now());

            X509Certificate certificate = ANNA.getCertificate();
            assertThat(facts.verified()).isTrue();
            assertThat(facts.clientNameOrNull()).isEqualTo("anna");
            assertThat(lines(facts))
                    .isEqualTo("X-SSL-Client-Verify: SUCCESS\r\n"
                            + "X-SSL-Client-DN: CN=anna,O=Mill\r\n"
                            + "X-SSL-Client-Issuer: CN=Millrace test authority\r\n"
                            + "X-SSL-Client-Serial: 9abc0123\r\n"
                            + "X-SSL-Client-SHA256: "
                            + HexFormat.of()
                                    .formatHex(java.security.MessageDigest.getInstance("SHA-256")
                                            .digest(certificate.getEncoded()))
                            + "\r\n"
                            + "Client-Cert: :" + Base64.getEncoder().encodeToString(certificate.getEncoded())
                            + ":\r\n");
        }
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void aClientWithoutCertificateIsToldOfOrSentAway(Provider provider) throws Exception {
        SslContext nobody = folder.client(TlsFolder.trusting());

        TlsFacts facts = facts(asking(false, null, provider), nobody, Instant.now());
        assertThat(facts.verified()).isFalse();
        assertThat(lines(facts)).isEqualTo("X-SSL-Client-Verify: NONE\r\n");
        assertRefused(asking(true, null, provider), nobody);
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void aCertificateThatIsNotTrustedEndsTheHandshakeEvenWhereItIsOptional(Provider provider) throws Exception {
        // An authority of the same name, without which a client would not show this certificate.
        X509Bundle impostor = Certificates.newAuthority("Millrace test authority");
        X509Bundle stranger = Certificates.client(impostor, "CN=anna,O=Mill");
        X509Bundle server = Certificates.ecdsa("a.test");

        for (boolean required : new boolean[] {true, false}) {
            assertRefused(asking(required, null, provider), folder.showing(stranger));
            assertRefused(asking(required, null, provider), folder.showing(server));
        }
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void aRevokedCertificateIsRefusedAndAnotherIsNot(Provider provider) throws Exception {
        X509Bundle bert = Certificates.client(Certificates.authority(), "CN=bert");
        Instant now = Instant.now();
        FileRef crl = revoking(Certificates.authority(), now.plus(Duration.ofDays(1)), bert);
        ServerTls tls = asking(true, crl, provider);

        assertRefused(tls, folder.showing(bert));
        assertThat(facts(tls, folder.showing(ANNA), now).verified()).isTrue();
    }

    @Test
    void whereNoValidListSaysWhetherACertificateWasRevokedItIsRefused() throws Exception {
        Instant now = Instant.now();
        FileRef ofAnother = revoking(Certificates.newAuthority("another"), now.plus(Duration.ofDays(1)));
        assertRefused(asking(true, ofAnother, Provider.BORINGSSL), folder.showing(ANNA));

        FileRef old = revoking(Certificates.authority(), now.minus(Duration.ofHours(1)));
        assertRefused(asking(true, old, Provider.BORINGSSL), folder.showing(ANNA));
    }

    @ParameterizedTest
    @CsvSource({"1, 01", "7f00, 7f00", "80, 80", "abc, 0abc"})
    void aSerialNumberHasWholeBytesAndNoSign(String number, String sent) {
        X509Bundle client = Certificates.client(
                Certificates.authority(), "CN=anna", builder -> builder.serial(new BigInteger(number, 16)));
        assertThat(ClientCertificate.lines(client.getCertificate(), List.of()))
                .asString(StandardCharsets.US_ASCII)
                .contains("X-SSL-Client-Serial: " + sent + "\r\n");
    }

    @Test
    void attributesOfASubjectHaveTheirNames() throws Exception {
        X509Bundle client = Certificates.client(
                Certificates.authority(), "EMAILADDRESS=anna@mill.test,SERIALNUMBER=7,SURNAME=Ek,2.5.4.97=X,CN=anna");
        assertThat(lines(facts(asking(true, null, Provider.BORINGSSL), folder.showing(client), Instant.now())))
                .contains("DN: emailAddress=anna@mill.test,serialNumber=7,SN=Ek,organizationIdentifier=X,CN=anna\r\n");
    }

    @Test
    void aP521ClientWorksWithTheJdk() throws Exception {
        KeyPair keys = Certificates.p521();
        X509Bundle anna = Certificates.client(Certificates.authority(), "CN=anna", builder -> builder.keyPair(keys));
        SslContext jdkClient = TlsFolder.trusting()
                .sslProvider(SslProvider.JDK)
                .keyManager(keys.getPrivate(), anna.getCertificatePath())
                .build();
        assertThat(facts(asking(true, null, Provider.JDK), jdkClient, Instant.now())
                        .verified())
                .isTrue();
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void aClientCaWithAP521KeyGetsAWarningWithBoringSsl(Provider provider) throws Exception {
        FileRef ca = folder.writeAuthority(Certificates.authorityBuilder("large")
                .keyPair(Certificates.p521())
                .buildSelfSigned());
        Loading loading = new Loading();
        ServerTls.Plan plan =
                new ServerTls.Plan(TlsFolder.config(new ClientAuthConfig(false, ca, null)), List.of(), provider);
        assertThat(ServerTls.loadOrNull(plan, null, 0, loading)).isNotNull();
        assertThat(loading.warnings())
                .hasSize(provider == Provider.BORINGSSL ? 1 : 0)
                .allMatch(warning -> warning.contains("a key of type P-521"));
    }

    private FileRef revoking(X509Bundle issuer, Instant end, X509Bundle... revoked) {
        return TlsFolder.ref(RevocationLists.write(temporary.resolve("crl.pem"), issuer, end, revoked));
    }

    @Test
    void aClientThatComesBackByATicketIsStillTheSameOne() throws Exception {
        ServerTls tls = asking(true, null, Provider.BORINGSSL);
        SslContext client = folder.showing(ANNA);
        byte[] first = facts(tls, client, Instant.now()).certificateLines();

        try (EnginePair pair = pair(tls, client).connected()) {
            assertThat(pair.resumed()).isTrue();
            assertThat(TlsFacts.of(tls, tls.clientTrustOrNull(), pair.server, "a.test", Instant.now())
                            .certificateLines())
                    .isEqualTo(first);
        }
    }

    @Test
    void aTicketDoesNotOutliveTheCertificateOfItsClient() throws Exception {
        ServerTls tls = asking(true, null, Provider.BORINGSSL);
        SslContext client = folder.showing(ANNA);
        Instant end = ANNA.getCertificate().getNotAfter().toInstant();

        facts(tls, client, end);
        assertThatThrownBy(() -> facts(tls, client, end.plusSeconds(1)))
                .isInstanceOf(SSLException.class)
                .hasMessage("the client's certificate has expired");
    }

    /** A list of another authority, whose clients are refused, is none of its business. */
    @Test
    void aTicketDoesNotOutliveTheListThatTellsOfItsClient() throws Exception {
        Instant now = Instant.now();
        Instant end = now.plus(Duration.ofHours(1));
        Path lists = temporary.resolve("crl.pem");
        String other = Files.readString(
                RevocationLists.write(lists, Certificates.newAuthority("another"), now.minus(Duration.ofDays(1))));
        String own = Files.readString(RevocationLists.write(lists, Certificates.authority(), end));
        Files.writeString(lists, other + own);
        ServerTls tls = asking(true, TlsFolder.ref(lists), Provider.BORINGSSL);
        SslContext client = folder.showing(ANNA);

        assertThat(facts(tls, client, end).verified()).isTrue();
        try (EnginePair pair = pair(tls, client).connected()) {
            assertThat(pair.resumed()).isTrue();
            Instant later = end.plus(Duration.ofHours(1));
            assertThatThrownBy(() -> TlsFacts.of(tls, tls.clientTrustOrNull(), pair.server, "a.test", later))
                    .isInstanceOf(SSLException.class)
                    .hasMessage("the list of revoked certificates of the client's authority is out of date");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"CN=Jürgen 🦀", "CN=\"a\rb\"", "CN=\"x\r\nHost: evil\",O=\"\u0000\"", "CN=\"\\\"quoted\\\"\""})
    void aNameIsOneLineOfAsciiWhateverItHolds(String name) {
        assertThat(ClientCertificate.name(new X500Principal(name))).matches("[\\x20-\\x7e]+");
    }

    @Test
    void aLongNameIsCut() {
        assertThat(ClientCertificate.name(new X500Principal("CN=" + "x".repeat(10_000))))
                .hasSizeLessThan(2_100);
    }
}
