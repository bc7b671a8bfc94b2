package io.millrace.proxy.node.reload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class GuardRuleTest {
    private static final int SEEDS = 300;
    private static final int LOOKS = 120;

    private static FailureCount traffic(SplittableRandom random, int requests, double failing) {
        long failed = IntStream.range(0, requests)
                .filter(request -> random.nextDouble() < failing)
                .count();
        return new FailureCount(requests, failed);
    }

    private static String judge(FailureCount before, FailureCount after) {
        return GuardRule.reasonToRevert(Map.of("web", before), Map.of("web", after), 0.05);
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
                .isEqualTo("listener web: 10 of 10 requests and connections failed (100 %), against 0 % before");
        assertThat(judge(healthy, new FailureCount(100_000, 4_900))).isNull();
        assertThat(judge(healthy, new FailureCount(100_000, 5_100))).isNotNull();
        assertThat(judge(FailureCount.NONE, new FailureCount(20, 10))).endsWith("with no traffic before");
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

        assertThat(GuardRule.reasonToRevert(
                        Map.of("web", large, "db", quiet), Map.of("web", large, "db", new FailureCount(20, 20)), 0.05))
                .startsWith("listener db");
        assertThat(GuardRule.reasonToRevert(Map.of("a", quiet, "b", quiet), Map.of("a", six, "b", six), 0.05))
                .startsWith("all listeners: 12 of 12");
    }

    @Test
    void aFailingListenerThatIsRenamedOrGetsMoreTrafficIsNoRise() {
        FailureCount healthy = new FailureCount(1_000, 0);
        Map<String, FailureCount> before = Map.of("web", healthy, "db", new FailureCount(20, 20));
        FailureCount more = new FailureCount(5_000, 5_000);

        assertThat(GuardRule.reasonToRevert(before, Map.of("web", healthy, "db", more), 0.05))
                .isNull();
        assertThat(GuardRule.reasonToRevert(before, Map.of("web", healthy, "sql", more), 0.05))
                .isNull();
    }
}
