package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.cli.upgrade.WorkerLoad.Times;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * When a starting successor is paused: as much as it takes for each worker to sleep now and then. A worker that only runs
 * and waits for a CPU is falling behind. One that waits often and also sleeps only handles its clients in batches.
 */
@NullMarked
final class ThrottleRule {

    /** How long a worker may wait for a CPU for each nanosecond that it sleeps. */
    private static final int WAIT_PER_SLEEP = 2;

    /** A saturated worker on a core of its own never sleeps, and waits a little for other threads. */
    private static final double FREE_WAIT_SHARE = 0.1;

    private static final long MAX_CREDIT_NANOS = TimeUnit.MILLISECONDS.toNanos(15);
    private static final long MAX_DEBT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** Other programs may be what the workers wait for. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final long[] balanceNanos;
    private List<Times> last;
    private long lastNanos;
    private long ranNanos;
    private boolean paused;

    ThrottleRule(List<Times> workers, long nowNanos) {
        balanceNanos = new long[workers.size()];
        last = workers;
        lastNanos = nowNanos;
    }

    /** Whether the successor is to be paused until the next call. */
    boolean pauses(List<Times> workers, long nowNanos) {
        long freeWaitNanos = (long) (FREE_WAIT_SHARE * (nowNanos - lastNanos));
        boolean inDebt = false;
        for (int i = 0; i < balanceNanos.length; i++) {
            long waitNanos = workers.get(i).waitNanos() - last.get(i).waitNanos();
            long runNanos = workers.get(i).runNanos() - last.get(i).runNanos();
            long sleepNanos = nowNanos - lastNanos - runNanos - waitNanos;
            long sumNanos = balanceNanos[i] + freeWaitNanos + WAIT_PER_SLEEP * sleepNanos - waitNanos;
            balanceNanos[i] = Math.max(-MAX_DEBT_NANOS, Math.min(MAX_CREDIT_NANOS, sumNanos));
            inDebt |= sumNanos < 0;
        }
        last = workers;
        lastNanos = nowNanos;
        ranNanos = paused ? ranNanos : nowNanos;
        paused = inDebt && nowNanos - ranNanos < MAX_PAUSE_NANOS;
        return paused;
    }
}
