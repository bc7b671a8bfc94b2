package io.millrace.proxy.net.loop;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The brake of one long task, such as a scrape, that may share a core with the workers. The task runs it between small
 * steps. After each slice of time, it waits until all workers respond promptly.
 *
 * <p>Threading: the task's thread, which is no worker. Limits: 20 ms of waiting for each slice, and 2 s in all.
 * Why: docs/internals/decisions/0027-traffic-comes-first.md
 */
@NullMarked
public final class Pacer implements Runnable {
    static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    static final long PROMPT_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** Half of the time after which the admin API refuses a request that waits behind a scrape. */
    static final long BUDGET_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** A task that has waited this long for slow workers competes with them for a core. */
    static final long CONTENDED_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final LongSupplier clock;
    private final LongConsumer probe;
    private final Runnable onContended;
    private long sliceBeganNanos;
    private long slowNanos;
    private long leftNanos = BUDGET_NANOS;

    public Pacer(Workers workers) {
        this(NanoClock::now, new Probe(workers.all()), () -> workers.contended().complete(null));
    }

    /** {@code probe} waits for a round of each worker, for at most the given nanoseconds. */
    Pacer(LongSupplier clock, LongConsumer probe, Runnable onContended) {
        this.onContended = onContended;
        this.clock = clock;
        this.probe = probe;
        sliceBeganNanos = clock.getAsLong();
    }

    @Override
    public void run() {
        long nowNanos = clock.getAsLong();
        if (nowNanos - sliceBeganNanos < SLICE_NANOS || leftNanos <= 0) {
            return;
        }
        long endNanos = nowNanos + Math.min(MAX_WAIT_NANOS, leftNanos);
        long tookNanos;
        do {
            probe.accept(endNanos - nowNanos);
            tookNanos = clock.getAsLong() - nowNanos;
            nowNanos += tookNanos;
            leftNanos -= tookNanos;
            slowNanos += tookNanos > PROMPT_NANOS ? tookNanos : 0;
        } while (tookNanos > PROMPT_NANOS && endNanos - nowNanos > 0);
        sliceBeganNanos = nowNanos;
        if (slowNanos >= CONTENDED_NANOS) {
            onContended.run();
        }
    }

    private static final class Probe implements LongConsumer {
        private final List<Worker> workers;
        private CountDownLatch pending = new CountDownLatch(0);

        Probe(List<Worker> workers) {
            this.workers = workers;
        }

        @Override
        public void accept(long timeoutNanos) {
            // A stalled worker gets no second task.
            if (pending.getCount() == 0) {
                pending = new CountDownLatch(workers.size());
                for (Worker worker : workers) {
                    if (!worker.tryExecute(pending::countDown)) {
                        pending.countDown();
                    }
                }
            }
            try {
                var unused = pending.await(timeoutNanos, TimeUnit.NANOSECONDS);
            } catch (InterruptedException hurried) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
