package io.millrace.proxy.traffic.h2;

import static io.millrace.proxy.traffic.h2.SentResets.MANY;
import static io.millrace.proxy.traffic.h2.SentResets.WINDOW_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SentResetsTest {
    private static final long START_NANOS = Long.MAX_VALUE - 5;

    private final SentResets resets = new SentResets();

    private void count(int times, long nowNanos) {
        for (int i = 0; i < times; i++) {
            resets.count(nowNanos);
        }
    }

    @Test
    void fiftyWithinAWindowAreManyUntilAWindowHasPassedWithoutAny() {
        count(MANY - 1, START_NANOS);
        assertThat(resets.many(START_NANOS)).isFalse();
        long lastNanos = START_NANOS + WINDOW_NANOS - 1;
        count(1, lastNanos);
        assertThat(resets.many(lastNanos)).isTrue();
        lastNanos += WINDOW_NANOS - 1;
        count(1, lastNanos);
        assertThat(resets.many(lastNanos + WINDOW_NANOS - 1)).isTrue();
        assertThat(resets.many(lastNanos + WINDOW_NANOS)).isFalse();
    }

    @Test
    void countingBeginsAnewAfterTheWindow() {
        count(MANY - 1, START_NANOS);
        count(MANY - 1, START_NANOS + WINDOW_NANOS);
        assertThat(resets.many(START_NANOS + WINDOW_NANOS)).isFalse();
        count(1, START_NANOS + WINDOW_NANOS);
        assertThat(resets.many(START_NANOS + WINDOW_NANOS)).isTrue();
    }

    /** Whenever a server's own window begins, and whatever happens on a connection that gets no streams while resets are many. */
    @ParameterizedTest
    @ValueSource(ints = {1, 100, 101, 1000, 10_000})
    void noThirtySecondsSeeMoreThanTheStrictestServersAllow(int streams) {
        for (long seed = 0; seed < 100; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            SentResets sent = new SentResets();
            ArrayDeque<Long> lately = new ArrayDeque<>();
            int open = 0;
            long nowNanos = random.nextLong();
            for (int step = 0; step < 300; step++) {
                nowNanos += random.nextLong(WINDOW_NANOS / (1 + random.nextInt(100)));
                for (int i = random.nextInt(streams + 20); i > 0 && open < streams && !sent.many(nowNanos); i--) {
                    open++;
                }
                for (int i = random.nextInt(open + 1); i > 0 && !sent.full(nowNanos); i--) {
                    open--;
                    sent.count(nowNanos);
                    lately.addLast(nowNanos);
                }
                while (!lately.isEmpty() && nowNanos - lately.peekFirst() >= WINDOW_NANOS) {
                    lately.removeFirst();
                }
                assertThat(lately.size()).as("seed %d", seed).isLessThanOrEqualTo(200);
            }
        }
    }

    @Test
    void aHundredStreamsAreNeverHeldBack() {
        count(MANY - 1, START_NANOS);
        count(100, START_NANOS);
        assertThat(resets.full(START_NANOS)).isFalse();
        count(1, START_NANOS);
        assertThat(resets.full(START_NANOS)).isTrue();
        assertThat(resets.full(START_NANOS + WINDOW_NANOS)).isFalse();
    }
}
