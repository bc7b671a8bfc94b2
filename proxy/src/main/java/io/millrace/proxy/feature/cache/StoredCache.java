package io.millrace.proxy.feature.cache;

import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.control.store.StoredFiles;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.WallClock;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link CacheFile} in the state directory. It exists only from a graceful stop to the next successful start, so a
 * crash cannot bring back responses that were purged or invalidated.
 *
 * <p>Threading: any thread but a worker. Limits: {@value #COPY_SECONDS} s, 1 GiB and half of the free disk space.
 */
@NullMarked
final class StoredCache {

    static final String NAME = "cache.bin";

    private static final Logger LOG = LoggerFactory.getLogger(StoredCache.class);
    private static final int MAX_BYTES = 1 << 30;
    private static final int COPY_SECONDS = 5;

    private final StoredFiles files;
    private final Purges purges;

    private volatile boolean removed;

    StoredCache(StateDirectory directory, Purges purges) {

        this.files = directory.files("cache", MAX_BYTES, StoredFiles.Option.SECRET);
        this.purges = purges;
    }

    /** Fills an empty store. */
    void load(CacheStore store, Map<String, CachedRoute> routes) {
        if (files.loadStream(
                NAME,
                in -> purges.resumeFrom(
                        CacheFile.read(in, header(routes), store).purges()))) {
            LOG.info(
                    "cache: loaded {} from the state directory",
                    CacheStatusMember.responses(store.counters.entries.sum()));
        } else {
            store.purge(url -> true);
        }
    }

    /** Returns false if the file is still there. */
    boolean remove() {
        if (!removed && files.remove(NAME)) {
            removed = true;
        }
        return removed;
    }

    /** Removes any older file, and returns whether {@link #save} may follow. The old process of an upgrade no longer owns the directory. */
    boolean prepareSave() {
        return files.owned() && remove();
    }

    void save(CacheUpgradeSender responses, Map<String, CachedRoute> routes) {
        long beganNanos = NanoClock.now();
        BooleanSupplier inTime = () -> NanoClock.now() - beganNanos < TimeUnit.SECONDS.toNanos(COPY_SECONDS);
        Future<Boolean> written = files.saveStream(NAME, out -> {
            long maxBytes = Math.min(MAX_BYTES, files.usableBytes() / 2);
            if (!CacheFile.write(out, header(routes), responses, maxBytes, inTime)) {
                LOG.warn(
                        "cache: only a part is stored; the limits are {} s and {}",
                        COPY_SECONDS,
                        Words.bytes(maxBytes));
            }
        });
        try {
            if (written.get(COPY_SECONDS + 1, TimeUnit.SECONDS)) {
                LOG.info(
                        "cache: stored for the next start in {} ms",
                        TimeUnit.NANOSECONDS.toMillis(NanoClock.now() - beganNanos));
            }
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("cache: writing {} has not finished; the next start may have an empty cache", NAME, e.getCause());
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }

    private CacheFile.Header header(Map<String, CachedRoute> routes) {
        Map<String, Boolean> authenticates = new TreeMap<>();
        routes.forEach((id, route) -> authenticates.put(id, route.authenticates()));
        return new CacheFile.Header(WallClock.source().millis(), NanoClock.now(), authenticates, purges.applied());
    }
}
