package io.millrace.proxy.traffic.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.SourceKey;
import io.millrace.proxy.config.ConnectionLimitConfig;
import io.millrace.proxy.config.value.Rate;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ClientCountsTest {
    private static final long SECOND = 1_000_000_000;
    private final ClientCounts counts = new ClientCounts();

    private boolean enters(Integer max, int client, long nowNanos) {
        return counts.tryEnter(
                new ConnectionLimitConfig(max, new Rate(2, Duration.ofSeconds(2)), "g", List.of()),
                SourceKey.ipv4(client),
                () -> nowNanos);
    }

    @Test
    void aBurstIsFollowedByTheRate() {
        assertThat(Stream.of(0, 0, 0, 1, 1, 9, 9, 9).map(second -> enters(null, 1, Long.MAX_VALUE + second * SECOND)))
                .containsExactly(true, true, false, true, false, true, true, false);
    }

    @Test
    void aRefusedConnectionTakesNeitherATokenNorASlot() {
        assertThat(enters(1, 1, 0)).isTrue();
        assertThat(enters(1, 1, 0)).isFalse();
        counts.add("g", SourceKey.ipv4(1), -1);
        assertThat(enters(1, 1, 0)).isTrue();
        counts.add("g", SourceKey.ipv4(1), -1);
        assertThat(enters(1, 1, 0)).isFalse();
        assertThat(enters(1, 1, SECOND)).isTrue();
    }

    @Test
    void aFullTableForgetsOnlyTheRatesOfIdleClients() {
        Stream.of(1, 1, 2, 2).forEach(client -> enters(null, client, 0));
        for (int client = 3; client < ClientCounts.MAX_RATES * 1.2; client++) {
            enters(null, client, 0);
            if (client % 1000 == 0) {
                assertThat(enters(null, 2, 0)).isFalse();
            }
        }
        assertThat(enters(2, 1, 0)).isFalse();
        assertThat(enters(null, 1, 0)).isTrue();
    }
}
