package io.millrace.proxy.cli.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.upgrade.WorkerLoad.Times;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

final class ReconnectClockTest {

    private static List<Times> twoWorkers(long runNanos) {
        return Collections.nCopies(2, new Times(runNanos, 0));
    }

    @Test
    void runsFasterOnlyWhileBothProcessesTogetherHaveTimeToSpare() {
        AtomicReference<List<Times>> own = new AtomicReference<>(twoWorkers(9000));
        AtomicReference<List<Times>> successor = new AtomicReference<>(twoWorkers(0));
        ReconnectClock clock = new ReconnectClock(own::get, successor::get);

        own.set(twoWorkers(9040));
        successor.set(twoWorkers(10));
        assertThat(clock.advance(100)).isEqualTo(500);

        own.set(twoWorkers(9070));
        successor.set(twoWorkers(50));
        assertThat(clock.advance(200)).isEqualTo(600);

        assertThat(clock.advance(300)).isEqualTo(1100);
    }

    @Test
    void keepsTheUsualPaceIfTheKernelReportsNoWorkers() {
        assertThat(new ReconnectClock(List::of, List::of).advance(100)).isEqualTo(100);
    }
}
