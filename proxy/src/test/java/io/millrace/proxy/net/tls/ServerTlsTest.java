package io.millrace.proxy.net.tls;

import static io.millrace.proxy.net.tls.TlsFolder.config;
import static io.millrace.proxy.net.tls.TlsFolder.load;
import static io.millrace.proxy.net.tls.TlsFolder.pair;
import static io.millrace.proxy.net.tls.TlsFolder.resumes;
import static io.millrace.proxy.net.tls.TlsFolder.trusting;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.TlsConfig;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.config.tls.HostCertificate;
import io.millrace.proxy.config.tls.TicketConfig;
import io.millrace.proxy.config.tls.TlsProfile;
import io.millrace.proxy.config.tls.UnknownNames;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.tls.hello.ClientHello;
import io.millrace.proxy.net.tls.hello.ClientHelloReader;
import io.millrace.proxy.net.tls.hello.EcCurve;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.OcspAnswers;
import io.millrace.proxy.testing.tls.RevocationLists;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.X509Bundle;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Handshakes with a listener's TLS, engine against engine. */
@ExtendWith(CleanState.class)
class ServerTlsTest {

    private static final List<String> BOTH = TlsFolder.PROTOCOLS;

    /** Shared, because generating an RSA key is slow. */
    private static final X509Bundle RSA = Certificates.rsa("a.test");

    @TempDir
    private Path folder;

    @AutoClose
    private TlsFolder home;

    @BeforeEach
    void open() {
        home = new TlsFolder(folder);
    }

    private static X509Certificate shown(EnginePair pair) throws Exception {
        return (X509Certificate) pair.client.getSession().getPeerCertificates()[0];
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void theNameAskedForChoosesTheCertificate(Provider provider) throws Exception {
        X509Bundle first = Certificates.ecdsa("first.test");
        X509Bundle wild = Certificates.ecdsa("*.wild.test");
        ServerTls tls = load(config(null, home.write("first", first), home.write("wild", wild)), provider, null);
        SslContext client = home.client(trusting());

        for (String name : Arrays.asList("first.test", "a.wild.test", "unknown.test", null)) {
            SSLEngine server = tls.newEngineOrNull(ByteBufAllocator.DEFAULT, name, EcCurve.ALL);
            SslContext lenient = home.client(trusting().endpointIdentificationAlgorithm(null));
            SslContext by = "unknown.test".equals(name) || name == null ? lenient : client;
            try (EnginePair pair = new EnginePair(
                            by.newEngine(ByteBufAllocator.DEFAULT, name == null ? "127.0.0.1" : name, 443), server)
                    .connected()) {
                assertThat(shown(pair)).isEqualTo(("a.wild.test".equals(name) ? wild : first).getCertificate());
            }
        }
    }

    @Test
    void aNameWithoutCertificateIsRefusedWhereThatIsSaid() {
        ServerTls tls = load(config(
                UnknownNames.REFUSE,
                TlsProfile.INTERMEDIATE,
                null,
                null,
                home.write("a", Certificates.ecdsa("a.test", "*.b.test"))));

        assertThat(tls.newEngineOrNull(ByteBufAllocator.DEFAULT, "c.test", EcCurve.ALL))
                .isNull();
        for (String name : Arrays.asList("a.test", "x.b.test", null)) {
            SSLEngine engine = tls.newEngineOrNull(ByteBufAllocator.DEFAULT, name, EcCurve.ALL);
            assertThat(engine).isNotNull();
            ReferenceCountUtil.release(engine);
        }
    }

    @Test
    void aClientWithoutEcdsaGetsTheRsaCertificate() throws Exception {
        X509Bundle ecdsa = Certificates.ecdsa("a.test");
        ServerTls tls = load(config(null, home.write("ecdsa", ecdsa), home.write("rsa", RSA)));

        for (boolean takesEcdsa : new boolean[] {true, false}) {
            SslContext client = home.client(trusting());
            SSLEngine server =
                    tls.newEngineOrNull(ByteBufAllocator.DEFAULT, "a.test", takesEcdsa ? EcCurve.ALL : Set.of());
            try (EnginePair pair =
                    new EnginePair(client.newEngine(ByteBufAllocator.DEFAULT, "a.test", 443), server).connected()) {
                assertThat(shown(pair)).isEqualTo((takesEcdsa ? ecdsa : RSA).getCertificate());
            }
        }
    }

    /** BoringSSL takes no certificates on P-521 as a client, and neither do browsers. */
    @Test
    void aClientThatDoesNotTakeTheCurveGetsTheRsaCertificate() throws Exception {
        KeyPairGenerator keys = KeyPairGenerator.getInstance("EC");
        keys.initialize(521);
        X509Bundle ecdsa = Certificates.serverBuilder(Algorithm.ecp256, "a.test")
                .keyPair(keys.generateKeyPair())
                .buildIssuedBy(Certificates.authority());
        ServerTls tls = load(config(null, home.write("ecdsa", ecdsa), home.write("rsa", RSA)));
        SslContext client = home.client(trusting());

        Set<EcCurve> taken = hello(client).ecdsa();
        assertThat(taken).containsExactlyInAnyOrder(EcCurve.P256, EcCurve.P384);
        try (EnginePair pair = new EnginePair(
                        client.newEngine(ByteBufAllocator.DEFAULT, "a.test", 443),
                        tls.newEngineOrNull(ByteBufAllocator.DEFAULT, "a.test", taken))
                .connected()) {
            assertThat(shown(pair)).isEqualTo(RSA.getCertificate());
        }
    }

    private static ClientHello hello(SslContext client) throws SSLException {
        SSLEngine engine = client.newEngine(ByteBufAllocator.DEFAULT, "a.test", 443);
        try {
            ByteBuffer out = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
            engine.wrap(ByteBuffer.allocate(0), out);
            return (ClientHello) new ClientHelloReader().readOrNull(Unpooled.wrappedBuffer(out.flip()));
        } finally {
            ReferenceCountUtil.release(engine);
        }
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void theFirstProtocolThatBothSpeakIsAgreedUpon(Provider provider) throws Exception {
        ServerTls tls = load(config(null, home.write("a", Certificates.ecdsa("a.test"))), provider, null);

        for (List<String> offered : List.of(BOTH, List.of("http/1.1", "h2"), List.of("http/1.1"))) {
            SslContext client = home.client(trusting().applicationProtocolConfig(Alpn.config(offered)));
            try (EnginePair pair = pair(tls, client, "a.test").connected()) {
                assertThat(pair.server.getApplicationProtocol()).isEqualTo(offered.contains("h2") ? "h2" : "http/1.1");
            }
        }
        try (EnginePair pair = pair(tls, home.client(trusting()), "a.test").connected()) {
            assertThat(pair.server.getApplicationProtocol()).isNullOrEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void theModernProfileSpeaksTls13AloneAndTheIntermediateOneTls12Too(Provider provider) throws Exception {
        CertificateFiles files = home.write("a", Certificates.ecdsa("a.test"));
        ServerTls intermediate = load(config(null, files), provider, null);
        ServerTls modern = load(config(UnknownNames.DEFAULT, TlsProfile.MODERN, null, null, files), provider, null);
        SslContext tls12 = home.client(trusting().protocols("TLSv1.2"));
        SslContext any = home.client(trusting());

        try (EnginePair pair = pair(intermediate, tls12, "a.test").connected()) {
            assertThat(pair.server.getSession().getProtocol()).isEqualTo("TLSv1.2");
            assertThat(pair.server.getSession().getCipherSuite())
                    .contains("ECDHE")
                    .contains("GCM");
        }
        try (EnginePair pair = pair(modern, any, "a.test").connected()) {
            assertThat(pair.server.getSession().getProtocol()).isEqualTo("TLSv1.3");
        }
        try (EnginePair pair = pair(modern, tls12, "a.test")) {
            assertThatThrownBy(pair::shakeHands).isInstanceOf(SSLException.class);
        }
        SslContext old = home.client(trusting()
                .protocols("TLSv1.2")
                .ciphers(List.of("TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "TLS_RSA_WITH_AES_128_GCM_SHA256")));
        try (EnginePair pair = pair(intermediate, old, "a.test")) {
            assertThatThrownBy(pair::shakeHands).isInstanceOf(SSLException.class);
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = TlsProfile.class,
            names = {"MODERN", "INTERMEDIATE"})
    void aClientComesBackByATicketToAnyCertificateAndAfterAReload(TlsProfile profile) throws Exception {
        TicketConfig tickets = new TicketConfig(Duration.ofHours(1));
        CertificateFiles a = home.write("a", Certificates.ecdsa("a.test", "same.test"));
        TlsConfig config = config(UnknownNames.DEFAULT, profile, tickets, null, a);
        ServerTls tls = load(config);
        SslContext client = resuming(profile);
        assertThat(resumes(tls, client)).isFalse();
        assertThat(resumes(tls, client)).isTrue();

        ServerTls reloaded = load(config, Provider.BORINGSSL, tls);
        assertThat(resumes(reloaded, client)).isTrue();

        Certificates.write(folder, "a", Certificates.ecdsa("a.test", "same.test"));
        reread(reloaded);
        assertThat(resumes(reloaded, client)).isTrue();
    }

    @Test
    void aTicketIsGoodAfterOneRotationAndNotAfterTwo() throws Exception {
        ServerTls tls = load(config(null, home.write("a", Certificates.ecdsa("a.test"))));
        SslContext client = resuming(TlsProfile.INTERMEDIATE);
        resumes(tls, client);

        long hour = Duration.ofHours(1).toNanos();
        tls.rotateTickets(hour);
        assertThat(resumes(tls, client)).isTrue();
        tls.rotateTickets(2 * hour);
        tls.rotateTickets(3 * hour);
        assertThat(resumes(tls, client)).isFalse();
    }

    @ParameterizedTest
    @EnumSource(TlsProfile.class)
    void withoutTicketsEveryHandshakeIsAWholeOne(TlsProfile profile) throws Exception {
        ServerTls tls =
                load(config(UnknownNames.DEFAULT, profile, null, null, home.write("a", Certificates.ecdsa("a.test"))));
        SslContext client = resuming(profile);

        assertThat(resumes(tls, client)).isFalse();
        assertThat(resumes(tls, client)).isFalse();
    }

    @Test
    void aSuccessorTakesTheTicketKeysUnlessTheRulesForClientsHaveChanged() throws Exception {
        CertificateFiles files = home.write("a", Certificates.ecdsa("a.test"));
        TlsConfig config =
                config(new ClientAuthConfig(true, home.writeAuthority(Certificates.authority()), null), files);
        ServerTls old = load(config);
        SslContext client = home.showing(Certificates.client(Certificates.authority(), "CN=anna"));
        resumes(old, client);
        TransferMessage keys = TransferMessage.of(new TransferMessage.Kind("keys"), old::writeTicketKeys);

        ServerTls same = load(config);
        same.inheritTicketKeys(keys.body());
        assertThat(resumes(same, client)).isTrue();

        Certificates.writeAuthority(folder, "ca", Certificates.newAuthority("another"));
        ServerTls otherAuthority = load(config);
        otherAuthority.inheritTicketKeys(keys.body());
        try (EnginePair pair = pair(otherAuthority, client, "a.test")) {
            assertThatThrownBy(pair::connect).isInstanceOf(SSLException.class);
        }
    }

    @Test
    void anotherNodeTakesTheTicketKeysOnlyWithTheSameRulesForClients() throws Exception {
        CertificateFiles files = home.write("a", Certificates.ecdsa("a.test"));
        ServerTls first = load(config(null, files));
        SslContext client = resuming(TlsProfile.INTERMEDIATE);
        resumes(first, client);
        TransferMessage keys = TransferMessage.of(new TransferMessage.Kind("keys"), first::shareTicketKeys);

        ServerTls same = load(config(null, files));
        same.mergeTicketKeys(keys.body());
        assertThat(resumes(same, client)).isTrue();
        ServerTls closed =
                load(config(new ClientAuthConfig(true, home.writeAuthority(Certificates.authority()), null), files));
        closed.mergeTicketKeys(keys.body());
        assertThatThrownBy(() -> resumes(closed, client)).isInstanceOf(SSLException.class);
    }

    @Test
    void aTicketOfOneListenerIsNothingToAnother() throws Exception {
        TlsConfig config = config(null, home.write("a", Certificates.ecdsa("a.test")));
        SslContext client = resuming(TlsProfile.INTERMEDIATE);

        assertThat(resumes(load(config), client)).isFalse();
        assertThat(resumes(load(config), client)).isFalse();
    }

    @ParameterizedTest
    @EnumSource(TlsProfile.class)
    void aTicketOfAnOpenListenerOpensNoneThatRequiresCertificates(TlsProfile profile) throws Exception {
        CertificateFiles files = home.write("a", Certificates.ecdsa("a.test"));
        TicketConfig tickets = new TicketConfig(Duration.ofHours(1));
        ClientAuthConfig required = new ClientAuthConfig(true, home.writeAuthority(Certificates.authority()), null);
        ServerTls open = load(config(UnknownNames.DEFAULT, profile, tickets, null, files));
        ServerTls closed = load(config(UnknownNames.DEFAULT, profile, tickets, required, files));
        SslContext nobody = resuming(profile);
        resumes(open, nobody);
        assertThat(resumes(open, nobody)).isTrue();
        try (EnginePair pair = pair(closed, nobody, "a.test")) {
            assertThatThrownBy(pair::connect).isInstanceOf(SSLException.class);
        }
    }

    @Test
    void aTicketIsNothingOnceTheRulesForClientsHaveChanged() throws Exception {
        CertificateFiles files = home.write("a", Certificates.ecdsa("a.test"));
        FileRef ca = home.writeAuthority(Certificates.authority());
        TicketConfig tickets = new TicketConfig(Duration.ofHours(1));
        TlsConfig open = config(UnknownNames.DEFAULT, TlsProfile.INTERMEDIATE, tickets, null, files);
        TlsConfig optional = config(
                UnknownNames.DEFAULT, TlsProfile.INTERMEDIATE, tickets, new ClientAuthConfig(false, ca, null), files);
        TlsConfig required = config(
                UnknownNames.DEFAULT, TlsProfile.INTERMEDIATE, tickets, new ClientAuthConfig(true, ca, null), files);
        X509Bundle anna = Certificates.client(Certificates.authority(), "CN=anna");
        ServerTls tls = load(open);
        assertThat(resumesAtOnce(tls, anna)).isTrue();
        for (TlsConfig next : List.of(optional, required, open)) {
            SslContext client = home.showing(anna);
            resumes(tls, client);
            ServerTls changed = load(next, Provider.BORINGSSL, tls);
            assertThat(resumes(changed, client)).isFalse();
            assertThat(resumesAtOnce(changed, anna)).isTrue();
            tls = changed;
        }
    }

    @Test
    void aNewAuthorityForClientsHoldsForThoseWhoHaveATicketToo() throws Exception {
        FileRef ca = home.writeAuthority(Certificates.authority());
        ServerTls tls = load(config(
                UnknownNames.DEFAULT,
                TlsProfile.INTERMEDIATE,
                new TicketConfig(Duration.ofHours(1)),
                new ClientAuthConfig(true, ca, null),
                home.write("a", Certificates.ecdsa("a.test"))));
        X509Bundle anna = Certificates.client(Certificates.authority(), "CN=anna");
        SslContext client = home.showing(anna);
        resumes(tls, client);

        Certificates.writeAuthority(folder, "ca", Certificates.newAuthority("another"));
        reread(tls);
        try (EnginePair pair = pair(tls, client, "a.test")) {
            assertThatThrownBy(pair::connect).isInstanceOf(SSLException.class);
        }
    }

    @Test
    void readingTheFilesAgainRebuildsOnlyTheContextsOfThoseThatChanged() {
        ServerTls tls = load(config(
                null, home.write("a", Certificates.ecdsa("a.test")), home.write("b", Certificates.ecdsa("b.test"))));
        Identity unchanged = tls.identities().get(0);
        X509Bundle renewed = Certificates.ecdsa("b.test");
        home.write("b", renewed);

        reread(tls);

        assertThat(tls.identities().get(0)).isSameAs(unchanged);
        assertThat(tls.identities().get(1).leaf()).isEqualTo(renewed.getCertificate());
    }

    @Test
    void aReloadKeepsUnchangedCertificatesAndAppliesNewSettingsToThem() throws Exception {
        CertificateFiles files = home.write("a", Certificates.ecdsa("a.test"));
        ServerTls before = load(config(UnknownNames.REFUSE, TlsProfile.INTERMEDIATE, null, null, files));
        Identity known = before.identities().get(0);
        CertificateFiles added = home.write("b", Certificates.ecdsa("b.test"));

        ServerTls more = load(
                config(UnknownNames.REFUSE, TlsProfile.INTERMEDIATE, null, null, added, files),
                Provider.BORINGSSL,
                before);
        ServerTls modern =
                load(config(UnknownNames.REFUSE, TlsProfile.MODERN, null, null, files), Provider.BORINGSSL, before);

        assertThat(more.identities().get(1)).isSameAs(known);
        assertThat(modern.identities().get(0)).isSameAs(known);
        SslContext old = home.client(trusting().protocols("TLSv1.2"));
        pair(more, old, "a.test").connected().close();
        assertThatThrownBy(pair(modern, old, "a.test")::connected).isInstanceOf(SSLException.class);
    }

    @Test
    void aReloadFindsAWrongKeyWithTheSizeAndDateOfTheOldOne() throws Exception {
        CertificateFiles files = home.write("a", Certificates.ecdsa("a.test"));
        Path key = files.key().path();
        Files.writeString(key, "%-999s".formatted(Files.readString(key)));
        ServerTls tls = load(config(null, files));
        FileTime date = Files.getLastModifiedTime(key);
        Files.writeString(key, "%-999s".formatted(Certificates.ecdsa("a.test").getPrivateKeyPEM()));
        Files.setLastModifiedTime(key, date);
        Loading loading = new Loading();

        assertThat(ServerTls.loadOrNull(tls.plan(), tls, 0, loading)).isNull();
        assertThat(loading.problems()).singleElement().asString().contains("is not that of the certificate");
    }

    @Test
    void aTrialSharesUnchangedCertificatesAndReportsBrokenOnesWithoutChangingTheActiveOnes() throws Exception {
        CertificateFiles renewed = home.write("b", Certificates.ecdsa("b.test"));
        ServerTls active = load(config(null, home.write("a", Certificates.ecdsa("a.test")), renewed));
        List<Identity> before = active.identities();
        home.write("b", Certificates.ecdsa("c.test"));

        ServerTls trial = ServerTls.trialOrNull(active.plan(), active, new Loading());
        assertThat(trial.identities().get(0)).isSameAs(before.get(0));
        assertThat(trial.identities().get(1).names()).containsExactly("c.test");

        Files.writeString(renewed.key().path(), "broken");
        Loading loading = new Loading();
        assertThat(ServerTls.trialOrNull(active.plan(), active, loading)).isNull();
        assertThat(loading.problems()).hasSize(1);
        assertThat(active.identities()).isEqualTo(before);
    }

    @Test
    void aCertificateIsFirstUsedAsItWasLoadedThoughItsFilesAreGone() throws Exception {
        for (X509Bundle bundle : List.of(Certificates.ecdsa("a.test"), Certificates.rsa("a.test"))) {
            CertificateFiles files = home.write("a", bundle);
            ServerTls tls = load(config(null, files));
            Files.delete(files.chain().path());
            Files.delete(files.key().path());

            pair(tls, home.client(trusting()), "a.test").connected().close();
            Identity identity = tls.identities().getFirst();
            assertThat(identity.leaf()).isEqualTo(bundle.getCertificate());
            assertThat(identity.key().getEncoded())
                    .isEqualTo(bundle.getKeyPair().getPrivate().getEncoded());
        }
    }

    @Test
    void theCertificatesOfAListenerShareOneNativeContext() throws Exception {
        ServerTls tls = load(config(
                null, home.write("a", Certificates.ecdsa("a.test")), home.write("b", Certificates.rsa("b.test"))));
        SslContext client = home.client(trusting());

        try (EnginePair a = pair(tls, client, "a.test").connected();
                EnginePair b = pair(tls, client, "b.test").connected()) {
            assertThat(a.server.getSession().getSessionContext())
                    .isNotNull()
                    .isSameAs(b.server.getSession().getSessionContext());
            assertThat(a.client.getSession().getPeerPrincipal()).hasToString("CN=a.test");
            assertThat(b.client.getSession().getPeerPrincipal()).hasToString("CN=b.test");
        }
    }

    @Test
    @ExpectedLog("cannot use the certificate for")
    void aCertificateThatBoringSslRefusesFailsOnlyItsOwnHandshakes() throws Exception {
        X509Bundle good = Certificates.ecdsa("a.test");
        ServerTls tls = load(config(null, home.write("a", good)));
        tls.serve(List.of(new HostCertificate(
                "b.test",
                "secret",
                List.of(Certificates.ecdsa("b.test").getCertificate()),
                good.getKeyPair().getPrivate())));

        for (int round = 0; round < 2; round++) {
            SslContext client = home.client(trusting());
            EnginePair refused = pair(tls, client, "b.test");
            pair(tls, client, "a.test").connected().close();
            assertThatThrownBy(refused::connected).isInstanceOf(SSLException.class);
        }
    }

    @Test
    void aReloadRefusesAKeyThatNoLongerMatchesAlthoughItsContextExists() throws Exception {
        CertificateFiles files = home.write("a", Certificates.ecdsa("a.test"));
        ServerTls before = load(config(null, files));
        Files.writeString(files.key().path(), Certificates.ecdsa("a.test").getPrivateKeyPEM());
        Loading loading = new Loading();

        assertThat(ServerTls.loadOrNull(before.plan(), before, 0, loading)).isNull();
        assertThat(loading.problems()).singleElement().asString().contains("is not that of the certificate in");
    }

    private static void reread(ServerTls tls) {
        Loading loading = new Loading();
        tls.reread(0, loading);
        assertThat(loading.problems()).isEmpty();
    }

    /** Whoever is on a new list of revoked certificates is refused, and it does not help to come back by a ticket. */
    @ParameterizedTest
    @EnumSource(TlsProfile.class)
    void aNewListOfRevokedCertificatesHoldsForThoseWhoHaveATicketToo(TlsProfile profile) throws Exception {
        Path crl = folder.resolve("crl.pem");
        Instant end = Instant.now().plus(Duration.ofDays(1));
        RevocationLists.write(crl, Certificates.authority(), end);
        ClientAuthConfig auth =
                new ClientAuthConfig(true, home.writeAuthority(Certificates.authority()), TlsFolder.ref(crl));
        ServerTls tls = load(config(
                UnknownNames.DEFAULT,
                profile,
                new TicketConfig(Duration.ofHours(1)),
                auth,
                home.write("a", Certificates.ecdsa("a.test"))));
        X509Bundle anna = Certificates.client(Certificates.authority(), "CN=anna");
        X509Bundle bert = Certificates.client(Certificates.authority(), "CN=bert");
        SslContext revoked = home.showing(bert);
        assertThat(resumes(tls, revoked)).isFalse();
        assertThat(resumes(tls, revoked)).isTrue();

        RevocationLists.write(crl, Certificates.authority(), end, bert);
        reread(tls);
        for (SslContext client : List.of(revoked, home.showing(bert))) {
            try (EnginePair pair = pair(tls, client, "a.test")) {
                assertThatThrownBy(pair::connect).isInstanceOf(SSLException.class);
            }
        }
        assertThat(resumesAtOnce(tls, anna)).isTrue();
    }

    private boolean resumesAtOnce(ServerTls tls, X509Bundle identity) throws SSLException {
        SslContext client = home.showing(identity);
        return !resumes(tls, client) && resumes(tls, client);
    }

    private SslContext resuming(TlsProfile profile) throws SSLException {
        return home.client(trusting().protocols(profile == TlsProfile.MODERN ? "TLSv1.3" : "TLSv1.2"));
    }

    @Test
    void aBrokenNewFileKeepsTheOldCertificate() throws Exception {
        X509Bundle old = Certificates.ecdsa("a.test");
        CertificateFiles files = home.write("a", old);
        ServerTls tls = load(config(null, files));
        Certificates.write(folder, "b", Certificates.ecdsa("a.test"));
        Files.copy(folder.resolve("b.pem"), files.chain().path(), java.nio.file.StandardCopyOption.REPLACE_EXISTING);

        Loading loading = new Loading();
        tls.reread(0, loading);

        assertThat(loading.problems())
                .singleElement()
                .satisfies(problem -> assertThat(problem.message())
                        .contains(files.chain().toString(), files.key().toString(), "is not that of the certificate"));
        try (EnginePair pair = pair(tls, home.client(trusting()), "a.test").connected()) {
            assertThat(shown(pair)).isEqualTo(old.getCertificate());
        }
    }

    @Test
    void anEngineThatWasMadeBeforeANewCertificateFinishesWithTheOldOne() throws Exception {
        X509Bundle old = Certificates.ecdsa("a.test");
        ServerTls tls = load(config(null, home.write("a", old)));
        try (EnginePair pair = pair(tls, home.client(trusting()), "a.test")) {
            X509Bundle next = Certificates.ecdsa("a.test");
            Certificates.write(folder, "a", next);
            reread(tls);
            System.gc();

            assertThat(shown(pair.connected())).isEqualTo(old.getCertificate());
            try (EnginePair later = pair(tls, home.client(trusting()), "a.test").connected()) {
                assertThat(shown(later)).isEqualTo(next.getCertificate());
            }
        }
    }

    @Test
    void aClientThatAsksForItGetsTheAuthoritysAnswerFromTheFile() throws Exception {
        X509Bundle server = Certificates.ecdsa("a.test");
        byte[] answer = answer(server, Duration.ofDays(1));
        CertificateFiles files = home.writeStapled("a", server, answer);
        for (TlsProfile profile : TlsProfile.values()) {
            ServerTls tls = load(config(UnknownNames.DEFAULT, profile, null, null, files));
            assertThat(stapledTo(tls, profile)).isEqualTo(answer);
        }
    }

    @Test
    void anAnswerThatIsNotGoodIsNotStapledAndWarnedOf() throws Exception {
        X509Bundle server = Certificates.ecdsa("a.test");
        List<byte[]> bad = List.of(
                answer(server, Duration.ofMinutes(-5)), answer(Certificates.ecdsa("b.test"), Duration.ofDays(1)));
        for (byte[] answer : bad) {
            TlsConfig config = config(null, home.writeStapled("a", server, answer));
            Loading loading = new Loading();
            ServerTls tls =
                    ServerTls.loadOrNull(new ServerTls.Plan(config, BOTH, Provider.BORINGSSL), null, 0, loading);
            assertThat(loading.warnings())
                    .singleElement()
                    .satisfies(line -> assertThat(line).contains("a.ocsp: the authority's answer is not stapled: "));
            assertThat(stapledTo(tls, TlsProfile.INTERMEDIATE)).isEmpty();
            assertThat(tls.unstapled()).isEqualTo(1);
        }
    }

    @Test
    void anAnswerWhoseTimeIsOverIsNotStapledAnyMore() throws Exception {
        X509Bundle server = Certificates.ecdsa("a.test");
        ServerTls tls = load(config(null, home.writeStapled("a", server, answer(server, Duration.ofDays(1)))));
        assertThat(tls.judgeStaples(Instant.now())).isEmpty();
        assertThat(stapledTo(tls, TlsProfile.INTERMEDIATE)).isNotEmpty();

        Instant tooLate = Instant.now().plus(Duration.ofDays(1)).plusSeconds(60);
        assertThat(tls.judgeStaples(tooLate)).hasSize(1);
        assertThat(tls.judgeStaples(tooLate)).isEmpty();
        assertThat(stapledTo(tls, TlsProfile.INTERMEDIATE)).isEmpty();
    }

    private static byte[] answer(X509Bundle about, Duration left) {
        Instant now = Instant.now();
        return OcspAnswers.good(Certificates.authority(), about, now.minus(Duration.ofDays(3)), now.plus(left));
    }

    /** Empty for nothing. */
    private byte[] stapledTo(ServerTls tls, TlsProfile profile) throws SSLException {
        SslContext client = home.client(
                trusting().enableOcsp(true).protocols(profile == TlsProfile.MODERN ? "TLSv1.3" : "TLSv1.2"));
        try (EnginePair pair = pair(tls, client, "a.test").connected()) {
            byte[] got = ((ReferenceCountedOpenSslEngine) pair.client).getOcspResponse();
            return got == null ? new byte[0] : got;
        }
    }

    @Test
    void curvesAndKeysOfOtherSizesWork() throws Exception {
        X509Bundle p384 = Certificates.server(Certificates.authority(), Algorithm.ecp384, "a.test");
        for (X509Bundle bundle : List.of(p384, RSA)) {
            ServerTls tls = load(config(null, home.write("a", bundle)));
            try (EnginePair pair = pair(tls, home.client(trusting()), "a.test").connected()) {
                assertThat(shown(pair)).isEqualTo(bundle.getCertificate());
            }
        }
    }

    @Test
    void whoAsksForOneNameMayNotGetAnotherBehindItWhereNamesAreRefused() {
        TlsConfig config = config(
                UnknownNames.REFUSE,
                TlsProfile.INTERMEDIATE,
                null,
                null,
                home.write("a", Certificates.ecdsa("a.test", "also-a.test")),
                home.write("b", Certificates.ecdsa("b.test")));
        ServerTls tls = load(config);

        assertThat(tls.covers("a.test", "a.test")).isTrue();
        assertThat(tls.covers("a.test", "also-a.test")).isTrue();
        assertThat(tls.covers("a.test", "b.test")).isFalse();
        assertThat(tls.covers("a.test", "unknown.test")).isFalse();
        assertThat(tls.covers(null, "a.test")).isTrue();
        assertThat(tls.covers(null, "b.test")).isFalse();
    }

    /** The rule for clients' certificates alone is enough; a name without certificate is for the first of them. */
    @Test
    void whoAsksForOneNameMayNotGetAnotherBehindItWhereClientsAreAskedForCertificates() {
        ClientAuthConfig optional = new ClientAuthConfig(false, home.writeAuthority(Certificates.authority()), null);
        ServerTls tls = load(config(
                optional,
                home.write("a", Certificates.ecdsa("a.test", "also-a.test")),
                home.write("b", Certificates.ecdsa("b.test"))));

        assertThat(tls.covers("a.test", "also-a.test")).isTrue();
        assertThat(tls.covers("a.test", "b.test")).isFalse();
        assertThat(tls.covers("b.test", "a.test")).isFalse();
        assertThat(tls.covers(null, "b.test")).isFalse();
        assertThat(tls.covers("a.test", "unknown.test")).isTrue();
        assertThat(tls.covers("b.test", "unknown.test")).isFalse();
    }

    @Test
    void anyRequestMayComeOnAnyConnectionWhereNothingDependsOnTheName() {
        ServerTls tls = load(config(
                null, home.write("a", Certificates.ecdsa("a.test")), home.write("b", Certificates.ecdsa("b.test"))));

        assertThat(tls.covers("a.test", "b.test")).isTrue();
        assertThat(tls.covers(null, "unknown.test")).isTrue();
    }
}
