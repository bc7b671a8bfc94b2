package io.millrace.proxy.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.tls.keys.Lifetime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** When somebody is told that a certificate ends soon. */
class ExpiryWarningsTest {

    private static final FromFiles.Owner WEB = FromFiles.Owner.listener("web");
    private static final FromFiles.Owner POOL = FromFiles.Owner.pool("p");
    private static final Instant END = Instant.parse("2030-06-15T12:00:00Z");
    private static final Lifetime CERTIFICATE = certificate(Duration.ofDays(90), END);

    private final ExpiryWarnings warnings = new ExpiryWarnings();

    private static Lifetime certificate(Duration whole, Instant end) {
        return new Lifetime(Lifetime.Of.CERTIFICATE, "/etc/a.pem", "CN=a.test", end.minus(whole), end);
    }

    private String at(Duration before) {
        return warnings.dueOrNull(WEB, CERTIFICATE, END.minus(before));
    }

    @Test
    void eachStageIsToldOnceHoweverOftenSomebodyLooks() {
        List<String> lines = new ArrayList<>();
        for (Duration left = Duration.ofDays(60); left.compareTo(Duration.ofDays(-3)) > 0; left = left.minusHours(1)) {
            String line = at(left);
            if (line != null) {
                lines.add(line);
            }
        }
        assertThat(lines)
                .containsExactly(
                        "listener web: the certificate /etc/a.pem (CN=a.test) expires in 30 days, on 2030-06-15T12:00:00Z",
                        "listener web: the certificate /etc/a.pem (CN=a.test) expires in 14 days, on 2030-06-15T12:00:00Z",
                        "listener web: the certificate /etc/a.pem (CN=a.test) expires in 7 days, on 2030-06-15T12:00:00Z",
                        "listener web: the certificate /etc/a.pem (CN=a.test) has expired, on 2030-06-15T12:00:00Z");
    }

    @Test
    void nothingIsSaidWhileThereIsTime() {
        assertThat(at(Duration.ofDays(30).plusSeconds(1))).isNull();
    }

    @Test
    void whoBeginsLateIsToldWhereItStandsAndNoMore() {
        assertThat(at(Duration.ofDays(3))).contains("expires in 3 days");
        assertThat(at(Duration.ofDays(2))).isNull();
        assertThat(at(Duration.ZERO)).contains("has expired");
    }

    @Test
    void theLastHoursAreNotZeroDays() {
        assertThat(at(Duration.ofHours(5))).contains("expires in less than a day");
        assertThat(new ExpiryWarnings().dueOrNull(POOL, CERTIFICATE, END.minus(Duration.ofHours(30))))
                .contains("expires in 1 day,");
    }

    /** One that is good for six days would otherwise be told of each time that it is renewed. */
    @Test
    void ofWhatIsGoodForAShortTimeNothingIsSaidBeforeItsLastThird() {
        Lifetime sixDays = certificate(Duration.ofDays(6), END);
        assertThat(warnings.dueOrNull(WEB, sixDays, END.minus(Duration.ofHours(49))))
                .isNull();
        assertThat(warnings.dueOrNull(WEB, sixDays, END.minus(Duration.ofHours(48))))
                .contains("expires in 2 days");
        assertThat(warnings.dueOrNull(WEB, sixDays, END.minusSeconds(1))).isNull();
        assertThat(warnings.dueOrNull(WEB, sixDays, END)).contains("has expired");
    }

    @Test
    void aListOfRevokedCertificatesIsToldOfWithWhatItsEndMeans() {
        Lifetime list = new Lifetime(Lifetime.Of.CRL, "/etc/a.crl", "CN=ca", END.minus(Duration.ofDays(30)), END);
        assertThat(warnings.dueOrNull(WEB, list, END.minus(Duration.ofDays(10))))
                .isEqualTo("listener web: the list of revoked certificates /etc/a.crl (CN=ca), without which all of its"
                        + " authority are refused, expires in 10 days, on 2030-06-15T12:00:00Z");
        assertThat(warnings.dueOrNull(WEB, list, END)).contains("has expired");
    }

    @Test
    void aClockThatJumpsBackRepeatsNothing() {
        at(Duration.ofDays(10));
        assertThat(at(Duration.ofDays(40))).isNull();
        assertThat(at(Duration.ofDays(10))).isNull();
        assertThat(at(Duration.ofDays(6))).isNotNull();
    }

    @Test
    void aRenewedCertificateBeginsAnew() {
        at(Duration.ofDays(5));
        Lifetime renewed = certificate(Duration.ofDays(90), END.plus(Duration.ofDays(90)));
        assertThat(warnings.dueOrNull(WEB, renewed, END)).isNull();
        assertThat(warnings.dueOrNull(WEB, renewed, END.plus(Duration.ofDays(80))))
                .contains("expires in 10 days");
    }

    @Test
    void ownersAreToldEachOfItsOwn() {
        at(Duration.ofDays(5));
        assertThat(warnings.dueOrNull(POOL, CERTIFICATE, END.minus(Duration.ofDays(5))))
                .startsWith("pool p: ");
    }

    @Test
    void anOwnerThatWasGoneIsToldAgain() {
        at(Duration.ofDays(5));
        warnings.retain(Set.of(POOL));
        assertThat(at(Duration.ofDays(5))).isNotNull();
    }
}
