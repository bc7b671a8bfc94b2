package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.cli.upgrade.WorkerLoad.Times;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** When a starting successor is paused: as much as it takes for each worker to wait for a CPU only a share of the time. */
@NullMarked
final class ThrottleRule {

    private static final double WAIT_SHARE = 1.0 / 3;
    private static final long MAX_CREDIT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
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
        long allowedNanos = (long) (WAIT_SHARE * (nowNanos - lastNanos));
        boolean inDebt = false;
        for (int i = 0; i < balanceNanos.length; i++) {
            long sumNanos = balanceNanos[i]
                    + allowedNanos
                    - (workers.get(i).waitNanos() - last.get(i).waitNanos());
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
