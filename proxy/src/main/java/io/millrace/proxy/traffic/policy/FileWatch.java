package io.millrace.proxy.traffic.policy;

import io.millrace.healthcheck.thread.OnDemandThread;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * A node's checks of whether files exist. Workers read the latest results without touching the disk.
 *
 * <p>Why: a timer checks, and not a request, because routing cannot wait and the first request after a quiet time must
 * not see an old result.
 *
 * <p>Ownership: open connections can outlive their configuration, so a file's checks end when no route table refers to
 * its result, or with the node.
 */
@NullMarked
public final class FileWatch implements FilePresence, AutoCloseable {
    private static final long INTERVAL_MILLIS = 250;

    private final Map<Path, WeakReference<Result>> results = new ConcurrentHashMap<>();
    private final ScheduledExecutorService timer = OnDemandThread.named("millrace-file-exists");

    private static final class Result implements BooleanSupplier {
        volatile boolean exists;

        @Override
        public boolean getAsBoolean() {
            return exists;
        }
    }

    /** Blocks for the first check of a file. All routes that name the file share the result. */
    @Override
    public synchronized BooleanSupplier of(Path file) {
        WeakReference<Result> watched = results.get(file);
        Result result = watched == null ? null : watched.get();
        if (result == null) {
            result = new Result();
            watched = new WeakReference<>(result);
            results.put(file, watched);
            check(file, watched);
        }
        return result;
    }

    private void check(Path file, WeakReference<Result> watched) {
        Result result = watched.get();
        if (result == null) {
            results.remove(file, watched);
        } else {
            result.exists = Files.exists(file);
            var unused = timer.schedule(() -> check(file, watched), INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public void close() {
        OnDemandThread.finish(timer);
    }
}
