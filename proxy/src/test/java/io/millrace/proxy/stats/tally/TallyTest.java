package io.millrace.proxy.stats.tally;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TallyTest {
    private static final long NOW = SECONDS.toNanos(999_990);

    private final Tally tally = new Tally();

    private long permille(int permille, long nowNanos) {
        return new Percentiles().add(tally, Phase.ANSWER, nowNanos).nanosAt(permille);
    }

    private void answered(long nanos, long nowNanos) {
        tally.ended(200, 0, nanos, nanos, nowNanos);
    }

    @Test
    void percentilesAreThoseOfAllValuesToWithinOnePercent() {
        for (long seed = 1; seed <= 20; seed++) {
            Tally one = new Tally();
            long[] exact = latencies(new SplittableRandom(seed));
            Arrays.stream(exact).forEach(nanos -> one.ended(200, 0, nanos, nanos, NOW));
            Arrays.sort(exact);
            Percentiles percentiles = new Percentiles().add(one, Phase.ANSWER, NOW);
            for (int permille : new int[] {1, 500, 900, 990, 999, 1000}) {
                long expected = exact[(exact.length * permille + 999) / 1000 - 1];
                double error = Math.abs((double) percentiles.nanosAt(permille) / expected - 1);
                assertThat(error).as("permille %d, seed %d", permille, seed).isLessThan(0.01);
                assertThat(one.lastMinuteNanosAt(Phase.ANSWER, permille, NOW)).isEqualTo(percentiles.nanosAt(permille));
            }
        }
    }

    /** Most within a factor of ten, some far out, as those of a service are. */
    private static long[] latencies(SplittableRandom random) {
        return random.doubles(10_000)
                .mapToLong(chance -> (long) (MICROSECONDS.toNanos(100) / Math.pow(1.000_01 - chance, 0.9)))
                .toArray();
    }

    @Test
    void percentilesAreOfTheLastMinute() {
        answered(MILLISECONDS.toNanos(500), NOW);
        answered(MILLISECONDS.toNanos(5), NOW + SECONDS.toNanos(30));
        assertThat(permille(1000, NOW + SECONDS.toNanos(30))).isGreaterThan(MILLISECONDS.toNanos(400));
        assertThat(permille(1000, NOW + SECONDS.toNanos(60)))
                .isBetween(MILLISECONDS.toNanos(4), MILLISECONDS.toNanos(6));
        assertThat(permille(1000, NOW + SECONDS.toNanos(90))).isZero();
        assertThat(tally.histogramOrNull(Phase.ANSWER).total()).isEqualTo(2);
    }

    /** Two threads have each their idea of now, which one of them took before it waited for the other. */
    @Test
    void whoeverComesLateToANewHalfMinuteLosesNothing() {
        answered(MILLISECONDS.toNanos(5), NOW);
        answered(MILLISECONDS.toNanos(5), NOW + SECONDS.toNanos(30));
        answered(MILLISECONDS.toNanos(5), NOW + SECONDS.toNanos(30) - 1);
        assertThat(new Percentiles().add(tally, Phase.ANSWER, NOW).total()).isEqualTo(3);
    }

    @Test
    void severalTalliesHavePercentilesTogether() {
        Tally slow = new Tally();
        for (int i = 0; i < 99; i++) {
            answered(MILLISECONDS.toNanos(1), NOW);
        }
        slow.ended(200, 0, SECONDS.toNanos(1), SECONDS.toNanos(1), NOW);
        Percentiles both = new Percentiles().add(tally, Phase.TOTAL, NOW).add(slow, Phase.TOTAL, NOW);
        assertThat(both.total()).isEqualTo(100);
        assertThat(both.nanosAt(990)).isLessThan(MILLISECONDS.toNanos(2));
        assertThat(both.nanosAt(991)).isGreaterThan(MILLISECONDS.toNanos(900));
    }

    @Test
    void aLatencyCountsUpToTheBoundThatItReaches() {
        for (int range = 0; range < Bounds.count() - 1; range++) {
            long bound = Math.round(Bounds.seconds(range) * 1e9);
            long exactOrLower = bound <= SECONDS.toNanos(1) ? bound : bound - bound / 500;
            Tally one = new Tally();
            one.ended(200, 0, exactOrLower, bound + 1, NOW);
            assertThat(one.histogramOrNull(Phase.ANSWER).counts()[range]).isEqualTo(1);
            assertThat(one.histogramOrNull(Phase.TOTAL).counts()[range + 1]).isEqualTo(1);
        }
        assertThat(Bounds.seconds(2)).isEqualTo(0.001);
        assertThat(Bounds.seconds(Bounds.count() - 1)).isInfinite();
    }

    @Test
    void aHistogramKeepsWhatLeavesTheLastMinute() {
        long[] exact = latencies(new SplittableRandom(1));
        Arrays.stream(exact).forEach(nanos -> answered(nanos, NOW));
        long[] counts = tally.histogramOrNull(Phase.ANSWER).counts();
        for (int seconds : new int[] {30, 60, 300}) {
            answered(MILLISECONDS.toNanos(3), NOW + SECONDS.toNanos(seconds));
            counts[4]++;
            assertThat(tally.histogramOrNull(Phase.ANSWER).counts()).containsExactly(counts);
        }
    }

    /** By all that was ever allocated for them, which is more than what they hold. */
    @ParameterizedTest
    @CsvSource({"0, 2000000", "200, 55000000"})
    void aThousandEndpointsTakeBoundedMemoryAndLittleWhileQuiet(int moreLatencies, long mostBytes) {
        long[] latencies = LongStream.concat(
                        LongStream.of(1, SECONDS.toNanos(10_000)),
                        LongStream.range(0, moreLatencies).map(SECONDS::toNanos))
                .toArray();
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        for (int endpoint = 0; endpoint < 1000; endpoint++) {
            Tally one = new Tally();
            for (long nowNanos : new long[] {NOW, NOW + SECONDS.toNanos(30)}) {
                for (long nanos : latencies) {
                    one.ended(200, 0, nanos, nanos, nowNanos);
                    one.timed(Phase.CONNECT, nanos, nowNanos);
                }
            }
        }
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isBetween(mostBytes / 4, mostBytes);
    }

    @Test
    void answersCountByTheFirstDigitOfTheirStatus() {
        for (int status : new int[] {0, 101, 204, 299, 503, 999}) {
            tally.ended(status, 1, -1, 1, NOW);
        }
        long[] groups = new long[Tally.GROUPS];
        Arrays.setAll(groups, tally::answers);
        assertThat(groups).containsExactly(1, 1, 2, 0, 0, 2);
        assertThat(tally.ended()).isEqualTo(6);
        assertThat(tally.retries()).isEqualTo(6);
        assertThat(tally.histogramOrNull(Phase.ANSWER)).isNull();
    }
}
