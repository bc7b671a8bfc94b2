package io.millrace.proxy.backend.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RecentTest {
    private long nowNanos;
    private final Recent recent = new Recent(() -> nowNanos);

    private long proposeAfter(long millis, long endpoint) {
        nowNanos += TimeUnit.MILLISECONDS.toNanos(millis);
        return recent.propose(1, 1, endpoint, 0, nowNanos);
    }

    @Test
    void aProposalStandsUntilASecondAfterItsLastRenewal() {
        for (int renewal = 0; renewal < 20; renewal++) {
            assertThat(proposeAfter(250, 7)).isEqualTo(7);
            assertThat(proposeAfter(0, 8)).isEqualTo(7);
        }
        assertThat(proposeAfter(900, 8)).isEqualTo(7);
        assertThat(proposeAfter(1100, 8)).isEqualTo(8);
    }
}
