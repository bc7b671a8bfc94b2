package io.millrace.sessionsync.clock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HybridClockTest {

    private static final long NOON = 1_800_000_000_000L;

    private final HybridClock clock = new HybridClock();

    @Test
    void goesWithTheWallClock() {
        assertThat(clock.now(NOON)).isEqualTo(HybridClock.version(NOON));
        assertThat(HybridClock.millis(clock.now(NOON + 7))).isEqualTo(NOON + 7);
        assertThat(HybridClock.counter(clock.now(NOON + 7))).isZero();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void neverStepsBackThoughTheWallClockDoes(long seed) {
        Random random = new Random(seed);
        long last = 0;
        for (int i = 0; i < 10_000; i++) {
            long version = clock.now(NOON + random.nextInt(1_200_000) - 600_000);
            assertThat(version).as("seed %d, step %d", seed, i).isGreaterThanOrEqualTo(last);
            last = version;
        }
    }

    @Test
    void goesPastWhatItHasSeenEvenFarAhead() {
        long ahead = HybridClock.version(NOON + 600_000);
        assertThat(clock.after(ahead, NOON)).isGreaterThan(ahead);
        assertThat(clock.now(NOON)).as("is not carried along").isEqualTo(HybridClock.version(NOON));
    }

    @Test
    void carriesAnExhaustedCounterIntoTheNextMillisecond() {
        long exhausted = HybridClock.version(NOON) + 0xffff;
        assertThat(clock.after(exhausted, NOON)).isEqualTo(HybridClock.version(NOON + 1));
    }

    @Test
    void followsAnotherClockThatIsALittleAhead() {
        clock.onSeen(HybridClock.version(NOON + HybridClock.MAXIMUM_LEAD_MILLIS), NOON);
        assertThat(HybridClock.millis(clock.now(NOON))).isEqualTo(NOON + HybridClock.MAXIMUM_LEAD_MILLIS);
    }

    @Test
    void doesNotFollowOneThatIsFarAhead() {
        clock.onSeen(HybridClock.version(NOON + HybridClock.MAXIMUM_LEAD_MILLIS + 1), NOON);
        assertThat(HybridClock.millis(clock.now(NOON))).isEqualTo(NOON);
    }

    @Test
    void believesNoVersionOutOfReach() {
        assertThat(HybridClock.credible(HybridClock.version(NOON + 1_200_000), NOON))
                .isTrue();
        assertThat(HybridClock.credible(HybridClock.version(NOON + 3_600_001), NOON))
                .isFalse();
        assertThat(HybridClock.credible(Long.MAX_VALUE, NOON)).isFalse();
        assertThat(HybridClock.credible(-1, NOON)).isFalse();
    }

    @Test
    void staysInRangeWhateverTheWallClockSays() {
        assertThat(HybridClock.version(-5)).isZero();
        assertThat(HybridClock.version(Long.MAX_VALUE)).isPositive();
    }
}
