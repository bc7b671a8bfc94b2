package io.millrace.proxy.net.loop;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class IdleWorkersTest {
    private long nowNanos;
    private long cpuNanos;
    private final IdleWorkers load = new IdleWorkers(() -> nowNanos, () -> cpuNanos);

    private boolean isIdleAfter(long nanos, int busyPercent) {
        nowNanos += nanos;
        cpuNanos += nanos * busyPercent / 100;
        return load.isIdle();
    }

    @Test
    void followsTheLoadSinceTheLastLook() {
        long window = IdleWorkers.MIN_WINDOW_NANOS;
        assertThat(isIdleAfter(1000 * window, IdleWorkers.MAX_IDLE_PERCENT - 1)).isTrue();
        assertThat(isIdleAfter(window, IdleWorkers.MAX_IDLE_PERCENT)).isFalse();
        assertThat(isIdleAfter(window / 2, 0)).as("a short gap in traffic").isFalse();
        assertThat(isIdleAfter(window / 2, 0)).isTrue();
    }
}
