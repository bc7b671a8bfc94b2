package io.millrace.proxy.feature.policy.auth;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Thread pools for work that must not run on an event loop. Idle threads end, so a pool needs no shutdown. */
@NullMarked
final class HelperThreads {
    private static final int IDLE_SECONDS = 30;

    private HelperThreads() {}

    /** The size of a pool that computes. It leaves at least half of the cores to the workers. */
    static int forComputing() {
        return Math.max(1, Math.min(4, Runtime.getRuntime().availableProcessors() / 2));
    }

    /** A pool that rejects a task when {@code maxQueued} others wait. */
    static ExecutorService pool(String name, int threads, int maxQueued) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, IDLE_SECONDS, TimeUnit.SECONDS, new ArrayBlockingQueue<>(maxQueued), task -> {
                    Thread thread = new Thread(task, name);
                    thread.setDaemon(true);
                    return thread;
                });
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }
}
