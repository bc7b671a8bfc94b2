package io.millrace.proxy.net.tls;

import static io.millrace.proxy.testing.tls.Certificates.dated;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.TlsConfig;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.config.tls.HostCertificate;
import io.millrace.proxy.config.tls.PoolTlsConfig;
import io.millrace.proxy.config.tls.TlsProfile;
import io.millrace.proxy.config.tls.UnknownNames;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.tls.hello.EcCurve;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.net.tls.keys.Trust;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How the dates of certificates decide which one is served. */
@NullMarked
class CertificateDatesTest {
    private static final String NAME = "old.shop.test";
    private static final X509Bundle EXPIRED = dated(-9, -2, NAME);
    private static final X509Bundle VALID = dated(-1, 10, NAME);
    private static final X509Bundle TOMORROW = dated(1, 90, NAME);
    private static final X509Bundle WILDCARD = dated(-1, 90, "*.shop.test");

    @AutoClose
    private final CertificateWatch watch = new CertificateWatch();

    @AutoClose
    private final TlsFolder home;

    CertificateDatesTest(@TempDir Path directory) {
        home = new TlsFolder(directory);
        // Only the test moves the time.
        watch.close();
    }

    private ServerTls listener(X509Bundle... listed) {
        CertificateFiles[] files = IntStream.range(0, listed.length)
                .mapToObj(i -> home.write("" + i, listed[i]))
                .toArray(CertificateFiles[]::new);
        return watched(TlsFolder.load(TlsFolder.config(null, files)));
    }

    private ServerTls watched(ServerTls tls) {
        watch.follow(List.of(new FromFiles.OfListener(FromFiles.Owner.listener("web"), tls)));
        return tls;
    }

    /** A changed file is read at the second look. */
    private void onDay(int day) {
        Instant now = Instant.now().plus(Duration.ofDays(day));
        watch.look(0, now);
        watch.look(0, now);
    }

    private static X509Certificate served(ServerTls tls, @Nullable String name) {
        return tls.identityOrNull(name, EcCurve.ALL).leaf();
    }

    private static HostCertificate secret(@Nullable String host, X509Bundle bundle) {
        return secret("tls", host, bundle);
    }

    private static HostCertificate secret(String source, @Nullable String host, X509Bundle bundle) {
        return new HostCertificate(
                host,
                source,
                List.of(bundle.getCertificate()),
                bundle.getKeyPair().getPrivate());
    }

    @Test
    void aValidCertificateWinsForItsNameAndAsTheDefault() throws Exception {
        for (X509Bundle invalid : List.of(EXPIRED, TOMORROW)) {
            for (X509Bundle valid : List.of(WILDCARD, VALID, Certificates.rsa(NAME))) {
                ServerTls tls = listener(invalid, valid);
                assertThat(List.of(served(tls, NAME), served(tls, null), served(tls, "unknown.test")))
                        .containsOnly(valid.getCertificate());
                TlsFolder.pair(tls, home.client(TlsFolder.trusting()), NAME)
                        .connected()
                        .close();
            }
        }
    }

    @Test
    void theUsualOrderDecidesAmongValidOnes() {
        X509Bundle rsa = Certificates.rsa(NAME);
        ServerTls tls = listener(EXPIRED, WILDCARD, rsa, VALID, dated(-1, 90, NAME));
        assertThat(served(tls, NAME)).isEqualTo(VALID.getCertificate());
        assertThat(tls.identityOrNull(NAME, Set.of(EcCurve.P384)).leaf()).isEqualTo(rsa.getCertificate());
    }

    @Test
    void anExpiredOneIsServedIfNoOtherFits() {
        ServerTls tls = listener(EXPIRED, dated(-1, 9, "other.test"), TOMORROW);
        assertThat(List.of(served(tls, NAME), served(tls, null))).containsOnly(EXPIRED.getCertificate());
    }

    @Test
    void theChoiceFollowsTheTime() {
        ServerTls tls = listener(dated(20, 30, NAME), VALID, WILDCARD);
        assertThat(served(tls, NAME)).isEqualTo(VALID.getCertificate());
        onDay(11);
        assertThat(served(tls, NAME)).isEqualTo(WILDCARD.getCertificate());
        onDay(21);
        assertThat(served(tls, NAME)).isEqualTo(tls.identities().getFirst().leaf());
    }

    @Test
    void anExpiredFileReplacesAValidCertificateOnlyWhenThatExpires() {
        ServerTls tls = listener(VALID);
        home.write("0", EXPIRED);
        CapturedLog log = CapturedLog.attached();
        int earlier = log.lines().size();
        onDay(0);
        onDay(1);
        assertThat(served(tls, NAME)).isEqualTo(VALID.getCertificate());
        assertThat(log.lines().stream().skip(earlier).map(CapturedLog.Line::message))
                .singleElement()
                .asString()
                .contains("0.pem expired on", "the old one stays active until");
        assertThat(watch.failed().sum()).isOne();
        onDay(11);
        assertThat(served(tls, NAME)).isEqualTo(EXPIRED.getCertificate());
    }

    @Test
    void anEarlyFileTakesOverWhenItsTimeBegins() {
        ServerTls tls = listener(VALID);
        home.write("0", TOMORROW);
        onDay(0);
        assertThat(served(tls, NAME)).isEqualTo(VALID.getCertificate());
        onDay(2);
        assertThat(served(tls, NAME)).isEqualTo(TOMORROW.getCertificate());
    }

    @Test
    void aReloadThatChangesOtherSettingsHoldsItBackToo() {
        ServerTls before = listener(VALID);
        TlsConfig changed =
                TlsFolder.config(UnknownNames.REFUSE, TlsProfile.MODERN, null, null, home.write("0", TOMORROW));
        ServerTls tls = watched(TlsFolder.load(changed, Provider.BORINGSSL, before));
        assertThat(served(tls, NAME)).isEqualTo(VALID.getCertificate());
        onDay(2);
        assertThat(served(tls, NAME)).isEqualTo(TOMORROW.getCertificate());
    }

    @Test
    void aPoolKeepsItsValidClientCertificate() {
        ClientTls before = pool(VALID, TlsProfile.INTERMEDIATE, null);
        ClientTls tls = pool(TOMORROW, TlsProfile.MODERN, before);
        watch.follow(List.of(new FromFiles.OfPool(FromFiles.Owner.pool("app"), tls)));
        assertThat(tls.identityOrNull().leaf()).isEqualTo(VALID.getCertificate());
        onDay(2);
        assertThat(tls.identityOrNull().leaf()).isEqualTo(TOMORROW.getCertificate());
    }

    private ClientTls pool(X509Bundle own, TlsProfile profile, @Nullable ClientTls before) {
        PoolTlsConfig config =
                new PoolTlsConfig(false, false, null, null, home.write("own", own), profile, List.of(), null);
        return ClientTls.loadOrNull(
                new ClientTls.Plan(config, List.of(), Set.of(), Provider.BORINGSSL), before, new Loading());
    }

    @Test
    void anExpiredSecretYieldsOnlyToACertificateThatNamesItsHost() {
        ServerTls tls = listener();
        for (String pattern : Arrays.asList(NAME, "*.shop.test", "*.test", null)) {
            tls.serve(List.of(secret(NAME, EXPIRED), secret("wild", pattern, WILDCARD)));
            assertThat(served(tls, NAME)).isEqualTo(WILDCARD.getCertificate());
            tls.serve(List.of(secret(NAME, EXPIRED), secret("other", pattern, dated(-1, 9, "other.test"))));
            assertThat(served(tls, NAME)).isEqualTo(EXPIRED.getCertificate());
        }
    }

    @Test
    void aSecretDoesNotStayInPlaceOfAnotherSecret() {
        ServerTls tls = listener();
        tls.serve(List.of(secret("bank", NAME, VALID)));
        tls.serve(List.of(secret("shop", NAME, EXPIRED)));
        assertThat(served(tls, NAME)).isEqualTo(EXPIRED.getCertificate());
    }

    @Test
    void aValidSecretOutlastsNewClientCasAndOtherListenerSettings() throws Exception {
        FileRef ca = home.writeAuthority(Certificates.authority());
        ClientAuthConfig auth = new ClientAuthConfig(false, ca, null, false);
        ServerTls tls = watched(TlsFolder.load(TlsFolder.config(auth)));
        tls.serve(List.of(secret(NAME, VALID)));
        tls.serve(List.of(secret(NAME, EXPIRED)));
        Trust before = tls.clientTrustOrNull();
        home.writeAuthority(Certificates.authorityBuilder("Other").buildSelfSigned());
        onDay(0);
        assertThat(tls.clientTrustOrNull()).isNotSameAs(before);
        assertThat(served(tls, NAME)).isEqualTo(VALID.getCertificate());

        ServerTls reloaded = TlsFolder.load(TlsFolder.config(null), Provider.BORINGSSL, tls);
        reloaded.serve(List.of(secret(NAME, EXPIRED)));
        assertThat(served(reloaded, NAME)).isEqualTo(VALID.getCertificate());
    }

    @Test
    void anotherFileNameEndsTheHold() {
        ServerTls before = listener(VALID);
        TlsConfig renamed = TlsFolder.config(null, home.write("new", TOMORROW));
        assertThat(served(TlsFolder.load(renamed, Provider.BORINGSSL, before), NAME))
                .isEqualTo(TOMORROW.getCertificate());
    }

    @Test
    void aValidSecretStaysUntilItsReplacementIsValidOrItsHostIsRemoved() {
        ServerTls tls = listener();
        tls.serve(List.of(secret(NAME, VALID)));
        tls.serve(List.of(secret(NAME, EXPIRED)));
        tls.serve(List.of(secret(NAME, TOMORROW)));
        tls.serve(List.of(secret(NAME, TOMORROW), secret("other.test", WILDCARD)));
        assertThat(served(tls, NAME)).isEqualTo(VALID.getCertificate());
        onDay(2);
        assertThat(served(tls, NAME)).isEqualTo(TOMORROW.getCertificate());
        tls.serve(List.of());
        tls.serve(List.of(secret(NAME, EXPIRED)));
        assertThat(served(tls, NAME)).isEqualTo(EXPIRED.getCertificate());
    }
}
