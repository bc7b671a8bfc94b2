package io.millrace.proxy.feature.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class BlockingWatchTest {
    private static final long SECOND = 1_000_000_000L;
    private final BlockingWatch watch = new BlockingWatch();

    @Test
    void aPauseOfAllWorkersOrARareSlowCallIsNoBlocking() {
        watch.onCall(0, SECOND);
        watch.onCall(1, SECOND + 1);
        assertThat(watch.blocks(2 * SECOND)).isFalse();
        watch.onCall(70 * SECOND, 71 * SECOND);
        assertThat(watch.blocks(72 * SECOND)).isFalse();
    }

    @Test
    void aFilterBlocksUntilItHasBeenFastForAMinute() {
        watch.onCall(0, SECOND);
        watch.onCall(2 * SECOND, 3 * SECOND);
        watch.onCall(2 * SECOND, 10 * SECOND);
        watch.onCall(50 * SECOND, 50 * SECOND + 1_000);

        assertThat(watch.blocks(69 * SECOND)).isTrue();
        assertThat(watch.blocks(70 * SECOND)).isFalse();
    }

    @Test
    void workersThatBlockInTurnAreNoticed() {
        watch.onCall(0, 2 * SECOND);
        watch.onCall(SECOND, 3 * SECOND);
        watch.onCall(2 * SECOND, 4 * SECOND);

        assertThat(watch.blocks(4 * SECOND)).isTrue();
    }
}
