package io.millrace.proxy.traffic.policy;

import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The latest result of checking whether a file exists. Workers read it without touching the disk.
 *
 * <p>Why: a timer checks, and not a request, because routing cannot wait and the first request after a quiet time must
 * not see an old result.
 *
 * <p>Ownership: open connections can outlive their configuration, so the checks end when no route table refers to this.
 * The thread ends with the last check.
 */
@NullMarked
final class FilePresence implements BooleanSupplier {
    private static final long INTERVAL_MILLIS = 250;
    private static final Map<Path, WeakReference<FilePresence>> WATCHED = new ConcurrentHashMap<>();
    private static final ScheduledThreadPoolExecutor TIMER = new ScheduledThreadPoolExecutor(1, task -> {
        Thread thread = new Thread(task, "millrace-file-exists");
        thread.setDaemon(true);
        return thread;
    });

    static {
        TIMER.setKeepAliveTime(1, TimeUnit.SECONDS);
        TIMER.allowCoreThreadTimeOut(true);
    }

    private volatile boolean exists;

    private FilePresence(boolean exists) {
        this.exists = exists;
    }

    /** Blocks for the first check of a file. All routes that name the file share the result. */
    static synchronized FilePresence of(Path file) {
        WeakReference<FilePresence> watched = WATCHED.get(file);
        FilePresence presence = watched == null ? null : watched.get();
        if (presence == null) {
            presence = new FilePresence(Files.exists(file));
            watched = new WeakReference<>(presence);
            WATCHED.put(file, watched);
            checkLater(file, watched);
        }
        return presence;
    }

    @Override
    public boolean getAsBoolean() {
        return exists;
    }

    private static void checkLater(Path file, WeakReference<FilePresence> watched) {
        var unused = TIMER.schedule(() -> check(file, watched), INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static void check(Path file, WeakReference<FilePresence> watched) {
        FilePresence presence = watched.get();
        if (presence == null) {
            WATCHED.remove(file, watched);
        } else {
            presence.exists = Files.exists(file);
            checkLater(file, watched);
        }
    }
}
