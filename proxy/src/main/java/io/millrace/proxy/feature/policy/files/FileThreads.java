package io.millrace.proxy.feature.policy.files;

import io.millrace.healthcheck.thread.OnDemandThread;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.NullMarked;

/**
 * The threads that wait for the disk in place of the event loops. They start on demand and end when idle.
 *
 * <p>Threading: any. Limits: {@value #MAX_LOOKUPS} lookups, and one task at a time for each download. Together these
 * bound the queue, and a download that has begun is never refused its next read.
 */
@NullMarked
final class FileThreads {

    private static final int THREADS = Math.max(8, Runtime.getRuntime().availableProcessors());
    private static final int MAX_LOOKUPS = 32_768;

    /** Bounds the memory of small files that are read and wait for a busy event loop. */
    private static final int MAX_UNDELIVERED = 256;

    private final Executor executor = OnDemandThread.sharedPool("millrace-files", THREADS, Integer.MAX_VALUE);
    private final FileSnapshots snapshots = new FileSnapshots();
    private final Semaphore lookups = new Semaphore(MAX_LOOKUPS);
    private final Semaphore undelivered = new Semaphore(MAX_UNDELIVERED);
    private final Semaphore openFiles;
    private final int maxOpenFiles;

    /** @param maxOpenFiles how many files may stay open for downloads */
    FileThreads(int maxOpenFiles) {
        this.openFiles = new Semaphore(maxOpenFiles);
        this.maxOpenFiles = maxOpenFiles;
    }

    /** Takes a place for a {@link #lookUp}, which must follow. Returns false at the limit. */
    boolean tryReserveLookup() {
        return lookups.tryAcquire();
    }

    /** Runs {@code task}, whose result must lead to one call of {@link #lookupDelivered}. */
    void lookUp(Runnable task) {
        executor.execute(() -> {
            undelivered.acquireUninterruptibly();
            task.run();
        });
    }

    void lookupDelivered() {
        undelivered.release();
        lookups.release();
    }

    /** Takes a place for a file that stays open, which {@link #fileClosed} gives back. Returns false at the limit. */
    boolean tryKeepFileOpen() {
        return openFiles.tryAcquire();
    }

    /** Whether files may stay open in case they are requested again. Half of the places are for downloads alone. */
    boolean hasSpareFiles() {
        return openFiles.availablePermits() > maxOpenFiles / 2;
    }

    FileSnapshots snapshots() {
        return snapshots;
    }

    void fileClosed() {
        openFiles.release();
    }

    /** Reads or closes an open file. */
    void execute(Runnable task) {
        executor.execute(task);
    }
}
