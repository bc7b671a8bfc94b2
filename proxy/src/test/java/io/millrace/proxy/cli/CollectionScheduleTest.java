package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CollectionScheduleTest {
    private final CollectionSchedule schedule = new CollectionSchedule(160 << 20, 30 << 20, 0);

    @ParameterizedTest
    @CsvSource({
        "60, 0, false, false",
        "150, 0, true, false",
        "170, 70, true, true",
        "390, 200, true, false",
        "410, 200, true, true",
        "250, 200, false, false"
    })
    void trafficPostponesACollection(long usedMib, long liveMib, boolean whenIdle, boolean whenBusy) {
        schedule.onCollected(liveMib << 20, true, 0, 0);
        assertThat(schedule.isDue(usedMib << 20, liveMib << 20, true, 0)).isEqualTo(whenIdle);
        assertThat(schedule.isDue(usedMib << 20, liveMib << 20, false, 0)).isEqualTo(whenBusy);
    }

    @ParameterizedTest
    @CsvSource({"310, 0, false", "590, 0, false", "610, 0, true", "410, 200, true"})
    void aLargeNodeUnderTrafficFirstCollectsAtTwiceItsStartHeap(long usedMib, long liveMib, boolean whenBusy) {
        CollectionSchedule large = new CollectionSchedule(160 << 20, 300 << 20, 0);
        assertThat(large.isDue(usedMib << 20, liveMib << 20, false, 0)).isEqualTo(whenBusy);
        assertThat(large.isDue(usedMib << 20, liveMib << 20, true, 0)).isTrue();
    }

    @Test
    void aCollectionDuringWorkDoesNotHideThatWorksGarbage() {
        schedule.onCollected(300 << 20, true, 0, 0);
        schedule.onCollected(700 << 20, false, 0, 0);
        assertThat(schedule.isDue(800 << 20, 700 << 20, true, 0)).isTrue();
        schedule.onCollected(700 << 20, true, 0, 0);
        assertThat(schedule.isDue(800 << 20, 700 << 20, true, 0)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"1000, 1000, true", "1000, 1009, true", "1000, 1080, false", "0, 100, false"})
    void aTrickleOfPromotionsIsNoWork(long earlierMib, long usedMib, boolean quiet) {
        assertThat(CollectionSchedule.isQuiet(earlierMib << 20, usedMib << 20)).isEqualTo(quiet);
    }

    @Test
    void pausesUnderTrafficTakeAtMostHalfAPercent() {
        schedule.onCollected(0, false, 0, 5);
        assertThat(schedule.isDue(1L << 30, 0, false, 999)).isFalse();
        assertThat(schedule.isDue(1L << 30, 0, false, 1000)).isTrue();
    }
}
