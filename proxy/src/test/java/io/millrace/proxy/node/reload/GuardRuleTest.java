package io.millrace.proxy.node.reload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import io.millrace.proxy.traffic.http.Failure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class GuardRuleTest {
    private static final int SEEDS = 300;
    private static final int LOOKS = 120;
    private static final Cause DENIED = new Cause(Outcome.REFUSED, "auth_denied");
    private static final Cause LIMITED = new Cause(Outcome.REFUSED, "rate_limited");

    private static FailureCount traffic(SplittableRandom random, int requests, double failing) {
        long failed = IntStream.range(0, requests)
                .filter(request -> random.nextDouble() < failing)
                .count();
        return new FailureCount(requests, failed);
    }

    private static String reasonToRevert(
            Map<String, FailureCount> before, Map<String, FailureCount> after, double errorRate) {
        Map<String, GuardBaseline> baselines = new HashMap<>();
        Map<String, OutcomeSnapshot> outcomes = new HashMap<>();
        before.forEach(
                (name, count) -> baselines.put(name, new GuardBaseline(List.of(FakeReloadHost.outcomes(count)))));
        after.forEach((name, count) -> outcomes.put(name, FakeReloadHost.outcomes(count)));
        return GuardRule.reasonToRevert(baselines, outcomes, errorRate);
    }

    /** A minute in which {@code each} happens once in every period. */
    private static String afterMinuteOf(Map<Cause, Long> each, int periodSeconds, Map<Cause, Long> after) {
        List<OutcomeSnapshot> spans = new ArrayList<>();
        OutcomeSnapshot sum = OutcomeSnapshot.NONE;
        for (int second = 1; second <= 60; second++) {
            sum = sum.plus(new OutcomeSnapshot(second % periodSeconds == 0 ? each : Map.of(Cause.SERVED, 100L)));
            spans.add(sum);
        }
        return GuardRule.reasonToRevert(
                Map.of("web", new GuardBaseline(spans)), Map.of("web", new OutcomeSnapshot(after)), 0.05);
    }

    private static String judge(FailureCount before, FailureCount after) {
        return reasonToRevert(Map.of("web", before), Map.of("web", after), 0.05);
    }

    /** A minute before and a window after the reload, with steady traffic. */
    private static boolean reverts(SplittableRandom random, int perLook, double failingBefore, double failingAfter) {
        FailureCount before = traffic(random, 2 * LOOKS * perLook, failingBefore);
        FailureCount after = FailureCount.NONE;
        for (int look = 0; look < LOOKS; look++) {
            after = after.plus(traffic(random, perLook, failingAfter));
            if (judge(before, after) != null) {
                return true;
            }
        }
        return false;
    }

    @Test
    void aJumpOfRefusalsIsRevertedAndNamedButTheirBackgroundIsNot() {
        Map<Cause, Long> second = Map.of(Cause.SERVED, 40L, LIMITED, 60L);

        assertThat(afterMinuteOf(second, 1, Map.of(Cause.SERVED, 400L, LIMITED, 610L)))
                .isNull();
        assertThat(afterMinuteOf(second, 1, Map.of(DENIED, 400L, LIMITED, 600L)))
                .contains("failed or were refused (100 %), against 60 %", "rise is in auth_denied");
        assertThat(afterMinuteOf(Map.of(DENIED, 50L), 10, Map.of(Cause.SERVED, 25L, DENIED, 50L)))
                .as("a scanner's next burst")
                .isNull();
        assertThat(afterMinuteOf(Map.of(), 1, Map.of(DENIED, 50L)))
                .as("no traffic before")
                .isNull();
    }

    @Test
    void aChangeThatMakesFailuresMilderStaysAndItsOppositeDoesNot() {
        Map<Cause, Long> outage = Map.of(Cause.SLOW_RESPONSE, 100L);
        for (Cause milder : List.of(Cause.STALE, LIMITED)) {
            assertThat(afterMinuteOf(outage, 1, Map.of(milder, 100L))).isNull();
            assertThat(afterMinuteOf(Map.of(milder, 100L), 1, outage)).contains("rise is in slow_response");
        }
        assertThat(afterMinuteOf(outage, 1, Map.of(Failure.OVERLOADED.cause(), 100L)))
                .isNull();
    }

    @Test
    void anUnchangedRateOfFailuresIsBlamedOnAtMostOneReloadInAHundred() {
        List<Integer> blamed = IntStream.range(0, SEEDS)
                .filter(seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    double failing = Math.pow(random.nextDouble(), 2);
                    return reverts(random, 1 + random.nextInt(20), failing, failing);
                })
                .boxed()
                .toList();
        assertThat(blamed).as("seeds").hasSizeLessThanOrEqualTo(SEEDS / 100);
    }

    @Test
    void aClearRiseIsAlwaysReverted() {
        for (int seed = 0; seed < SEEDS; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            double failing = random.nextDouble(0.6);
            assertThat(reverts(random, 3 + random.nextInt(20), failing, failing + 0.3))
                    .as("seed %d", seed)
                    .isTrue();
        }
    }

    @Test
    void aHandfulOrARiseBelowTheErrorRateIsKept() {
        FailureCount healthy = new FailureCount(100_000, 0);

        assertThat(judge(healthy, new FailureCount(9, 9))).isNull();
        assertThat(judge(healthy, new FailureCount(10, 10)))
                .isEqualTo("listener web: 10 of 10 requests and connections failed (100 %), against 0 % before"
                        + "; the largest rise is in backend_5xx; if that is intended, reload with --guard off");
        assertThat(judge(healthy, new FailureCount(100_000, 4_900))).isNull();
        assertThat(judge(healthy, new FailureCount(100_000, 5_100))).isNotNull();
        assertThat(judge(FailureCount.NONE, new FailureCount(20, 10))).contains("with no traffic before;");
    }

    @Test
    void anOutageThatBeganJustBeforeTheReloadIsItsBaseline() {
        FailureCount minute = new FailureCount(6_000, 100);
        FailureCount second = new FailureCount(100, 100);

        assertThat(GuardRule.baseline(List.of(minute, second))).isEqualTo(second);
        assertThat(GuardRule.baseline(List.of(minute, new FailureCount(1, 1)))).isEqualTo(minute);
    }

    @Test
    void aLargeListenerDoesNotHideASmallOneAndSmallOnesAddUp() {
        FailureCount large = new FailureCount(100_000, 0);
        FailureCount quiet = new FailureCount(50, 0);
        FailureCount six = new FailureCount(6, 6);

        assertThat(reasonToRevert(
                        Map.of("web", large, "db", quiet), Map.of("web", large, "db", new FailureCount(20, 20)), 0.05))
                .startsWith("listener db");
        assertThat(reasonToRevert(Map.of("a", quiet, "b", quiet), Map.of("a", six, "b", six), 0.05))
                .startsWith("all listeners: 12 of 12");
    }

    @Test
    void aFailingListenerThatIsRenamedOrGetsMoreTrafficIsNoRise() {
        FailureCount healthy = new FailureCount(1_000, 0);
        Map<String, FailureCount> before = Map.of("web", healthy, "db", new FailureCount(20, 20));
        FailureCount more = new FailureCount(5_000, 5_000);

        assertThat(reasonToRevert(before, Map.of("web", healthy, "db", more), 0.05))
                .isNull();
        assertThat(reasonToRevert(before, Map.of("web", healthy, "sql", more), 0.05))
                .isNull();
    }
}
