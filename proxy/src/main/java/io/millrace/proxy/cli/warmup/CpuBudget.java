package io.millrace.proxy.cli.warmup;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Gives the warm-up only the CPU time that the node leaves unused. The compiler and real traffic count against the same
 * budget, and cannot be paused, so the sample traffic waits for both.
 */
@NullMarked
final class CpuBudget {

    private static final double SHARE = 0.85;

    /** Neither savings nor debts outlast a moment. */
    private static final long MAX_BALANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(15);

    private final int processors;
    private long lastNanos;
    private long lastCpuNanos;
    private long balanceNanos;

    CpuBudget(int processors, long nowNanos, long cpuNanos) {
        this.processors = processors;
        lastNanos = nowNanos;
        lastCpuNanos = cpuNanos;
    }

    /** @param cpuNanos all CPU time that the process has used */
    boolean hasRoom(long nowNanos, long cpuNanos) {
        balanceNanos += (long) ((nowNanos - lastNanos) * SHARE * processors) - (cpuNanos - lastCpuNanos);
        balanceNanos = Math.max(-2 * MAX_BALANCE_NANOS, Math.min(MAX_BALANCE_NANOS, balanceNanos));
        lastNanos = nowNanos;
        lastCpuNanos = cpuNanos;
        return balanceNanos >= 0;
    }
}
