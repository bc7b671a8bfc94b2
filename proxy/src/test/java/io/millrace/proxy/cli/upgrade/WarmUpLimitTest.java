package io.millrace.proxy.cli.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

final class WarmUpLimitTest {

    @Test
    void aSlowStartShortensTheWarmUp() {
        Instant started = ProcessHandle.current().info().startInstant().orElseThrow();
        Duration timeout = Duration.ofSeconds(24);

        assertThat(Successor.warmUpLimit(timeout, started.plusSeconds(10))).hasSeconds(2);
        assertThat(Successor.warmUpLimit(timeout, started.plusSeconds(13))).isNegative();
    }
}
