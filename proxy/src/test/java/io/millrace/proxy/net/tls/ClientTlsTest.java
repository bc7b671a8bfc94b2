package io.millrace.proxy.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.healthcheck.probe.TlsFallback.Choice;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.config.tls.PoolTlsConfig;
import io.millrace.proxy.config.tls.TlsProfile;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.tls.hello.EcCurve;
import io.millrace.proxy.net.tls.keys.Chain;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.buffer.ByteBufAllocator;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.X509Bundle;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Handshakes with endpoints, engine against engine: whom a pool believes, what it shows, and what it says of a failure. */
@ExtendWith(CleanState.class)
class ClientTlsTest {

    private static final List<String> HTTP = List.of("h2", "http/1.1");
    private static final InetSocketAddress ADDRESS = new InetSocketAddress("10.0.0.1", 443);
    private static final X509Bundle ENDPOINT = Certificates.ecdsa("endpoint.test", "single", "10.0.0.1");

    @TempDir
    private Path temporary;

    private TlsFolder folder;
    private FileRef ca;

    @BeforeEach
    void open() {
        folder = new TlsFolder(temporary);
        ca = folder.writeAuthority(Certificates.authority());
    }

    private ClientTls load(boolean verify, String serverName, CertificateFiles shown, Provider provider) {
        Loading loading = new Loading();
        PoolTlsConfig config =
                new PoolTlsConfig(verify, true, ca, serverName, shown, TlsProfile.INTERMEDIATE, List.of(), null);
        ClientTls tls = ClientTls.loadOrNull(new ClientTls.Plan(config, HTTP, Set.of(), provider), null, loading);
        assertThat(loading.problems()).isEmpty();
        return tls;
    }

    private ClientTls load(Provider provider) {
        return load(true, null, null, provider);
    }

    private EnginePair pair(ClientTls tls, String hostName, X509Bundle endpoint) {
        ServerTls server =
                TlsFolder.load(TlsFolder.config(null, folder.write("endpoint", endpoint)), Provider.BORINGSSL);
        return new EnginePair(
                tls.newEngine(ByteBufAllocator.DEFAULT, hostName, ADDRESS, HTTP, Choice.USUAL),
                server.newEngineOrNull(ByteBufAllocator.DEFAULT, hostName, EcCurve.ALL));
    }

    /** What is said of a handshake that fails; null for one that does not. */
    private String failure(ClientTls tls, String hostName, X509Bundle endpoint) {
        try (EnginePair pair = pair(tls, hostName, endpoint)) {
            Throwable cause = catchThrowable(pair::connect);
            return cause == null
                    ? null
                    : HandshakeProblem.ofEndpoint("10.0.0.1:443", tls.expectedName(hostName, ADDRESS), cause);
        }
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void aNameWithAnUnderscoreIsNotSentAsSni(Provider provider) {
        assertThat(failure(load(false, null, null, provider), "my_app.test", ENDPOINT))
                .isNull();
    }

    private static String askedFor(SSLEngine server) {
        ExtendedSSLSession session = (ExtendedSSLSession) server.getSession();
        return session.getRequestedServerNames().stream()
                .map(name -> ((SNIHostName) name).getAsciiName())
                .findFirst()
                .orElse(null);
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void anEndpointIsAskedForAndVerifiedByItsName(Provider provider) throws Exception {
        for (String name : List.of("endpoint.test", "single")) {
            try (EnginePair pair = pair(load(provider), name, ENDPOINT).connected()) {
                assertThat(askedFor(pair.server)).isEqualTo(name);
                assertThat(pair.client.getApplicationProtocol()).isEqualTo("h2");
            }
        }
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void anEndpointWithoutANameIsAskedForByNoneAndVerifiedByItsAddress(Provider provider) throws Exception {
        try (EnginePair pair = pair(load(provider), null, ENDPOINT).connected()) {
            assertThat(askedFor(pair.server)).isNull();
        }
        assertThat(failure(load(provider), null, Certificates.ecdsa("endpoint.test", "10.0.0.2")))
                .isEqualTo("the certificate of 10.0.0.1:443 is not trusted: it is not for the name 10.0.0.1");
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void theConfiguredNameStandsForThatOfEveryEndpoint(Provider provider) throws Exception {
        ClientTls tls = load(true, "endpoint.test", null, provider);
        try (EnginePair pair = pair(tls, "other.test", ENDPOINT).connected()) {
            assertThat(askedFor(pair.server)).isEqualTo("endpoint.test");
        }
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void aCertificateThatDoesNotFitIsRefusedWithItsReason(Provider provider) throws Exception {
        ClientTls tls = load(provider);
        Instant now = Instant.now();
        String refused = "the certificate of 10.0.0.1:443 is not trusted: ";

        assertThat(failure(tls, "other.test", ENDPOINT)).isEqualTo(refused + "it is not for the name other.test");
        assertThat(failure(
                        tls,
                        "endpoint.test",
                        Certificates.server(Certificates.newAuthority("other"), Algorithm.ecp256, "endpoint.test")))
                .isEqualTo(refused + "no trusted authority has issued it");
        assertThat(failure(
                        tls,
                        "endpoint.test",
                        Certificates.serverBuilder(Algorithm.ecp256, "endpoint.test")
                                .notBefore(now.minusSeconds(7200))
                                .notAfter(now.minusSeconds(3600))
                                .buildIssuedBy(Certificates.authority())))
                .isEqualTo(refused + "it has expired");
        assertThat(failure(
                        tls,
                        "endpoint.test",
                        Certificates.serverBuilder(Algorithm.ecp256, "endpoint.test")
                                .notBefore(now.plusSeconds(3600))
                                .buildIssuedBy(Certificates.authority())))
                .isEqualTo(refused + "it is not valid yet");
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void withoutVerificationAnybodyIsTaken(Provider provider) {
        ClientTls tls = load(false, null, null, provider);
        X509Bundle stranger =
                Certificates.server(Certificates.newAuthority("other"), Algorithm.ecp256, "stranger.test");

        assertThat(failure(tls, "endpoint.test", stranger)).isNull();
    }

    @ParameterizedTest
    @CsvSource({"BORINGSSL, true", "BORINGSSL, false", "JDK, true", "JDK, false"})
    void aVersionOfHttpIsAgreedOnWhereItIsSpokenOnly(Provider provider, boolean http) throws Exception {
        ServerTls server =
                TlsFolder.load(TlsFolder.config(null, folder.write("endpoint", ENDPOINT)), Provider.BORINGSSL);
        try (EnginePair pair = new EnginePair(
                        load(provider)
                                .newEngine(
                                        ByteBufAllocator.DEFAULT,
                                        "endpoint.test",
                                        ADDRESS,
                                        http ? HTTP : ClientTls.NO_OFFER,
                                        Choice.USUAL),
                        server.newEngineOrNull(ByteBufAllocator.DEFAULT, "endpoint.test", EcCurve.ALL))
                .connected()) {
            String agreed = pair.server.getApplicationProtocol();
            assertThat(agreed == null ? "" : agreed).isEqualTo(http ? "h2" : "");
        }
    }

    @ParameterizedTest
    @EnumSource(Provider.class)
    void anEndpointThatAsksForACertificateIsShownThatOfThePool(Provider provider) throws Exception {
        X509Bundle mine = Certificates.client(Certificates.authority(), "CN=millrace");
        ServerTls server = TlsFolder.load(
                TlsFolder.config(new ClientAuthConfig(true, ca, null), folder.write("endpoint", ENDPOINT)),
                Provider.BORINGSSL);
        ClientTls tls = load(true, null, folder.write("mine", mine), provider);
        try (EnginePair pair = new EnginePair(
                        tls.newEngine(
                                ByteBufAllocator.DEFAULT, "endpoint.test", ADDRESS, ClientTls.NO_OFFER, Choice.USUAL),
                        server.newEngineOrNull(ByteBufAllocator.DEFAULT, "endpoint.test", EcCurve.ALL))
                .connected()) {
            assertThat(pair.server.getSession().getPeerCertificates()[0]).isEqualTo(mine.getCertificate());
        }
        assertThat(tls.lifetimes())
                .singleElement()
                .satisfies(lifetime -> assertThat(lifetime.subject()).isEqualTo("CN=millrace"));
    }

    @Test
    void aSecondConnectionComesBackByATicket() throws Exception {
        ServerTls server =
                TlsFolder.load(TlsFolder.config(null, folder.write("endpoint", ENDPOINT)), Provider.BORINGSSL);
        ClientTls tls = load(Provider.BORINGSSL);
        for (boolean again : new boolean[] {false, true}) {
            try (EnginePair pair = new EnginePair(
                            tls.newEngine(ByteBufAllocator.DEFAULT, "endpoint.test", ADDRESS, HTTP, Choice.USUAL),
                            server.newEngineOrNull(ByteBufAllocator.DEFAULT, "endpoint.test", EcCurve.ALL))
                    .connected()) {
                assertThat(pair.resumed()).isEqualTo(again);
            }
        }
    }

    @Test
    void unchangedFilesKeepTheContexts() {
        CertificateFiles files = folder.write("mine", Certificates.client(Certificates.authority(), "CN=first"));
        for (FileRef trusted : Arrays.asList(ca, null)) {
            ca = trusted;
            ClientTls tls = load(true, null, files, Provider.BORINGSSL);
            ClientMaterial before = tls.material();

            tls.reread(new Loading());

            assertThat(tls.material()).isSameAs(before);
        }
    }

    @Test
    void aBrokenFileOfAuthoritiesHoldsUpNoNewCertificate() throws Exception {
        CertificateFiles files = folder.write("mine", Certificates.client(Certificates.authority(), "CN=first"));
        ClientTls tls = load(true, null, files, Provider.BORINGSSL);
        Files.writeString(ca.path(), "nothing of the kind");
        folder.write("mine", Certificates.client(Certificates.authority(), "CN=second"));

        Loading loading = new Loading();
        tls.reread(loading);
        assertThat(loading.problems()).hasSize(1);
        assertThat(Chain.commonNameOrNull(tls.identityOrNull().leaf())).isEqualTo("second");
        assertThat(failure(tls, "endpoint.test", ENDPOINT)).isNull();
    }

    @Test
    void aNewFileOfAuthoritiesHoldsForConnectionsToCome() {
        ClientTls tls = load(Provider.BORINGSSL);
        X509Bundle other = Certificates.newAuthority("other");
        X509Bundle theirs = Certificates.server(other, Algorithm.ecp256, "endpoint.test");
        assertThat(failure(tls, "endpoint.test", theirs)).isNotNull();

        folder.writeAuthority(other);
        tls.reread(new Loading());
        assertThat(failure(tls, "endpoint.test", theirs)).isNull();
    }
}
