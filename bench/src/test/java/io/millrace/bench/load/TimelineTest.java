package io.millrace.bench.load;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TimelineTest {
    private static final long MILLI = 1_000_000;

    @Test
    void aRequestCountsWhereItWasDueAsLateOrAsLost() {
        Timeline timeline = new Timeline(0, 30);

        timeline.record(0, 100 * MILLI, true);
        timeline.record(33 * MILLI, 134 * MILLI, true);
        timeline.record(66 * MILLI, 67 * MILLI, false);
        timeline.record(100 * MILLI, 2100 * MILLI, false);

        assertThat(timeline.slots(0, 2)).containsExactly(new Timeline.Slot(1, 1, 101), new Timeline.Slot(0, 1, 2000));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 7, 100, 4801})
    void oneOpenRequestKeepsItsSlotAndAllLaterOnesIncomplete(int perSecond) {
        long startNanos = Long.MAX_VALUE - 500 * MILLI;
        long openNanos = startNanos + 1000 * MILLI;
        Timeline timeline = new Timeline(startNanos, perSecond);
        Pace pace = new FixedPace(startNanos, perSecond, 3L * perSecond);
        while (pace.left() > 0) {
            long dueNanos = pace.take(0);
            if (dueNanos != openNanos) {
                timeline.record(dueNanos, dueNanos, true);
            }
        }
        assertThat(timeline.complete()).isEqualTo(10);

        timeline.record(openNanos, openNanos, false);

        assertThat(timeline.complete()).isEqualTo(30);
    }
}
