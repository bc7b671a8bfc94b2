package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BudgetTest {

    private static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);

    private long nowNanos = -5;
    private final Budget budget = new Budget(10, nowNanos);

    private long spend(long nanos) {
        long pauseNanos = budget.spend(nanos, nowNanos);
        nowNanos += pauseNanos;
        return pauseNanos;
    }

    @Test
    void aFloodGetsItsPercentOfAProcessor() {
        assertThat(spend(Budget.FIRST_NANOS)).isZero();
        for (int i = 0; i < 100; i++) {
            assertThat(spend(20 * MILLI)).isEqualTo(200 * MILLI);
        }
    }

    @Test
    void whatIsNotSpentIsSavedUpToAPoint() {
        spend(Budget.FIRST_NANOS);
        nowNanos += 1_000 * MILLI;
        assertThat(spend(100 * MILLI)).isZero();
        nowNanos += TimeUnit.HOURS.toNanos(1);
        assertThat(spend(Budget.MOST_SAVED_NANOS)).isZero();
        assertThat(spend(MILLI)).isEqualTo(10 * MILLI);
    }

    @Test
    void whatIsLargeSilencesTheNodeForASecondOnly() {
        spend(Budget.FIRST_NANOS);
        assertThat(spend(5_000 * MILLI)).isEqualTo(Budget.LONGEST_PAUSE_NANOS);
        assertThat(spend(MILLI)).isEqualTo(10 * MILLI);
    }
}
