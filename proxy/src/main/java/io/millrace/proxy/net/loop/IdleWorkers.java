package io.millrace.proxy.net.loop;

import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/** Whether the workers have next to nothing to do, by their CPU time between two looks. Threading: one thread. */
@NullMarked
public final class IdleWorkers {
    static final int MAX_IDLE_PERCENT = 5;

    /** A shorter time says little, so the last result stands. */
    static final long MIN_WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final LongSupplier clock;
    private final LongSupplier cpuClock;
    private long lookedNanos;
    private long usedNanos;
    private boolean idle;

    public IdleWorkers(Workers workers) {
        this(NanoClock::now, averageCpuTime(workers));
    }

    /** {@code cpuClock} returns the CPU time of the average worker. */
    IdleWorkers(LongSupplier clock, LongSupplier cpuClock) {
        this.clock = clock;
        this.cpuClock = cpuClock;
        lookedNanos = clock.getAsLong();
    }

    private static LongSupplier averageCpuTime(Workers workers) {
        long[] threads = new long[workers.count()];
        workers.onEach(
                worker -> threads[worker.index()] = Thread.currentThread().threadId());
        return () -> {
            long sum = 0;
            for (long thread : threads) {
                sum += ManagementFactory.getThreadMXBean().getThreadCpuTime(thread);
            }
            return sum / threads.length;
        };
    }

    public boolean isIdle() {
        long nowNanos = clock.getAsLong();
        if (nowNanos - lookedNanos >= MIN_WINDOW_NANOS) {
            long cpuNanos = cpuClock.getAsLong();
            idle = cpuNanos - usedNanos < (nowNanos - lookedNanos) / 100 * MAX_IDLE_PERCENT;
            lookedNanos = nowNanos;
            usedNanos = cpuNanos;
        }
        return idle;
    }
}
