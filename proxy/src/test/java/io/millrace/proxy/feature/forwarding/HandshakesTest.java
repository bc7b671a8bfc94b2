package io.millrace.proxy.feature.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HandshakesTest {
    private final Handshakes handshakes = new Handshakes();

    @Test
    void connectsInProgressDoNotFail() {
        handshakes.add(50, 0);
        for (long millis = 0; millis < 10_000; millis += 200) {
            assertThat(handshakes.takeFailed(millis)).isZero();
            assertThat(handshakes.add(20, 20)).isEqualTo(20);
        }
    }

    @Test
    void eachConnectHasOneOutcome() {
        assertThat(handshakes.add(10, 7)).isEqualTo(7);
        assertThat(handshakes.takeFailed(-5_000)).isZero();
        assertThat(handshakes.takeFailed(-4_001)).isZero();
        assertThat(handshakes.takeFailed(-4_000)).isEqualTo(3);
        assertThat(handshakes.add(0, 3)).isZero();
        assertThat(handshakes.takeFailed(0)).isZero();
    }
}
