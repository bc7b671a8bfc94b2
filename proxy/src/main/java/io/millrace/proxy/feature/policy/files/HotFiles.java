package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.net.loop.BufferMemory;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.MemoryHolder;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One worker's lookups of the last second. A request shortly before a result
 * expires starts the next lookup in the background, so the requests for a hot file never wait.
 *
 * <p>Threading: that worker. Limits: the oldest results are evicted at the limit. Large files are read only while
 * half of it stays free, not counting the new file's snapshot.
 */
@NullMarked
final class HotFiles extends Deadline implements MemoryHolder, AutoCloseable {

    static final long LIFETIME_NANOS = TimeUnit.MILLISECONDS.toNanos(900);
    static final long REFRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(700);

    /** So many requests within one lifetime are worth reading a large file into memory. */
    static final int HOT_REQUESTS = 4;

    static final int MAX_FILE_BYTES = 4 << 20;

    private static final long MAX_BYTES = 32 << 20;

    /** The heap of a result with its key, paths and headers. */
    private static final int ENTRY_BYTES = 2048;

    /** A result, and how it has been used. */
    static final class Cached {

        private final FileKey key;
        private final LookupResult result;
        private final long lookedUpNanos;
        private final long largeBytes;
        private final long bytes;
        private final boolean loadable;

        private int requests;
        private boolean refreshing;

        private Cached(FileKey key, LookupResult result, long lookedUpNanos) {
            this.key = key;
            this.result = result;
            this.lookedUpNanos = lookedUpNanos;
            this.largeBytes = result.largeBytes();
            this.bytes = ENTRY_BYTES + 4L * key.pathBytes() + result.bytesInMemory();
            this.loadable = largeBytes > result.bytesInMemory() && largeBytes <= MAX_FILE_BYTES;
        }

        FileKey key() {
            return key;
        }

        LookupResult result() {
            return result;
        }
    }

    private final Worker worker;
    private final long limitBytes;
    private final FileKey probe = new FileKey();

    /** In the order of their arrival. */
    private final Map<FileKey, Cached> results = new LinkedHashMap<>();

    private long bytes;

    /** What refreshes under way may add by reading large files. */
    private long reservedBytes;

    HotFiles(Worker worker, long limitBytes) {
        this.worker = worker;
        this.limitBytes = limitBytes;
        worker.memory().add(this);
    }

    static HotFiles of(Worker worker) {
        return worker.shared(HotFiles.class, owner -> {
            long share = BufferMemory.limitBytes() / 8 / Runtime.getRuntime().availableProcessors();
            return new HotFiles(owner, Math.min(MAX_BYTES, share));
        });
    }

    /** The key of a request. It is valid until the next call. */
    FileKey keyOf(long routeId, RequestHead head) {
        return probe.set(routeId, head);
    }

    /** Returns the result that is still valid, and counts the request. */
    @Nullable
    Cached find(FileKey key, long nowNanos) {
        Cached cached = results.get(key);
        if (cached == null || nowNanos - cached.lookedUpNanos >= LIFETIME_NANOS || cached.result.isStale()) {
            return null;
        }
        cached.requests++;
        return cached;
    }

    /** Whether it is time to look the file up again: it expires soon, or it has become hot and is not in memory. */
    boolean needsRefresh(Cached cached, long nowNanos) {
        return !cached.refreshing
                && (nowNanos - cached.lookedUpNanos >= REFRESH_NANOS || (cached.loadable && mayLoad(cached)));
    }

    private boolean mayLoad(Cached cached) {
        return cached.requests >= HOT_REQUESTS
                && cached.largeBytes <= MAX_FILE_BYTES
                && bytes - cached.bytes + 2 * reservedBytes + cached.largeBytes <= limitBytes / 2;
    }

    /** Returns how many bytes of large files the refresh may read. Pass that to {@link #endRefresh}. */
    long beginRefresh(Cached cached) {
        cached.refreshing = true;
        long allowed = mayLoad(cached) ? cached.largeBytes : 0;
        reservedBytes += allowed;
        return allowed;
    }

    void endRefresh(long allowedBytes) {
        reservedBytes -= allowedBytes;
    }

    /** Ownership: takes {@code result}, and may release it at once. */
    void put(FileKey key, LookupResult result, long lookedUpNanos) {
        Cached previous = results.get(key);
        if (!result.isReusable() || (previous != null && lookedUpNanos - previous.lookedUpNanos < 0)) {
            result.release();
            return;
        }
        Cached cached = new Cached(key, result, lookedUpNanos);
        if (previous != null) {
            previous.result.offerSuccessor(result);
            results.remove(key);
            release(previous);
        } else if (results.isEmpty()) {
            worker.setDeadline(this, LIFETIME_NANOS);
        }
        results.put(key, cached);
        bytes += cached.bytes;
        worker.memory().noteGrowth(cached.bytes);
        evictWhile(oldest -> bytes > limitBytes);
    }

    private void evictWhile(Predicate<Cached> condition) {
        for (Iterator<Cached> all = results.values().iterator(); all.hasNext(); ) {
            Cached oldest = all.next();
            if (!condition.test(oldest)) {
                return;
            }
            all.remove();
            release(oldest);
        }
    }

    private void release(Cached cached) {
        bytes -= cached.bytes;
        cached.result.release();
    }

    @Override
    protected void onDeadline() {
        long nowNanos = worker.nowNanos();
        evictWhile(oldest -> nowNanos - oldest.lookedUpNanos >= LIFETIME_NANOS);
        if (!results.isEmpty()) {
            worker.setDeadline(this, LIFETIME_NANOS / 4);
        }
    }

    @Override
    public void measure(Footprint footprint) {
        footprint.addItems(HolderState.CACHED, 1, bytes);
    }

    @Override
    public void shed(HolderState state, long neededBytes) {
        long keptBytes = bytes - neededBytes;
        evictWhile(oldest -> bytes > keptBytes);
    }

    @Override
    public void close() {
        evictWhile(oldest -> true);
    }
}
