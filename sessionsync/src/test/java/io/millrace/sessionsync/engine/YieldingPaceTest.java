package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class YieldingPaceTest {
    private static final long STEP_NANOS = 20_000;

    private long nowNanos = Long.MAX_VALUE - 1_000_000;
    private long othersTakeNanos;
    private int yields;
    private final YieldingPace pace = new YieldingPace(() -> nowNanos, () -> {
        yields++;
        nowNanos += othersTakeNanos;
    });

    @Test
    void yieldsAfterEveryStepWhileRequestsComeInBursts() {
        for (int burst = 0; burst < 100; burst++) {
            assertThat(yieldsIn(10, 200_000)).isEqualTo(10);
            assertThat(yieldsIn(40, 0)).isEqualTo(40);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {100_000, 4_000_000, 50_000_000})
    void keepsAQuarterOfACoreThatIsNeverIdle(long sliceNanos) {
        long beganNanos = nowNanos;
        yieldsIn(100_000, sliceNanos);
        assertThat(100_000.0 * STEP_NANOS / (nowNanos - beganNanos)).isBetween(0.24, 0.26);
    }

    @Test
    void yieldsAgainSoonAfterItsProcessWasFrozen() {
        yieldsIn(1, TimeUnit.HOURS.toNanos(1));
        assertThat(yieldsIn(1_000, 0)).isPositive();
    }

    @Test
    void doesNotYieldWhileATurnIsOverdue() {
        nowNanos += TimeUnit.MILLISECONDS.toNanos(21);
        pace.giveWay();
        assertThat(yields).isZero();
        pace.onTurn();
        pace.giveWay();
        assertThat(yields).isOne();
    }

    private int yieldsIn(int steps, long eachNanos) {
        othersTakeNanos = eachNanos;
        yields = 0;
        for (int i = 0; i < steps; i++) {
            pace.onTurn();
            nowNanos += STEP_NANOS;
            pace.giveWay();
        }
        return yields;
    }
}
