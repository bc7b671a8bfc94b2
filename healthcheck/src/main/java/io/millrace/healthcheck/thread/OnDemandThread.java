package io.millrace.healthcheck.thread;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Executors whose daemon threads start with the first task and end when idle, so an unused one costs no thread. */
@NullMarked
public final class OnDemandThread {

    private static final long IDLE_SECONDS = 10;
    private static final long FINISH_SECONDS = 3;

    private OnDemandThread() {}

    /** One thread. After shutdown it drops new tasks. */
    public static ScheduledExecutorService named(String name) {
        ScheduledThreadPoolExecutor executor =
                new ScheduledThreadPoolExecutor(1, daemons(name), new ThreadPoolExecutor.DiscardPolicy());
        executor.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        executor.allowCoreThreadTimeOut(true);
        executor.setRemoveOnCancelPolicy(true);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return executor;
    }

    /** Several threads. It rejects a task when {@code maxQueued} others wait, and after shutdown. */
    public static ThreadPoolExecutor pool(String name, int threads, int maxQueued) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(maxQueued), daemons(name));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /** An executor for a static field. Each task runs in a {@link #pool} of its caller's {@link ThreadScope}. */
    public static Executor sharedPool(String name, int threads, int maxQueued) {
        Supplier<ThreadPoolExecutor> kind = () -> pool(name, threads, maxQueued);
        return task -> ThreadScope.current().sharedPool(kind).execute(task);
    }

    /** Its threads belong to the caller's {@link ThreadScope}. */
    public static ThreadFactory daemons(String name) {
        return ThreadScope.current().track(task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        });
    }

    /** Runs the tasks that are due, for a few seconds at most, and drops those that are not. */
    public static void finish(ScheduledExecutorService executor) {
        executor.shutdown();
        try {
            executor.awaitTermination(FINISH_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }
}
