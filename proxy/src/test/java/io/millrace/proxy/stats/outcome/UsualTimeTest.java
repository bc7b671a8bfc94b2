package io.millrace.proxy.stats.outcome;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class UsualTimeTest {
    private static final long MILLI = 1_000_000;

    private final UsualTime route = new UsualTime();
    private final UsualTime endpoint = new UsualTime();
    private long nowNanos = -5_000 * MILLI;

    /** Ten responses a second. */
    private void respond(int count, long millis) {
        for (int i = 0; i < count; i++) {
            nowNanos += 100 * MILLI;
            route.responded(endpoint, nowNanos - millis * MILLI, nowNanos);
        }
    }

    private boolean abandonedAfter(long millis) {
        nowNanos += 20 * MILLI;
        return route.left(endpoint, nowNanos - millis * MILLI, false, nowNanos);
    }

    @Test
    void aQuickCancelIsNotAbandonedButAnExpiredDeadlineIs() {
        respond(100, 10);
        assertThat(abandonedAfter(300)).isFalse();
        assertThat(abandonedAfter(2_000)).isTrue();
        assertThat(route.left(endpoint, nowNanos - 300 * MILLI, true, nowNanos)).isTrue();
    }

    @Test
    void aSlowRouteHasMoreTime() {
        respond(20, 30_000);
        assertThat(abandonedAfter(25_000)).isFalse();
    }

    @Test
    void anOverloadThatCreepsForHoursIsNotLearned() {
        for (int millis = 100; millis < 8_000; millis++) {
            respond(20, millis);
        }
        assertThat(route.nanos()).isLessThan(120 * MILLI);
        assertThat(abandonedAfter(2_000)).isTrue();
    }

    @Test
    void clientsWithLittleMorePatienceThanTheUsualTimeCountWhenAllLeave() {
        respond(20, 1_200);
        for (int i = 1; i < 10; i++) {
            assertThat(abandonedAfter(2_000)).isEqualTo(i >= 5);
        }

        respond(1, 1_100);
        assertThat(abandonedAfter(2_000)).isFalse();
    }

    @Test
    void aSlowStartIsForgotten() {
        respond(100, 5_000);
        respond(300, 100);
        assertThat(abandonedAfter(2_000)).isTrue();
    }

    @Test
    void aFewPatientClientsOfABackendThatWasAlwaysSlowHideNothing() {
        for (int i = 1; i < 1_000; i++) {
            assertThat(abandonedAfter(2_000)).isTrue();
            respond(i % 20 == 0 ? 1 : 0, 8_000);
        }
    }

    @Test
    void longPollsAmongFastRequestsAreExcusedOnlyWhileTheirEndpointResponds() {
        respond(100, 10);
        respond(1, 30_000);
        assertThat(abandonedAfter(20_000)).isFalse();
        assertThat(route.left(new UsualTime(), nowNanos - 2_000 * MILLI, false, nowNanos))
                .as("at a hung endpoint")
                .isTrue();
        assertThat(route.left(null, nowNanos - 2_000 * MILLI, false, nowNanos))
                .as("in the queue")
                .isTrue();
        nowNanos += 2_000 * MILLI;
        assertThat(abandonedAfter(2_000)).as("in an outage").isTrue();
        respond(6_000, 10);
        assertThat(abandonedAfter(20_000)).as("ten minutes after the last poll").isTrue();
    }

    @Test
    void aRouteThatHasNeverRespondedIsJudgedByItsEndpoint() {
        assertThat(abandonedAfter(2_000)).isTrue();
        new UsualTime().responded(endpoint, nowNanos - MILLI, nowNanos);
        assertThat(abandonedAfter(2_000)).isFalse();
    }

    @Test
    void aPathThatWasNeverQuickIsExcusedForAMinute() {
        respond(10, 10);
        route.respondedTo(1, 10 * MILLI);
        assertThat(excused(1)).isFalse();
        assertThat(excused(2)).isTrue();
        nowNanos += 2_000 * MILLI;
        assertThat(excused(2)).as("in an outage").isFalse();
        respond(570, 10);
        assertThat(excused(2)).isTrue();
        respond(20, 10);
        assertThat(excused(2)).isFalse();
    }

    private boolean excused(long kind) {
        return route.excusesAsFirstPoll(endpoint, kind, nowNanos - 2_000 * MILLI, nowNanos);
    }
}
