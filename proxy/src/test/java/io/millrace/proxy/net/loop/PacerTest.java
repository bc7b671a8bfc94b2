package io.millrace.proxy.net.loop;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PacerTest {
    private static final long BUSY_ROUND_NANOS = 3 * Pacer.PROMPT_NANOS;

    private long nowNanos;
    private int busyRounds;
    private boolean contended;
    private final Pacer pacer = new Pacer(
            () -> nowNanos,
            timeoutNanos -> nowNanos += Math.min(timeoutNanos, busyRounds-- > 0 ? BUSY_ROUND_NANOS : 1),
            () -> contended = true);

    private long waitAfter(long workNanos) {
        nowNanos += workNanos;
        long beforeNanos = nowNanos;
        pacer.run();
        return nowNanos - beforeNanos;
    }

    @Test
    void idleWorkersCostOneProbeForEachSlice() {
        assertThat(waitAfter(Pacer.SLICE_NANOS - 1)).isZero();
        assertThat(waitAfter(1)).isOne();
        assertThat(waitAfter(Pacer.SLICE_NANOS - 1)).isZero();
    }

    @Test
    void theTaskWaitsUntilTheWorkersHaveCaughtUp() {
        busyRounds = 2;

        assertThat(waitAfter(Pacer.SLICE_NANOS)).isEqualTo(2 * BUSY_ROUND_NANOS + 1);
    }

    @Test
    void reportsContentionOnlyAfterMuchWaitingForSlowWorkers() {
        for (long waited = BUSY_ROUND_NANOS; waited < Pacer.CONTENDED_NANOS; waited += BUSY_ROUND_NANOS) {
            busyRounds = 1;
            waitAfter(Pacer.SLICE_NANOS);
        }
        assertThat(contended).isFalse();

        busyRounds = 1;
        waitAfter(Pacer.SLICE_NANOS);
        assertThat(contended).isTrue();
    }

    @Test
    void workersThatNeverCatchUpDelayTheTaskOnlyByItsBudget() {
        busyRounds = Integer.MAX_VALUE;

        for (long waited = 0; waited < Pacer.BUDGET_NANOS; waited += Pacer.MAX_WAIT_NANOS) {
            assertThat(waitAfter(Pacer.SLICE_NANOS)).isEqualTo(Pacer.MAX_WAIT_NANOS);
        }
        assertThat(waitAfter(Pacer.SLICE_NANOS)).isZero();
    }
}
