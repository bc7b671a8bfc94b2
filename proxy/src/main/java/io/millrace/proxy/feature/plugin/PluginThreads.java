package io.millrace.proxy.feature.plugin;

import io.millrace.healthcheck.thread.OnDemandThread;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The threads of one plug-in. They start on demand and end when idle. Threading: any thread. */
@NullMarked
final class PluginThreads {
    private static final int MAX_THREADS = 512;
    private static final int MAX_QUEUED = 1024;

    private final ThreadPoolExecutor pool;

    PluginThreads(String name) {
        pool = new ThreadPoolExecutor(
                0,
                MAX_THREADS,
                10,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                OnDemandThread.daemons("millrace-plugin-" + name));
    }

    /** Libraries find their services through the context class loader. */
    static <T> T callWith(ClassLoader loader, Callable<T> code) throws Exception {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        try {
            return code.call();
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    Queue newQueue(int threads) {
        return new Queue(threads);
    }

    /** Interrupts what still runs. */
    void stop() {
        pool.shutdownNow();
    }

    /** Calls that share a limit on threads, so that one hung instance leaves threads for the others. */
    final class Queue {
        private final int limit;
        private final Set<FutureTask<?>> waiting = new LinkedHashSet<>();
        private int running;

        private Queue(int limit) {
            this.limit = limit;
        }

        /** Returns false if there is no room. */
        synchronized boolean offer(FutureTask<?> task) {
            if (running < limit && tryStart(task)) {
                running++;
                return true;
            }
            return running > 0 && waiting.size() < MAX_QUEUED && waiting.add(task);
        }

        private boolean tryStart(FutureTask<?> first) {
            try {
                pool.execute(() -> {
                    for (FutureTask<?> task = first; task != null; task = next()) {
                        task.run();
                        // The interrupt of a timeout must not reach the next call.
                        Thread.interrupted();
                    }
                });
                return true;
            } catch (RejectedExecutionException | OutOfMemoryError noThread) {
                return false;
            }
        }

        private synchronized @Nullable FutureTask<?> next() {
            if (waiting.isEmpty() || pool.isShutdown()) {
                running--;
                return null;
            }
            FutureTask<?> task = waiting.iterator().next();
            waiting.remove(task);
            return task;
        }

        /** Returns false if the task has begun. */
        synchronized boolean remove(FutureTask<?> task) {
            return waiting.remove(task);
        }

        /** Waits for a call, and interrupts it when the time is up. */
        <T> T call(Duration timeout, Callable<T> code) throws PluginFailure, InterruptedException {
            FutureTask<T> task = new FutureTask<>(code);
            if (!offer(task)) {
                throw PluginFailure.busy();
            }
            try {
                return task.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
            } catch (ExecutionException e) {
                throw PluginFailure.of(e);
            } catch (TimeoutException e) {
                throw PluginFailure.timeout(timeout);
            } finally {
                remove(task);
                task.cancel(true);
            }
        }
    }
}
