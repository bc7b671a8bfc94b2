package io.millrace.proxy.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.TlsConfig;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.feature.acme.AcmeNames;
import io.millrace.proxy.net.tls.hello.ClientHello;
import io.millrace.proxy.net.tls.hello.EcCurve;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Certificates that arrive at run time, beside those of files. */
@ExtendWith(CleanState.class)
class ManagedCertificatesTest {
    private final ManagedCertificates managed = new ManagedCertificates();

    @TempDir
    private Path directory;

    @AutoClose
    private TlsFolder home;

    @BeforeEach
    void open() {
        home = new TlsFolder(directory);
    }

    private ServerTls listener(AcmeNames names, ClientAuthConfig auth, CertificateFiles... files) {
        TlsConfig plain = TlsFolder.config(auth, files);
        ServerTls tls = TlsFolder.load(new TlsConfig(
                plain.certificates(),
                plain.unknownNames(),
                plain.profile(),
                plain.alpn(),
                plain.handshakeTimeout(),
                plain.maxHandshakes(),
                plain.tickets(),
                auth,
                null,
                names));
        managed.attach(List.of(tls));
        managed.activate(Map.of("web", tls));
        return tls;
    }

    private static AcmeNames listed(String... names) {
        return new AcmeNames(new LinkedHashSet<>(List.of(names)), false);
    }

    private static KeyedChain chain(String name) {
        X509Bundle bundle = Certificates.ecdsa(name);
        return new KeyedChain(
                List.of(bundle.getCertificate()), bundle.getKeyPair().getPrivate());
    }

    private X509Certificate issue(String name) {
        KeyedChain chain = chain(name);
        managed.put(name, chain);
        return chain.leaf();
    }

    private X509Certificate shown(ServerTls tls, String name) throws SSLException {
        SslContext client = home.client(TlsFolder.trusting().endpointIdentificationAlgorithm(null));
        try (EnginePair pair = TlsFolder.pair(tls, client, name).connected()) {
            return (X509Certificate) pair.client.getSession().getPeerCertificates()[0];
        }
    }

    @Test
    void aNameIsRefusedUntilItsCertificateArrivesAndKeepsItInAReload() throws Exception {
        ServerTls tls = listener(listed("a.test", "b.test"), null);
        X509Certificate other = issue("b.test");
        assertThat(tls.newEngineOrNull(ByteBufAllocator.DEFAULT, "a.test", EcCurve.ALL))
                .isNull();
        assertThat(shown(tls, null)).isEqualTo(other);
        X509Certificate own = issue("a.test");
        assertThat(shown(tls, "a.test")).isEqualTo(own);
        assertThat(shown(listener(listed("a.test"), null), "a.test")).isEqualTo(own);
    }

    @Test
    void anExactNameWinsOverAWildcardAndOtherwiseTheManagedCertificateOverAFile() throws Exception {
        X509Bundle file = Certificates.ecdsa("a.test", "file.w.test");
        ServerTls tls = listener(listed("a.test", "*.w.test"), null, home.write("file", file));
        assertThat(shown(tls, "a.test")).isEqualTo(file.getCertificate());
        X509Certificate exact = issue("a.test");
        X509Certificate wildcard = issue("*.w.test");
        assertThat(shown(tls, "a.test")).isEqualTo(exact);
        assertThat(shown(tls, "other.w.test")).isEqualTo(wildcard);
        assertThat(shown(tls, "file.w.test")).isEqualTo(file.getCertificate());
        assertThat(shown(tls, null)).isEqualTo(file.getCertificate());
    }

    @Test
    void aWildcardThatStillWaitsGetsNoCertificateOfAnotherName() throws Exception {
        ServerTls tls = listener(listed("a.test", "*.w.test"), null);
        X509Certificate other = issue("a.test");
        assertThat(tls.newEngineOrNull(ByteBufAllocator.DEFAULT, "x.w.test", EcCurve.ALL))
                .isNull();
        assertThat(shown(tls, "unknown.test")).isEqualTo(other);
    }

    @Test
    void aFileWinsOverAnExpiredManagedCertificate() throws Exception {
        X509Bundle file = Certificates.ecdsa("a.test");
        ServerTls tls = listener(listed("a.test"), null, home.write("file", file));
        X509Bundle expired = Certificates.serverBuilder(CertificateBuilder.Algorithm.ecp256, "a.test")
                .notBefore(Instant.parse("2020-01-01T00:00:00Z"))
                .notAfter(Instant.parse("2020-04-01T00:00:00Z"))
                .buildIssuedBy(Certificates.authority());
        managed.put(
                "a.test",
                new KeyedChain(
                        List.of(expired.getCertificate()), expired.getKeyPair().getPrivate()));
        assertThat(shown(tls, "a.test")).isEqualTo(file.getCertificate());
    }

    @Test
    void hostsOfRoutesThatAFileCoversAreNotWanted() {
        listener(
                new AcmeNames(Set.of("a.test", "x.w.test", "*.w.test"), true),
                null,
                home.write("file", Certificates.ecdsa("*.w.test")));
        assertThat(managed.wanted()).containsExactly("a.test");
    }

    @Test
    void aHostIsWantedAndServedOnceItsFileHasExpired() throws Exception {
        X509Bundle file = Certificates.dated(-1, 5, "a.test");
        ServerTls tls = listener(new AcmeNames(Set.of("a.test"), true), null, home.write("file", file));
        assertThat(managed.wanted()).isEmpty();
        // Another listener may have had it ordered.
        X509Certificate ordered = issue("a.test");
        assertThat(shown(tls, "a.test")).isEqualTo(file.getCertificate());
        tls.advance(Instant.now().plus(Duration.ofDays(6)));
        assertThat(managed.wanted()).containsExactly("a.test");
        assertThat(List.of(shown(tls, "a.test"), shown(tls, null))).containsOnly(ordered);
    }

    @Test
    void aTicketSurvivesARenewal() throws Exception {
        ServerTls tls = listener(listed("a.test"), null);
        issue("a.test");
        SslContext client = home.client(TlsFolder.trusting());
        TlsFolder.resumes(tls, client);
        issue("a.test");
        assertThat(TlsFolder.resumes(tls, client)).isTrue();
    }

    @Test
    void aChangedClientCaAppliesToManagedCertificatesToo() throws Exception {
        ServerTls tls = listener(
                listed("a.test"), new ClientAuthConfig(true, home.writeAuthority(Certificates.authority()), null));
        issue("a.test");
        SslContext client = home.showing(Certificates.client(Certificates.authority(), "CN=anna"));
        TlsFolder.resumes(tls, client);
        home.writeAuthority(Certificates.newAuthority("another"));
        tls.reread(0, new Loading());
        assertThatThrownBy(() -> TlsFolder.resumes(tls, client)).isInstanceOf(SSLException.class);
    }

    @Test
    void onlyTheChallengesProtocolAloneAndItsNameGetTheChallenge() throws Exception {
        ServerTls tls = listener(listed("a.test"), null);
        Function<List<String>, Boolean> answers =
                protocols -> tls.answersChallenge(new ClientHello("a.test", "", protocols, EcCurve.ALL));
        managed.answer(Map.of("a.test", chain("a.test")));
        assertThat(answers.apply(List.of("acme-tls/1"))).isTrue();
        assertThat(answers.apply(List.of("acme-tls/1", "h2"))).isFalse();
        assertThat(answers.apply(List.of())).isFalse();
        managed.answer(Map.of("b.test", chain("b.test")));
        assertThat(answers.apply(List.of("acme-tls/1"))).isFalse();
    }
}
