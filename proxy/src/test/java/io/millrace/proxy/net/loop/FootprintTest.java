package io.millrace.proxy.net.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FootprintTest {
    private static final long NOW_NANOS = -5;

    private final Footprint footprint = new Footprint();

    private static long secondsAgo(int seconds) {
        return NOW_NANOS - TimeUnit.SECONDS.toNanos(seconds);
    }

    @ParameterizedTest
    @CsvSource({
        // bytes, blocked, age, seconds since progress, state
        "60000, true,  1,    1,    NEW",
        "60000, true,  3,    3,    STALLED",
        "4000,  true,  3,    3,    WAITING",
        "60000, true,  3,    1,    ACTIVE",
        "60000, true,  3600, 9,    ACTIVE",
        "60000, true,  3600, 11,   STALLED",
        "60000, false, 3600, 3600, IDLE"
    })
    void judgesATransferByItsProgress(int bytes, boolean blocked, int age, int pause, HolderState expected) {
        footprint.reset(NOW_NANOS);
        footprint.add(bytes);
        if (blocked) {
            footprint.markBlocked();
        }
        footprint.progressAt(secondsAgo(pause));
        assertThat(footprint.endTransfer(secondsAgo(age), HolderState.IDLE)).isEqualTo(expected);
        assertThat(footprint.bytes(expected)).isEqualTo(bytes);
    }

    @ParameterizedTest
    @CsvSource({
        // age, seconds since each of two sockets moved, excess, state, counted bytes
        "60, 11, 11, false, STALLED, 201000",
        "60, 11, 1,  false, ACTIVE,  1000",
        "5,  5,  5,  false, ACTIVE,  1000",
        "60, 0,  0,  true,  STALLED, 201000",
        "1,  0,  0,  true,  STALLED, 201000"
    })
    void countsSocketBuffersOnlyIfStalledOrExcess(
            int age, int firstPause, int secondPause, boolean excess, HolderState expected, long bytes) {
        footprint.reset(NOW_NANOS);
        footprint.add(1000);
        footprint.addSocketBuffers(100_000, secondsAgo(firstPause), excess);
        footprint.addSocketBuffers(100_000, secondsAgo(secondPause), excess);

        assertThat(footprint.endTransfer(secondsAgo(age), HolderState.ACTIVE)).isEqualTo(expected);
        assertThat(footprint.bytes(expected)).isEqualTo(bytes);
    }

    @ParameterizedTest
    @CsvSource({"1, NEW", "3, STALLED"})
    void anUnfinishedHeadGainsNothingByTrickling(int age, HolderState expected) {
        footprint.reset(NOW_NANOS);
        footprint.add(60_000);
        footprint.progressAt(NOW_NANOS);
        assertThat(footprint.endUnfinished(secondsAgo(age))).isEqualTo(expected);
    }

    @Test
    void aLargeRequestThatHasJustBegunOutlastsSmallerHeadsThatLinger() {
        assertThat(rankOfNew(50_000, 20)).isGreaterThan(rankOfNew(16_000, 500));
        assertThat(rankOfNew(4000, 1000)).isGreaterThan(rankOfNew(60_000, 500));
    }

    private int rankOfNew(int bytes, int ageMillis) {
        footprint.reset(NOW_NANOS);
        footprint.add(bytes);
        HolderState state = footprint.endUnfinished(NOW_NANOS - TimeUnit.MILLISECONDS.toNanos(ageMillis));
        return MemoryCensus.rank(state, footprint.itemBytes(state));
    }
}
