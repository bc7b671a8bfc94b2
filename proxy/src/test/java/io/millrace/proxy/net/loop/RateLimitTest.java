package io.millrace.proxy.net.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class RateLimitTest {
    private final RateLimit limit = new RateLimit();

    private long takenOfTen(long nowMillis) {
        return IntStream.range(0, 10)
                .filter(each -> limit.tryTake(3, TimeUnit.MILLISECONDS.toNanos(nowMillis)))
                .count();
    }

    @Test
    void letsSoManyThroughInEachSecondAndSavesNothingUp() {
        assertThat(takenOfTen(5_000)).isEqualTo(3);
        assertThat(takenOfTen(5_999)).isZero();
        assertThat(takenOfTen(6_000)).isEqualTo(3);
        assertThat(takenOfTen(5_950)).as("a thread whose clock is behind").isZero();
        assertThat(takenOfTen(60_000)).isEqualTo(3);
    }
}
