package io.millrace.healthcheck.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.schedule.RoundTrips;
import java.time.Duration;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The default interval and hold-down, with {@code max-loss: 3%} and {@code max-delay: 50ms}. */
class LinkQualityTest {

    private static final int CHECKS_PER_SECOND = 5;
    private static final int HOUR = 3600 * CHECKS_PER_SECOND;
    private static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);
    private static final QualityLimits LIMITS = new QualityLimits(3, Duration.ofMillis(50));
    private static final Duration HOLD_DOWN = Duration.ofSeconds(10);

    private static final class Line {
        private final LinkQuality quality = new LinkQuality();
        private final SplittableRandom random;
        private long nanos = Long.MAX_VALUE - TimeUnit.SECONDS.toNanos(30);
        private int degradations;
        private int checksDegraded;

        Line(long seed) {
            random = new SplittableRandom(seed);
            quality.configure("router", LIMITS, HOLD_DOWN);
        }

        Line run(int checks, ToLongFunction<SplittableRandom> roundTrip) {
            for (int i = 0; i < checks; i++) {
                boolean before = quality.degraded();
                nanos += 1000 / CHECKS_PER_SECOND * MILLI;
                quality.add(roundTrip.applyAsLong(random), nanos);
                degradations += quality.degraded() && !before ? 1 : 0;
                checksDegraded += quality.degraded() ? 1 : 0;
            }
            return this;
        }

        /** At most an hour. */
        int secondsUntil(boolean degraded, ToLongFunction<SplittableRandom> roundTrip) {
            int checks = 0;
            for (; quality.degraded() != degraded && checks < HOUR; checks++) {
                run(1, roundTrip);
            }
            return checks / CHECKS_PER_SECOND;
        }
    }

    private static ToLongFunction<SplittableRandom> losing(double percent) {
        return random -> 100 * random.nextDouble() < percent ? RoundTrips.LOST : MILLI;
    }

    private static ToLongFunction<SplittableRandom> taking(int fromMillis, int toMillis) {
        return random -> random.nextLong(fromMillis * MILLI, toMillis * MILLI + 1);
    }

    @Test
    void aLineThatLosesFivePercentIsDegradedInAboutAMinuteAndStaysSo() {
        int[] seconds = new int[101];
        for (int seed = 0; seed < seconds.length; seed++) {
            Line line = new Line(seed).run(100, losing(0));
            seconds[seed] = line.secondsUntil(true, losing(5));
            assertThat(line.run(HOUR / 10, losing(5)).checksDegraded)
                    .as("seed %d", seed)
                    .isGreaterThan(HOUR / 10);
        }
        Arrays.sort(seconds);
        assertThat(seconds[50]).isLessThan(80);
        assertThat(seconds[90]).isLessThan(150);
    }

    @Test
    void aLineClearlyWithinItsLimitStaysInService() {
        assertThat(new Line(1).run(24 * HOUR, losing(1.25)).degradations).isLessThanOrEqualTo(1);
        assertThat(new Line(1).run(24 * HOUR, losing(2)).checksDegraded).isLessThan(2 * HOUR);
    }

    @Test
    void rareLossesAndSpikesOfDelayChangeNothing() {
        assertThat(new Line(1).run(2 * HOUR, losing(0.3)).degradations).isZero();
        assertThat(new Line(1).run(HOUR, taking(1, 70)).degradations).isZero();
        assertThat(new Line(1).run(3, losing(100)).run(200, losing(0)).degradations)
                .isZero();
    }

    @Test
    void theFirstChecksAreNotTakenForAHundred() {
        Line line = new Line(1).run(1, losing(100)).run(4, losing(0));
        assertThat(line.quality.status()).isEqualTo(new QualityStatus(0.2, 0.001, false));
        assertThat(new Line(1).run(50, taking(200, 200)).degradations).isZero();
    }

    @Test
    void aLineAtALimitDoesNotFlap() {
        for (int seed = 0; seed < 3; seed++) {
            assertThat(new Line(seed).run(HOUR, losing(3)).degradations).isBetween(1, 5);
            assertThat(new Line(seed).run(HOUR, taking(40, 60)).degradations).isLessThanOrEqualTo(1);
            assertThat(new Line(seed).run(HOUR, taking(41, 61)).degradations).isOne();
        }
    }

    @Test
    void aSlowLineReturnsEvenIfItIsUsuallyJustWithinTheLimit() {
        Line line = new Line(1).run(100, taking(48, 49));
        assertThat(line.secondsUntil(true, taking(80, 80))).isEqualTo(22);
        assertThat(line.quality.cause())
                .isEqualTo("100 of 100 checks took longer than the max-delay of 50ms; good checks needed: 165");
        assertThat(line.run(165, taking(48, 49)).quality.cause()).isEqualTo("recovered, in hold-down");
        assertThat(line.secondsUntil(false, taking(48, 49))).isEqualTo(10);
    }

    @Test
    void aRepairedLineReturnsEquallySoonEachTime() {
        Line line = new Line(1);
        for (int lost : new int[] {9, 100, 10_000}) {
            assertThat(line.run(lost, losing(100)).secondsUntil(false, losing(0)))
                    .isEqualTo(80 + 10);
        }
    }

    @Test
    void anOutageRestartsTheHoldDown() {
        Line line = new Line(1).run(100, losing(100)).run(440, losing(0));
        line.quality.interrupt();
        assertThat(line.secondsUntil(false, losing(0))).isEqualTo(10);
    }

    @Test
    void theChecksOfAnotherAddressAreForgotten() {
        Line line = new Line(1).run(50, taking(80, 80));
        line.quality.configure("router", LIMITS, HOLD_DOWN);
        assertThat(line.quality.status().delaySeconds()).isEqualTo(0.08);
        line.quality.configure("nearer router", LIMITS, HOLD_DOWN);
        assertThat(line.quality.status()).isEqualTo(QualityStatus.UNKNOWN);
    }

    /** Prints the table in docs/recovery/LINK-QUALITY.md. */
    @Test
    @Tag("soak")
    void noRateOfLossMovesTrafficOften() {
        int days = 10;
        for (double percent : new double[] {1, 1.25, 1.5, 2, 2.25, 2.5, 2.75, 3, 5, 15}) {
            int degradations = 0;
            long checksDegraded = 0;
            for (int day = 0; day < days; day++) {
                Line line = new Line(day).run(24 * HOUR, losing(percent));
                degradations += line.degradations;
                checksDegraded += line.checksDegraded;
            }
            int[] seconds = new int[101];
            for (int seed = 0; seed < seconds.length; seed++) {
                seconds[seed] = new Line(seed).run(100, losing(0)).secondsUntil(true, losing(percent));
            }
            Arrays.sort(seconds);
            System.out.printf(
                    "loss %.2f %%: degraded after %d s (nine in ten: %d s), %.1f times a day, %.1f %% of the time%n",
                    percent,
                    seconds[50],
                    seconds[90],
                    (double) degradations / days,
                    100.0 * (double) checksDegraded / days / 24 / HOUR);
            assertThat(degradations).as("%s %%", percent).isLessThanOrEqualTo(20 * days);
        }
    }
}
