package io.millrace.proxy.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.policy.ratelimit.SimulatedLimits;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The accuracy of a rate limit with {@code scope: cluster}, over the real gossip. */
final class RateLimitSimulationTest {
    private static final long KEY = 0x0123_4567_89ab_cdefL;
    private static final int STEPS_PER_SECOND = (int) (1000 / SimulatedSite.STEP_MILLIS);

    /** Which node gets a request. */
    enum Spread {
        EVEN,
        ONE_NODE,
        MOSTLY_ONE_NODE,
        MOVES_EVERY_2_S,
        MOVES_EVERY_300_MS,
        MOVES_EVERY_70_MS;

        int node(SimulatedSite site) {
            return switch (this) {
                case EVEN -> site.random.nextInt(site.size);
                case ONE_NODE -> 0;
                case MOSTLY_ONE_NODE -> site.random.nextInt(10) > 0 ? 0 : site.random.nextInt(site.size);
                case MOVES_EVERY_2_S -> (int) (site.nowMillis / 2000 % site.size);
                case MOVES_EVERY_300_MS -> (int) (site.nowMillis / 300 % site.size);
                case MOVES_EVERY_70_MS -> (int) (site.nowMillis / 70 % site.size);
            };
        }
    }

    @AutoClose
    private SimulatedSite site;

    private final List<SimulatedLimits> nodes = new ArrayList<>();
    private int[] offered;
    private int[] admitted;

    private void start(int size, String limit) {
        site = new SimulatedSite(size, size, """
                listeners:
                  - { name: api, bind: ":80", protocol: http, pool: api, rate-limit: { scope: cluster, %s } }
                pools:
                  - { name: api, health-check: off, endpoints: [ "10.3.0.1:80" ] }
                """.formatted(limit));
        for (int node = 0; node < size; node++) {
            nodes.add(site.node(node).startLimits());
            site.pass(site.random.nextInt(100));
        }
    }

    /** Sends requests at random times, and returns how many were admitted in each step. */
    private int[] offer(int seconds, double perSecond, Spread spread) {
        offered = new int[site.size];
        admitted = new int[site.size];
        int[] steps = new int[seconds * STEPS_PER_SECOND];
        double next = 0;
        for (int step = 0; step < steps.length; step++) {
            for (; next < step + 1; next += site.random.nextExponential() * STEPS_PER_SECOND / perSecond) {
                int node = spread.node(site);
                int one = nodes.get(node).admits(KEY) ? 1 : 0;
                offered[node]++;
                admitted[node] += one;
                steps[step] += one;
            }
            site.pass(SimulatedSite.STEP_MILLIS);
        }
        return steps;
    }

    private static IntSummaryStatistics everyTenSeconds(int[] steps) {
        int window = 10 * STEPS_PER_SECOND;
        return IntStream.rangeClosed(0, steps.length - window)
                .map(from -> Arrays.stream(steps, from, from + window).sum())
                .summaryStatistics();
    }

    private int burst(int node, int requests) {
        return (int) IntStream.range(0, requests)
                .filter(i -> nodes.get(node).admits(KEY))
                .count();
    }

    @ParameterizedTest
    @CsvSource({
        "3, 100, 100, 10",
        "3, 100, 1, 10",
        "3, 1000, 1000, 1.5",
        "3, 10, 10, 5",
        "2, 100, 20, 2",
        "8, 200, 200, 20"
    })
    @Tag("cluster")
    void admitsWithinTenPercentOfTheRateInEveryTenSeconds(int size, int rate, int burst, double excess) {
        start(size, "rate: " + rate + "/s, burst: " + burst);
        // Uses up the burst.
        offer(8, rate * excess, Spread.EVEN);

        for (Spread spread : Spread.values()) {
            IntSummaryStatistics windows = everyTenSeconds(offer(12, rate * excess, spread));

            assertThat(List.of(windows.getMin(), windows.getMax()))
                    .as(spread.name())
                    .allSatisfy(count -> assertThat(count).isBetween(9 * rate, 11 * rate));
        }
    }

    @Test
    void dividesTheRateByTheDemand() {
        start(3, "rate: 300/s");
        offer(3, 3_000, Spread.MOSTLY_ONE_NODE);

        offer(10, 3_000, Spread.MOSTLY_ONE_NODE);

        for (int node = 0; node < 3; node++) {
            assertThat(admitted[node] / (double) offered[node])
                    .as("admitted on node " + node)
                    .isBetween(0.07, 0.14);
        }
    }

    @Test
    void rejectsNothingBelowTheRate() {
        start(3, "rate: 200/s");

        for (Spread spread : Spread.values()) {
            offer(10, 180, spread);

            assertThat(admitted).as(spread.name()).isEqualTo(offered);
        }
    }

    @Test
    void aSuddenBurstPassesOnEveryNodeAndIsPaidFor() {
        start(3, "rate: 100/s");

        int atOnce = burst(0, 500) + burst(1, 500) + burst(2, 500);
        int later = Arrays.stream(offer(10, 1_000, Spread.EVEN)).sum();

        assertThat(atOnce).isEqualTo(300);
        assertThat(atOnce + later).as("the burst, and the rate for 10 s").isBetween(1_000, 1_150);
    }

    @Test
    void repeatedBurstsOnAllNodesGainNothing() {
        start(3, "rate: 100/s");
        int total = 0;

        for (int second = 0; second < 60; second++) {
            total += burst(0, 100) + burst(1, 100) + burst(2, 100);
            site.pass(1_000);
        }

        assertThat(total).isBetween(5_400, 6_600);
    }

    @Test
    void aSlowLimitHoldsForAClientThatTriesOneNodeAfterAnother() {
        start(3, "rate: 5/m");

        assertThat(burst(0, 3)).isEqualTo(3);
        site.pass(300);
        assertThat(burst(1, 3)).isEqualTo(2);
        site.pass(300);
        assertThat(burst(2, 3)).isZero();
        site.pass(12_000);
        assertThat(burst(2, 3)).isEqualTo(1);
    }

    @Test
    void keysThatOneReportHasNoRoomForFollowWithoutAnotherRequest() {
        start(2, "rate: 1/h");

        assertThat(IntStream.range(0, 10_000).allMatch(nodes.get(0)::admits)).isTrue();
        site.pass(1_500);

        assertThat(IntStream.range(0, 10_000).filter(nodes.get(1)::admits).count())
                .isZero();
    }

    @Test
    void eachSideOfAPartitionAdmitsTheRateUntilItHeals() {
        start(3, "rate: 100/s");
        offer(5, 1_000, Spread.EVEN);

        site.partition(2);
        offer(10, 1_000, Spread.EVEN);
        assertThat(admitted[0] + admitted[1]).isBetween(900, 1_100);
        assertThat(admitted[2]).isBetween(900, 1_100);

        site.heal();
        offer(3, 1_000, Spread.EVEN);
        assertThat(Arrays.stream(offer(10, 1_000, Spread.EVEN)).sum()).isBetween(900, 1_100);
    }

    @Test
    void aRestartedNodeSharesTheLimitAgain() {
        start(3, "rate: 100/s");
        offer(5, 1_000, Spread.EVEN);

        site.kill(1);
        site.start(1);
        site.await("the node is back", 15_000, site.node(1)::ready);
        nodes.set(1, site.node(1).startLimits());
        offer(5, 1_000, Spread.EVEN);

        assertThat(Arrays.stream(offer(10, 1_000, Spread.EVEN)).sum()).isBetween(900, 1_100);
        assertThat(admitted[1]).isGreaterThan(200);
    }

    @Test
    @Tag("cluster")
    void aMillionKeysStayBoundedAndDoNotHideAHeavyOne() {
        start(3, "rate: 100/s, max-keys: 5000");
        offer(5, 1_000, Spread.EVEN);
        int[] largestReport = {0};
        site.every(SimulatedSite.STEP_MILLIS, () -> {
            for (int request = 0; request < 1_000; request++) {
                nodes.get(request % 3).admits(site.random.nextLong());
            }
            SimulatedLimits.heard(site.node(0).reports())
                    .forEach(report -> largestReport[0] = Math.max(largestReport[0], report.remaining()));
        });

        assertThat(Arrays.stream(offer(10, 1_000, Spread.EVEN)).sum()).isBetween(900, 1_100);
        assertThat(largestReport[0]).isBetween(30_000, 37_000);
        assertThat(nodes).allSatisfy(node -> assertThat(node.keys()).isEqualTo(5_000));
    }

    @Test
    void aReportDoesNotShowTheKeyAndIsEmptyWhenIdle() {
        start(2, "rate: 100/s");

        burst(1, 1);
        site.pass(200);
        ByteBuffer report =
                SimulatedLimits.heard(site.node(0).reports()).iterator().next();
        assertThat(report.remaining()).isGreaterThan(24);
        assertThat(IntStream.rangeClosed(0, report.remaining() - Long.BYTES).mapToLong(report::getLong))
                .doesNotContain(KEY, Long.reverseBytes(KEY));

        site.pass(1_000);
        assertThat(SimulatedLimits.heard(site.node(0).reports()))
                .extracting(ByteBuffer::remaining)
                .containsExactly(1);
    }
}
