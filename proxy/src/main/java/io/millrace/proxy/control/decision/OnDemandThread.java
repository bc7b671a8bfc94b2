package io.millrace.proxy.control.decision;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Executors of one thread that starts with the first task and ends when idle. After shutdown they drop new tasks. */
@NullMarked
public final class OnDemandThread {

    private static final long IDLE_SECONDS = 60;
    private static final long FINISH_SECONDS = 3;

    private OnDemandThread() {}

    public static ScheduledExecutorService named(String name) {
        ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(
                1,
                task -> {
                    Thread thread = new Thread(task, name);
                    thread.setDaemon(true);
                    return thread;
                },
                new ThreadPoolExecutor.DiscardPolicy());
        executor.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        executor.allowCoreThreadTimeOut(true);
        executor.setRemoveOnCancelPolicy(true);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return executor;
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
