package io.millrace.proxy.backend.overload;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** What a limit reports to the capacity check. */
final class MeasuredCapacityTest {
    /** A reset cannot reach the saved limits of a removed pool, which a rollback restores. */
    @Test
    void aRestoredFigureIsNoNewMeasurement() {
        assertThat(restored().measuredPerSecond()).isZero();
    }

    /** A successor applies the last reset again, however old it is. */
    @Test
    void aResetKeepsTheFigureInTheStatus() {
        LearnedLimit limit = restored();

        limit.forgetSaturation();

        assertThat(limit.state(0).saturatedPerSecond()).isEqualTo(40);
    }

    private static LearnedLimit restored() {
        LearnedLimit limit = new LearnedLimit();
        limit.restore(new LimitState(true, 6, 100_000_000, 40), 0);
        return limit;
    }
}
