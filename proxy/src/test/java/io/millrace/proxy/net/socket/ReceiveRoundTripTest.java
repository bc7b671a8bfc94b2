package io.millrace.proxy.net.socket;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ReceiveRoundTripTest {
    private static final long HANDSHAKE_MICROS = 50;

    private final ReceiveRoundTrip roundTrip = new ReceiveRoundTrip();
    private long nowNanos;

    /** Samples at the start, in the middle and at the end of a period. */
    private long afterPeriod(long receiveRttMicros, boolean backlog) {
        for (int i = 0; i < 3; i++) {
            nowNanos += i == 0 ? 0 : ReceiveRoundTrip.PERIOD_NANOS / 2;
            roundTrip.sample(HANDSHAKE_MICROS, receiveRttMicros, !backlog && i == 1, nowNanos);
        }
        return roundTrip.micros();
    }

    @Test
    void followsReceivedDataAfterANearbyHandshake() {
        assertThat(afterPeriod(100_000, false)).isEqualTo(100_000);
        assertThat(afterPeriod(100_000, true)).isEqualTo(100_000);
        assertThat(afterPeriod(20_000, true)).isEqualTo(20_000);
    }

    @Test
    void aSlowReaderDoesNotMakeThePathLonger() {
        assertThat(afterPeriod(100_000, true)).isEqualTo(HANDSHAKE_MICROS);
        assertThat(afterPeriod(400_000, true)).isEqualTo(HANDSHAKE_MICROS);
    }

    @Test
    void ignoresTheRoundingOfTimestamps() {
        assertThat(afterPeriod(1_000, false)).isEqualTo(HANDSHAKE_MICROS);
    }
}
