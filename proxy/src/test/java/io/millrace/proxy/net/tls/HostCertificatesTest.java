package io.millrace.proxy.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.config.tls.HostCertificate;
import io.millrace.proxy.net.tls.hello.EcCurve;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.MaterialException;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.handler.ssl.SslContext;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.AlgorithmParameters;
import java.security.KeyFactory;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPrivateKeySpec;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(CleanState.class)
class HostCertificatesTest {
    @AutoClose
    private TlsFolder home;

    @BeforeEach
    void open(@TempDir Path directory) {
        home = new TlsFolder(directory);
    }

    private static KeyedChain parse(String chain, String key) throws MaterialException {
        return KeyedChain.parse(chain.getBytes(StandardCharsets.UTF_8), key.getBytes(StandardCharsets.UTF_8));
    }

    private static HostCertificate of(String host, X509Bundle bundle) throws MaterialException {
        KeyedChain pair = parse(bundle.getCertificatePEM(), bundle.getPrivateKeyPEM());
        return new HostCertificate(host, "secret", pair.chain(), pair.key());
    }

    private static HostCertificate of(String host, String name) throws MaterialException {
        return of(host, Certificates.ecdsa(name));
    }

    private static String chosen(ServerTls tls, String name) {
        Identity identity = tls.identityOrNull(name, EcCurve.ALL);
        return identity == null ? "none" : identity.names().iterator().next();
    }

    @Test
    void theHostDecidesAndNotTheNamesOfTheCertificate() throws Exception {
        ServerTls tls = TlsFolder.load(TlsFolder.config(null));
        tls.serve(List.of(of("*.test", "short"), of("*.w.test", "long"), of("A.w.test", "exact")));
        assertThat(Stream.of("a.w.test", "x.y.w.test", "w.test", "test", "exact", null)
                        .map(name -> chosen(tls, name)))
                .containsExactly("exact", "long", "short", "none", "none", "none");
        tls.serve(List.of(of(null, "first"), of(null, "second")));
        assertThat(Stream.of("a.w.test", "second", null).map(name -> chosen(tls, name)))
                .containsExactly("first", "second", "first");
    }

    @Test
    void aFileWinsUnlessTheHostIsMoreSpecific() throws Exception {
        ServerTls tls =
                TlsFolder.load(TlsFolder.config(null, home.write("file", Certificates.ecdsa("file", "*.w.test"))));
        tls.serve(List.of(of("file", "same"), of("*.w.test", "wild"), of("a.w.test", "exact"), of(null, "any")));
        assertThat(Stream.of("file", "b.w.test", "a.w.test", "a.b.w.test", "other", null)
                        .map(name -> chosen(tls, name)))
                .containsExactly("file", "file", "exact", "wild", "file", "file");
    }

    @Test
    void aClientGetsAKeyTypeThatItSupports() throws Exception {
        ServerTls tls = TlsFolder.load(TlsFolder.config(null));
        tls.serve(List.of(of("a.test", Certificates.rsa("a.test")), of("a.test", "a.test")));
        assertThat(tls.identityOrNull("a.test", EcCurve.ALL).curveOrNull()).isEqualTo(EcCurve.P256);
        assertThat(tls.identityOrNull("a.test", Set.of()).curveOrNull()).isNull();
    }

    @Test
    @ExpectedLog("cannot use certificate")
    void aChangeKeepsOtherContextsAndTicketsAndABadKeyFailsAlone() throws Exception {
        ServerTls tls = TlsFolder.load(TlsFolder.config(null));
        HostCertificate kept = of("b.test", "b.test");
        tls.serve(List.of(of("a.test", "a.test"), kept));
        Identity before = tls.identityOrNull("b.test", EcCurve.ALL);
        SslContext client = home.client(TlsFolder.trusting());
        assertThat(TlsFolder.resumes(tls, client)).isFalse();
        AlgorithmParameters p224 = AlgorithmParameters.getInstance("EC");
        p224.init(new ECGenParameterSpec("secp224r1"));
        HostCertificate broken = new HostCertificate(
                "c.test",
                "secret",
                kept.chain(),
                KeyFactory.getInstance("EC")
                        .generatePrivate(
                                new ECPrivateKeySpec(BigInteger.TEN, p224.getParameterSpec(ECParameterSpec.class))));
        tls.serve(List.of(broken, of("a.test", "a.test"), kept));
        assertThat(tls.identityOrNull("b.test", EcCurve.ALL)).isSameAs(before);
        assertThat(TlsFolder.resumes(tls, client)).isTrue();
        assertThat(tls.hostPatterns()).containsExactlyInAnyOrder("a.test", "b.test");
        assertThat(tls.secondsLeft("a.test")).isPositive();
        assertThat(kept.toString()).matches("certificate [0-9a-f]+ for b.test");
    }

    @Test
    void aChangedClientCaApplies() throws Exception {
        ServerTls tls = TlsFolder.load(
                TlsFolder.config(new ClientAuthConfig(true, home.writeAuthority(Certificates.authority()), null)));
        tls.serve(List.of(of("a.test", "a.test")));
        SslContext client = home.showing(Certificates.client(Certificates.authority(), "CN=anna"));
        TlsFolder.resumes(tls, client);
        home.writeAuthority(Certificates.newAuthority("another"));
        tls.reread(0, new Loading());
        assertThatThrownBy(() -> TlsFolder.resumes(tls, client)).isInstanceOf(SSLException.class);
    }

    @Test
    void unusablePairsAreRefusedWithTheReason() throws Exception {
        X509Bundle bundle = Certificates.ecdsa("a.test");
        String chain = bundle.getCertificatePEM();
        String key = bundle.getPrivateKeyPEM();
        assertThatThrownBy(() -> parse(chain, Certificates.authority().getPrivateKeyPEM()))
                .hasMessageContaining("does not match");
        assertThatThrownBy(() -> parse(chain, key.replace("PRIVATE", "ENCRYPTED PRIVATE")))
                .hasMessageContaining("encrypted");
        assertThatThrownBy(() -> parse(chain, key.substring(0, 80)))
                .hasMessage("the private key is malformed (expected: PEM)")
                .hasNoCause();
        assertThatThrownBy(() -> parse("", key)).hasMessageContaining("no certificate");
        assertThatThrownBy(() -> parse(chain.repeat(17), key)).hasMessageContaining("at most 16");
        assertThatThrownBy(() -> parse(chain, key.repeat(1000))).hasMessageContaining("at most 65536");
        X509Bundle edwards = Certificates.serverBuilder(CertificateBuilder.Algorithm.ed25519, "a.test")
                .buildIssuedBy(Certificates.authority());
        assertThatThrownBy(() -> of(null, edwards)).hasMessageContaining("unsupported");
    }

    @Test
    void aDamagedPairIsRefusedOrServed() throws Exception {
        X509Bundle bundle = Certificates.ecdsa("a.test");
        ServerTls tls = TlsFolder.load(TlsFolder.config(null));
        int accepted = 0;
        for (int seed = 0; seed < 60; seed++) {
            Random random = new Random(seed);
            StringBuilder pem = new StringBuilder(bundle.getCertificatePEM() + bundle.getPrivateKeyPEM());
            pem.setCharAt(random.nextInt(pem.length()), (char) ('a' + random.nextInt(26)));
            try {
                KeyedChain pair = parse(pem.toString(), pem.toString());
                tls.serve(List.of(new HostCertificate(null, "secret", pair.chain(), pair.key())));
                assertThat(tls.hostPatterns()).as("seed %d", seed).containsExactly("*");
                accepted++;
            } catch (MaterialException refused) {
                assertThat(refused.getMessage()).as("seed %d", seed).doesNotContainPattern("[\\w+/]{20}");
            }
        }
        assertThat(accepted).isBetween(1, 59);
    }

    @Test
    void aHostThatRefusesWildcardsGetsItsOwnCertificateOrTheDefault() throws Exception {
        ServerTls tls = TlsFolder.load(TlsFolder.config(null));
        tls.serve(Stream.concat(
                        Stream.of("a.test", "b.test", "*.c.test").map(HostCertificate::noWildcard),
                        Stream.of(of("*.test", "wild"), of("b.test", "own"), of(null, "default")))
                .toList());
        assertThat(Stream.of("a.test", "b.test", "x.c.test", "d.test").map(name -> chosen(tls, name)))
                .containsExactly("default", "own", "default", "wild");
    }
}
