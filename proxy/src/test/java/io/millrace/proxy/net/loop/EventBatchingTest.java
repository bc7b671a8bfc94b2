package io.millrace.proxy.net.loop;

import static io.millrace.proxy.net.loop.EventBatching.INTERVAL_NANOS;
import static io.millrace.proxy.net.loop.EventBatching.PERIOD_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EventBatchingTest {
    private static final long MICRO = 1_000;

    private final long[] lastEventNanos = new long[1000];
    private long nowNanos = 1_000_000_000;
    private final EventBatching batching = new EventBatching(nowNanos);

    /** Polls once every {@code gapNanos} for two periods. Each poll has one event, and the sockets take turns. */
    private void traffic(int sockets, long gapNanos) {
        for (int poll = 0; poll <= 2 * PERIOD_NANOS / gapNanos; poll++) {
            nowNanos += gapNanos;
            batching.beginPoll(nowNanos);
            lastEventNanos[poll % sockets] = batching.countEvent(lastEventNanos[poll % sockets]);
        }
    }

    private long pauseAfter(long workNanos) {
        return batching.pauseNanos(nowNanos + workNanos);
    }

    @Test
    void pausesForTheRestOfTheIntervalWhenManySocketsAreBusy() {
        assertThat(pauseAfter(10 * MICRO)).isZero();
        traffic(128, 20 * MICRO);
        assertThat(pauseAfter(10 * MICRO)).isEqualTo(INTERVAL_NANOS - 10 * MICRO);
    }

    @Test
    void aTaskFromAnotherThreadEndsThePause() {
        CompletableFuture<Void> paused = CompletableFuture.runAsync(() -> batching.pause(TimeUnit.MINUTES.toNanos(1)));
        batching.endPause();
        assertThat(paused).succeedsWithin(Duration.ofSeconds(10));
    }

    @Test
    void doesNotPauseAfterALongRound() {
        traffic(128, 20 * MICRO);
        assertThat(pauseAfter(INTERVAL_NANOS / 2)).isZero();
        assertThat(pauseAfter(10 * INTERVAL_NANOS)).isZero();
    }

    @Test
    void doesNotPauseUnderLightLoad() {
        traffic(1000, 60 * MICRO);
        assertThat(pauseAfter(10 * MICRO)).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 8, 24})
    void stopsPausingWhenAFewSocketsExchangeMessagesRapidly(int sockets) {
        traffic(128, 20 * MICRO);
        traffic(sockets, 20 * MICRO);
        assertThat(pauseAfter(10 * MICRO)).isZero();
    }

    @Test
    void doesNotPauseForTheFirstRequestAfterAnIdleTime() {
        traffic(128, 20 * MICRO);
        nowNanos += 5 * PERIOD_NANOS;
        batching.beginPoll(nowNanos);
        assertThat(pauseAfter(10 * MICRO)).isZero();
    }

    @Test
    void stopsPausingWhenNoEventsAreCounted() {
        traffic(128, 20 * MICRO);
        for (int period = 0; period < 2; period++) {
            nowNanos += PERIOD_NANOS;
            batching.beginPoll(nowNanos);
        }
        assertThat(pauseAfter(10 * MICRO)).isZero();
    }
}
