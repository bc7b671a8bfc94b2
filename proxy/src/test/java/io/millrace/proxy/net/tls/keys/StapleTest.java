package io.millrace.proxy.net.tls.keys;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.schema.Origin;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.OcspAnswers;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.Test;

/** When an authority's answer is good enough to be stapled. */
class StapleTest {

    private static final X509Bundle AUTHORITY = Certificates.authority();
    private static final X509Bundle SERVER = Certificates.ecdsa("a.test");
    private static final FileRef FILE = new FileRef(Path.of("a.ocsp"), new Origin("lb.yaml", 1, 1, ""));
    private static final Instant BEGIN = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    private static final Instant END = BEGIN.plus(Duration.ofDays(4));

    private static Staple staple(byte[] answer) {
        return Staple.of(FILE, answer, List.of(SERVER.getCertificate(), AUTHORITY.getCertificate()));
    }

    private static void requireRefused(Staple staple, Instant at, String reason) {
        assertThat(staple.refusalOrNull(at))
                .startsWith("a.ocsp: the authority's answer is not stapled: ")
                .containsIgnoringCase(reason);
    }

    @Test
    void isGoodFromItsBeginToItsEndAndNotASecondLonger() {
        Staple staple = staple(OcspAnswers.good(AUTHORITY, SERVER, BEGIN, END));
        assertThat(staple.refusalOrNull(BEGIN)).isNull();
        assertThat(staple.refusalOrNull(END.minusSeconds(1))).isNull();
        requireRefused(staple, END.plusSeconds(1), "validity interval");
        requireRefused(staple, BEGIN.minus(Duration.ofMinutes(16)), "validity interval");
    }

    @Test
    void isNotGoodForAnotherCertificateOfTheSameAuthority() {
        byte[] foreign = OcspAnswers.good(AUTHORITY, Certificates.ecdsa("b.test"), BEGIN, END);
        requireRefused(staple(foreign), BEGIN, "response");
    }

    @Test
    void isNotGoodWhenSomebodyElseHasSignedIt() {
        X509Bundle other = Certificates.newAuthority("Millrace test authority");
        requireRefused(staple(OcspAnswers.good(other, SERVER, BEGIN, END)), BEGIN, "");
        byte[] bent = OcspAnswers.good(AUTHORITY, SERVER, BEGIN, END);
        bent[bent.length - 3] ^= 1;
        requireRefused(staple(bent), BEGIN, "");
    }

    @Test
    void isNotGoodWhenItSaysThatTheCertificateWasRevoked() {
        requireRefused(staple(OcspAnswers.revoked(AUTHORITY, SERVER, BEGIN, END)), BEGIN, "has been revoked");
    }

    @Test
    void cannotBeVerifiedWithoutTheCertificateOfTheIssuer() {
        List<X509Certificate> alone = List.of(SERVER.getCertificate());
        Staple staple = Staple.of(FILE, OcspAnswers.good(AUTHORITY, SERVER, BEGIN, END), alone);
        requireRefused(staple, BEGIN, "the certificate of the issuer");
    }

    @Test
    void whatOnlyLooksLikeAnAnswerIsNotGoodEither() {
        byte[] hollow = {0x30, 5, 0x0a, 1, 0, (byte) 0xa0, 0};
        assertThat(Staple.isSuccessful(hollow)).isTrue();
        requireRefused(staple(hollow), BEGIN, "");
    }
}
