package io.millrace.healthcheck.probe;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class FallbackTest {
    private static final InetAddress A = InetAddress.ofLiteral("192.0.2.1");
    private static final InetAddress B = InetAddress.ofLiteral("192.0.2.2");
    private static final InetAddress C = InetAddress.ofLiteral("192.0.2.3");
    private static final InetAddress X = InetAddress.ofLiteral("2001:db8::1");
    private static final InetAddress Y = InetAddress.ofLiteral("2001:db8::2");
    private static final InetAddress Z = InetAddress.ofLiteral("2001:db8::3");

    private final Fallback.Preferred preferred = new Fallback.Preferred();

    @Test
    void givesEachOtherAddressToOneEndpoint() {
        assertThat(Fallback.deal(List.of(A, B), List.of(X, Y, Z), preferred))
                .isEqualTo(Map.of(A, new Fallback(List.of(X, Z), preferred), B, new Fallback(List.of(Y), preferred)));
        assertThat(Fallback.deal(List.of(A, B), List.of(X), preferred))
                .isEqualTo(Map.of(A, new Fallback(List.of(X), preferred), B, new Fallback(List.of(), preferred)));
    }

    @Test
    void appliesOnlyWhileAllOtherPreferredAddressesFail() {
        Fallback.deal(List.of(A, B), List.of(X), preferred);
        preferred.record(A, false);
        assertThat(preferred.othersFail(A)).isFalse();
        preferred.record(B, false);
        preferred.record(B, false);
        assertThat(preferred.othersFail(A)).isTrue();

        Fallback.deal(List.of(A, C), List.of(X), preferred);
        preferred.record(B, true);
        assertThat(preferred.othersFail(A)).isTrue();
        preferred.record(C, true);
        assertThat(preferred.othersFail(A)).isFalse();
    }
}
