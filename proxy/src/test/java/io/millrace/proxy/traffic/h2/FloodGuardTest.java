package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FloodGuardTest {
    private static final int STREAMS = 100;

    @ParameterizedTest
    @EnumSource(Flood.class)
    void asManyAsAllowedPassAndOneMoreDoesNot(Flood kind) {
        FloodGuard guard = new FloodGuard(STREAMS, 0);
        for (long i = 0; i < kind.allowed(STREAMS, 0, 0); i++) {
            assertThat(guard.tryCount(kind, 0)).isTrue();
        }
        assertThat(guard.tryCount(kind, FloodGuard.WINDOW_NANOS - 1)).isFalse();
        assertThatThrownBy(() -> guard.count(kind, 0))
                .isInstanceOfSatisfying(
                        Http2Error.class, e -> assertThat(e.floodOrNull()).isEqualTo(kind));
    }

    @Test
    void twoHundredResetsInThirtySecondsAreAllowedHoweverMuchDataMoves() {
        assertThat(Flood.RESETS.allowed(STREAMS, 1_000_000, 0)).isEqualTo(200);
        assertThat(FloodGuard.WINDOW_NANOS).isEqualTo(30_000_000_000L);
    }

    @Test
    void whoMayHaveMoreStreamsAtTheSameTimeMayLeaveThemAllTwice() {
        assertThat(Flood.RESETS.allowed(0, 0, 0)).isEqualTo(200);
        assertThat(Flood.RESETS.allowed(101, 0, 0)).isEqualTo(202);
        assertThat(Flood.RESETS.allowed(10_000, 0, 5)).isEqualTo(20_005);
        assertThat(Flood.PINGS.allowed(10_000, 0, 0)).isEqualTo(Flood.PINGS.allowed(1, 0, 0));
    }

    @Test
    void whoIsServedMayTakeBackAsManyRequestsMore() {
        FloodGuard guard = new FloodGuard(STREAMS, 0);
        for (int i = 0; i < 100_000; i++) {
            guard.served();
            assertThat(guard.tryCount(Flood.RESETS, 0)).isTrue();
        }
        for (int i = 0; i < 200; i++) {
            assertThat(guard.tryCount(Flood.RESETS, 0)).isTrue();
        }
        assertThat(guard.tryCount(Flood.RESETS, 0)).isFalse();
    }

    @Test
    void whatWasServedBeforeTheWindowEarnsNothingInTheNext() {
        FloodGuard guard = new FloodGuard(STREAMS, 0);
        for (int i = 0; i < 1000; i++) {
            guard.served();
        }
        int passed = 0;
        while (guard.tryCount(Flood.RESETS, FloodGuard.WINDOW_NANOS)) {
            passed++;
        }
        assertThat(passed).isEqualTo(200);
    }

    @Test
    void countingBeginsAnewAfterTheWindow() {
        FloodGuard guard = new FloodGuard(STREAMS, 5);
        for (int i = 0; i < 300; i++) {
            guard.tryCount(Flood.RESETS, 5);
        }
        assertThat(guard.tryCount(Flood.RESETS, 4 + FloodGuard.WINDOW_NANOS)).isFalse();
        assertThat(guard.tryCount(Flood.RESETS, 5 + FloodGuard.WINDOW_NANOS)).isTrue();
    }

    @Test
    void whoMovesDataMayMoveWindowsAndMeasureTheLine() {
        FloodGuard guard = new FloodGuard(STREAMS, 0);
        for (int i = 0; i < 100_000; i++) {
            guard.useful();
            assertThat(guard.tryCount(Flood.PINGS, 0)).isTrue();
            assertThat(guard.tryCount(Flood.WINDOW_UPDATES, 0)).isTrue();
        }
    }

    @Test
    void kindsDoNotCountForEachOther() {
        FloodGuard guard = new FloodGuard(STREAMS, 0);
        while (guard.tryCount(Flood.PINGS, 0)) {
            // Until it is one too many.
        }
        assertThat(guard.tryCount(Flood.SETTINGS, 0)).isTrue();
    }
}
