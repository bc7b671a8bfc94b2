package io.millrace.proxy.backend.upstream;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class OutageTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final long WINDOW = 3 * SECOND;

    private final Outage outage = new Outage();

    @Test
    void theWindowRunsFromTheFirstRefusal() {
        assertThat(outage.remainingNanos(WINDOW, 0)).isZero();
        outage.refused(0);
        outage.refused(2 * SECOND);
        assertThat(outage.remainingNanos(WINDOW, 2 * SECOND)).isEqualTo(SECOND);
        outage.refused(40 * SECOND);
        outage.refused(80 * SECOND);
        assertThat(outage.remainingNanos(WINDOW, 80 * SECOND)).isZero();
    }

    @Test
    void servingAgainEndsIt() {
        outage.refused(0);
        outage.served();
        assertThat(outage.remainingNanos(WINDOW, SECOND)).isZero();
        outage.refused(10 * SECOND);
        assertThat(outage.remainingNanos(WINDOW, 10 * SECOND)).isEqualTo(WINDOW);
    }

    @Test
    void aRefusalAfterLongSilenceBeginsANewOneUnlessTheEndpointIsDown() {
        long later = 2 * Outage.FORGET_NANOS;
        outage.refused(0);
        outage.refused(later);
        assertThat(outage.remainingNanos(WINDOW, later)).isEqualTo(WINDOW);
        outage.markDown(later);
        outage.refused(2 * later);
        assertThat(outage.remainingNanos(WINDOW, 2 * later)).isZero();
    }

    @Test
    void goingDownContinuesAnOutageAndRecoveryEndsIt() {
        outage.refused(0);
        assertThat(outage.markDown(SECOND)).isTrue();
        assertThat(outage.markDown(SECOND)).isFalse();
        assertThat(outage.remainingNanos(WINDOW, SECOND)).isEqualTo(2 * SECOND);
        outage.markNotDown();
        assertThat(outage.down()).isFalse();
        assertThat(outage.markDown(10 * SECOND)).isTrue();
        assertThat(outage.remainingNanos(WINDOW, 10 * SECOND)).isEqualTo(WINDOW);
    }
}
