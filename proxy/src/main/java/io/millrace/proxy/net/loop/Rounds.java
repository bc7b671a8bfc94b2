package io.millrace.proxy.net.loop;

import io.millrace.healthcheck.thread.OnDemandThread;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that does in rounds what workers leave for it. In between it sleeps: each time longer while there is nothing, since nobody wakes it
 * for little.
 *
 * <p>Threading: any thread. It ends with {@link #end}, and does not keep the process alive.
 */
public final class Rounds {

    private static final Logger LOG = LoggerFactory.getLogger(Rounds.class);

    private final BooleanSupplier work;
    private final long shortestSleepNanos;
    private final long longestSleepNanos;
    private final Semaphore wakeUps = new Semaphore(0);
    private final Thread thread;
    private volatile boolean ending;

    /** @param work one round; returns whether there was anything to do. Not called before {@link #start} */
    public Rounds(String name, long shortestSleepNanos, long longestSleepNanos, BooleanSupplier work) {
        this.work = work;
        this.shortestSleepNanos = shortestSleepNanos;
        this.longestSleepNanos = longestSleepNanos;
        this.thread = OnDemandThread.daemons(name).newThread(this::run);
    }

    public void start() {
        thread.start();
    }

    /** Has the next round begin at once. */
    public void wake() {
        wakeUps.release();
    }

    /** Whether {@link #end} was called. */
    public boolean ending() {
        return ending;
    }

    /** Has one more round be done, and waits for the end of the thread as long as {@code graceNanos}. Returns whether it has ended. */
    public boolean end(long graceNanos) {
        ending = true;
        wake();
        try {
            thread.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(graceNanos)));
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
        return !thread.isAlive();
    }

    private void run() {
        long sleepNanos = shortestSleepNanos;
        boolean last = false;
        while (!last) {
            last = ending;
            boolean busy = doRound();
            sleepNanos = busy ? shortestSleepNanos : Math.min(2 * sleepNanos, longestSleepNanos);
            if (!last && !ending) {
                sleep(sleepNanos);
            }
        }
    }

    private boolean doRound() {
        try {
            return work.getAsBoolean();
        } catch (RuntimeException fault) {
            LOG.error("{}: internal error", thread.getName(), fault);
            return false;
        }
    }

    private void sleep(long nanos) {
        try {
            if (wakeUps.tryAcquire(nanos, TimeUnit.NANOSECONDS)) {
                wakeUps.drainPermits();
            }
        } catch (InterruptedException ignored) {
            // Nobody has a reason to interrupt it; it looks for work, as after any sleep.
        }
    }
}
