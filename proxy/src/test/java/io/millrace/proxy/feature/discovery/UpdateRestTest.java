package io.millrace.proxy.feature.discovery;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How long the next change of endpoints waits. */
@NullMarked
class UpdateRestTest {

    @ParameterizedTest
    @CsvSource({
        "10, 20, 30, 90",
        "10, 20, 2000, 200",
        "10, 20, 5000, 390",
        "10, 1, 5000, 90",
        "20, 20, 50000, 500",
        "100, 1, 30, 500"
    })
    void onlyAStreamInALargePoolLengthensTheRest(int tookMillis, int changes, int endpoints, int restMillis) {
        assertThat(UpdateRest.nanos(MILLISECONDS.toNanos(tookMillis), changes, endpoints))
                .isEqualTo(MILLISECONDS.toNanos(restMillis));
    }
}
