package io.millrace.proxy.traffic.spool;

import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The disk space, file descriptors and threads that all spools of a node share.
 *
 * <p>Threading: any. Limits: each file has one task at a time, so the limit on files bounds the queue.
 */
@NullMarked
public final class SpoolDisk {
    private static final Logger LOG = LoggerFactory.getLogger(SpoolDisk.class);

    /** A refused spool asks again every second, so a problem lasts for as long as a body is affected. */
    private static final long PROBLEM_NANOS = TimeUnit.SECONDS.toNanos(15);

    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(5);

    private record Refusal(String reason, long atNanos) {}

    private final Executor threads;
    private final LongSupplier clock;
    private final int maxFiles;
    private final AtomicInteger files = new AtomicInteger();
    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicInteger tasks = new AtomicInteger();
    private volatile long progressNanos;
    private volatile Path directory = Path.of("");
    private volatile long quotaBytes;
    private volatile @Nullable Refusal refusal;

    /** It has no quota until it is configured. */
    public SpoolDisk(Executor threads, LongSupplier clock, int maxFiles) {
        this.threads = threads;
        this.clock = clock;
        this.maxFiles = maxFiles;
    }

    /** Open files stay where they are, and keep their space. */
    public void configure(Path nextDirectory, long nextQuotaBytes) {
        directory = nextDirectory;
        quotaBytes = nextQuotaBytes;
    }

    public Path directory() {
        return directory;
    }

    public long quotaBytes() {
        return quotaBytes;
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    public int files() {
        return files.get();
    }

    /** Why bodies could not be stored lately; null if they could. */
    public @Nullable String problem() {
        Refusal last = refusal;
        if (stalled()) {
            return "the disk of " + directory + " does not respond";
        }
        return last != null && clock.getAsLong() - last.atNanos() < PROBLEM_NANOS ? last.reason() : null;
    }

    private boolean stalled() {
        return tasks.get() > 0 && clock.getAsLong() - progressNanos > STALL_NANOS;
    }

    void report(String reason) {
        if (problem() == null) {
            LOG.warn("buffering: {}; bodies are streamed meanwhile", reason);
        }
        refusal = new Refusal(reason, clock.getAsLong());
    }

    /** Takes space, and a file descriptor for a new file. {@link #release} must follow if it returns true. */
    boolean tryReserve(int newFiles, long bytes) {
        boolean overQuota = usedBytes.addAndGet(bytes) > quotaBytes;
        boolean tooMany = files.addAndGet(newFiles) > maxFiles && newFiles > 0;
        if (overQuota) {
            report("the disk quota is used up (raise buffering.quota)");
        } else if (tooMany) {
            report("all " + maxFiles + " files are in use (raise the limit on file descriptors)");
        } else if (!stalled()) {
            return true;
        }
        release(newFiles, bytes);
        return false;
    }

    void release(int closedFiles, long bytes) {
        files.addAndGet(-closedFiles);
        usedBytes.addAndGet(-bytes);
    }

    void execute(Runnable task) {
        if (tasks.get() == 0) {
            progressNanos = clock.getAsLong();
        }
        tasks.incrementAndGet();
        threads.execute(() -> {
            try {
                task.run();
            } finally {
                progressNanos = clock.getAsLong();
                tasks.decrementAndGet();
            }
        });
    }
}
