package io.millrace.proxy.net.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.stats.tally.Ledger;
import io.millrace.proxy.stats.tally.Phase;
import io.netty.channel.DefaultEventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class IdleWorkerTest {

    private long nowMillis;
    private long tickAtMillis;
    private long periodMillis;
    private long firedAtMillis;

    private final DefaultEventLoop loop = new DefaultEventLoop((Executor) task -> {}) {
        @Override
        public boolean inEventLoop(Thread thread) {
            return true;
        }

        @Override
        public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long delay, long period, TimeUnit unit) {
            tickAtMillis = nowMillis + unit.toMillis(delay);
            periodMillis = unit.toMillis(period);
            return super.scheduleAtFixedRate(task, delay, period, unit);
        }
    };
    private final Ledger ledger = new Ledger(1, () -> {});
    private final Worker worker = new Worker(
            0, loop, Transport.NIO, 1, 0, ledger.reports(0), new MemoryBudget(), () -> nowMillis * 1_000_000);

    private void runUntil(long millis) {
        while (tickAtMillis <= millis) {
            nowMillis = tickAtMillis;
            tickAtMillis += periodMillis;
            worker.tick();
        }
        nowMillis = millis;
    }

    @Test
    void skippedTicksShowNeitherInTheClockNorAsLag() {
        runUntil(5_730);
        assertThat(periodMillis).isEqualTo(1_000);
        assertThat(worker.coarseNanos()).isEqualTo(5_700_000_000L);
        runUntil(5_750);
        assertThat(worker.coarseNanos()).isEqualTo(5_750_000_000L);

        ledger.addUp(0);
        assertThat(worker.lag().histogramOrNull(Phase.TOTAL).sumNanos()).isZero();
    }

    @Test
    void aDeadlineResumesTheTicksUntilItFires() {
        runUntil(5_730);
        Deadline deadline = new Deadline() {
            @Override
            protected void onDeadline() {
                firedAtMillis = nowMillis;
            }
        };
        worker.setDeadline(deadline, TimeUnit.SECONDS.toNanos(3));
        runUntil(10_000);

        assertThat(firedAtMillis).isEqualTo(8_750);
        assertThat(periodMillis).isEqualTo(1_000);
    }
}
