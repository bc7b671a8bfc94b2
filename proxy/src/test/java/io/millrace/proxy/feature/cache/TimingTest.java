package io.millrace.proxy.feature.cache;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How long a refresh is awaited. */
final class TimingTest {

    @ParameterizedTest
    @CsvSource({"0, 0, 3, 3", "6, 0, 3, 12", "50, 0, 3, 15", "50, 50, 53, 78", "0, 4, 7, 9"})
    void followsTheFullResponseAndTheLatestRevalidation(long full, long revalidation, long retry, long overdue) {
        Timing timing = Timing.of(0, SECONDS.toNanos(full))
                .revalidated(SECONDS.toNanos(100), SECONDS.toNanos(100 + revalidation));
        assertThat(timing.retryNanos()).isEqualTo(SECONDS.toNanos(retry));
        assertThat(timing.patienceNanos()).isEqualTo(SECONDS.toNanos(overdue));
    }
}
