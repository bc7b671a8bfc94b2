package io.millrace.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(WithoutLeakDetection.class)
@Tag("lab")
class IdleConnectionsBenchTest {
    private static final int CONNECTIONS = 5_000;

    @Test
    void connectionsThatHaveServedARequestRestInLittleMemory() throws InterruptedException {
        try (IdleConnectionsBench bench = new IdleConnectionsBench()) {
            // The first connections also pay for what is loaded once.
            bench.open(1_000);
            long bytes = bench.open(CONNECTIONS);

            assertThat(bench.ended()).isZero();
            assertThat(bytes).isBetween(256L, 2 * 1024L - 1);
            // Load on the machine can only lower this share.
            assertThat(bench.corePercent(Duration.ofMillis(500)))
                    .as("percent of a core at rest")
                    .isLessThan(10);
        }
    }
}
