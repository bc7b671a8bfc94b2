package io.millrace.proxy.feature.cache;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Policy;
import com.github.benmanes.caffeine.cache.RemovalCause;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The stored responses of a node, by URL. They stay until they are evicted or purged, because an expired one can still be
 * revalidated, or served in an outage.
 *
 * <p>Threading: any thread. Limits: {@link CacheMemory}, and {@value #MAX_VARIANTS} variants of a URL. The index is kept an
 * eighth below what the size leaves for it, so that arriving responses have room before anything is evicted.
 */
@NullMarked
final class CacheStore {

    private static final int MAX_VARIANTS = 32;
    private static final int VERSION_STRIPES = 1024;

    /** Each use that the index learns of may wake the eviction thread, so it learns of one a second for each URL. */
    private static final long TOUCH_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The variants of one URL, the latest first. It has a reference to each body. */
    private static final class Resource {

        final List<StoredResponse> variants;
        volatile long touchedNanos;

        Resource(List<StoredResponse> variants) {
            this.variants = variants;
            this.touchedNanos = variants.get(0).timing.receivedNanos() - TOUCH_NANOS;
        }
    }

    final CacheMemory memory;
    final CacheCounters counters = new CacheCounters();
    final Fills fills = new Fills();

    private final Executor maintenance;
    private final Cache<String, Resource> index;
    private final Policy.Eviction<String, Resource> eviction;
    private final AtomicBoolean resizeQueued = new AtomicBoolean();
    private final AtomicLong wantedBytes = new AtomicLong();
    private final AtomicLong purges = new AtomicLong();
    private final List<Predicate<String>> runningPurges = new CopyOnWriteArrayList<>();
    private final AtomicLongArray invalidations = new AtomicLongArray(VERSION_STRIPES);

    CacheStore(long sizeBytes, Executor maintenance) {
        this.memory = new CacheMemory(sizeBytes, this::onShort);
        this.maintenance = maintenance;
        this.index = Caffeine.newBuilder()
                .executor(maintenance)
                // Without it, Caffeine records no use until the cache is half full.
                .initialCapacity(1024)
                .maximumWeight(indexLimit(sizeBytes))
                .weigher(CacheStore::weigh)
                .evictionListener(this::onEvicted)
                .build();
        this.eviction = index.policy().eviction().orElseThrow();
    }

    static long indexLimit(long sizeBytes) {
        return sizeBytes - sizeBytes / 8;
    }

    private static int weigh(String url, Resource resource) {
        long bytes = 0;
        for (StoredResponse each : resource.variants) {
            bytes += each.indexBytes(url) + each.body.reservedBytes();
        }
        return (int) Math.min(bytes, Integer.MAX_VALUE);
    }

    private void onEvicted(@Nullable String url, @Nullable Resource resource, RemovalCause cause) {
        for (StoredResponse each : Objects.requireNonNull(resource).variants) {
            counters.evictions.increment();
            release(Objects.requireNonNull(url), each);
        }
    }

    private void release(String url, StoredResponse response) {
        counters.entries.decrement();
        memory.release(response.indexBytes(url));
        response.body.release();
    }

    // ---- lookups

    /** The variants of a URL, the latest first. An eviction may free a body before it is opened. */
    List<StoredResponse> variants(String url, long nowNanos) {
        Resource resource = index.policy().getIfPresentQuietly(url);
        if (resource == null) {
            return List.of();
        }
        if (nowNanos - resource.touchedNanos >= TOUCH_NANOS) {
            resource.touchedNanos = nowNanos;
            var unused = index.getIfPresent(url);
        }
        return resource.variants;
    }

    /** Each URL with its variants, the latest first. It may miss concurrent changes. Threading: not on a worker. */
    Iterable<Map.Entry<String, List<StoredResponse>>> all() {
        return () -> index.asMap().entrySet().stream()
                .map(entry -> Map.entry(entry.getKey(), entry.getValue().variants))
                .iterator();
    }

    /** The same, the most recently used first. */
    Iterable<Map.Entry<String, List<StoredResponse>>> byLastUse(long nowNanos) {
        record Use(long agoNanos, String url, Resource resource) {}
        return () -> index.asMap().entrySet().stream()
                .map(entry -> new Use(nowNanos - entry.getValue().touchedNanos, entry.getKey(), entry.getValue()))
                .sorted(Comparator.comparingLong(Use::agoNanos))
                .map(use -> Map.entry(use.url(), use.resource().variants))
                .iterator();
    }

    /** A number that changes when the URL is invalidated or purged, and sometimes without that. */
    long version(String url) {
        return purges.get() + invalidations.get(stripe(url));
    }

    private static int stripe(String url) {
        return Math.floorMod(url.hashCode(), VERSION_STRIPES);
    }

    // ---- changes

    /** Stores a response with a complete body, to which the caller has a reference. */
    void put(String url, StoredResponse response) {
        if (!memory.tryReserve(response.indexBytes(url))) {
            return;
        }
        response.body.retain();
        counters.entries.increment();
        index.asMap().compute(url, (unused, old) -> {
            if (old != null && old.variants.stream().anyMatch(each -> isNewer(each, response))) {
                release(url, response);
                return old;
            }
            List<StoredResponse> kept = new ArrayList<>(List.of(response));
            for (StoredResponse each : old == null ? List.<StoredResponse>of() : old.variants) {
                if (kept.size() == MAX_VARIANTS || response.variant.replaces(each.variant)) {
                    release(url, each);
                } else {
                    kept.add(each);
                }
            }
            return new Resource(List.copyOf(kept));
        });
        resizeLater();
    }

    /** A request that was stuck can end after a later one. */
    private static boolean isNewer(StoredResponse stored, StoredResponse arrived) {
        return arrived.variant.replaces(stored.variant) && stored.timing.sentAfter(arrived.timing);
    }

    /** Returns how many responses it removed. */
    int remove(String url, Predicate<StoredResponse> unwanted) {
        List<StoredResponse> removed = new ArrayList<>();
        index.asMap().computeIfPresent(url, (unused, old) -> {
            List<StoredResponse> kept = new ArrayList<>();
            old.variants.forEach(each -> (unwanted.test(each) ? removed : kept).add(each));
            return kept.isEmpty() ? null : new Resource(List.copyOf(kept));
        });
        removed.forEach(each -> release(url, each));
        return removed.size();
    }

    /** Removes all variants of a URL, also those that are being fetched. */
    void invalidate(String url) {
        invalidations.incrementAndGet(stripe(url));
        fills.outdate(url);
        remove(url, each -> true);
    }

    /** Removes all variants of some URLs, also those that are being fetched, and returns how many. Not on a worker. */
    long purge(Predicate<String> urls) {
        purges.incrementAndGet();
        runningPurges.add(urls);
        try {
            fills.outdateAll(urls);
            return removeAll((url, response) -> urls.test(url));
        } finally {
            runningPurges.remove(urls);
        }
    }

    boolean isPurging(String url) {
        return !runningPurges.isEmpty() && runningPurges.stream().anyMatch(urls -> urls.test(url));
    }

    /** Returns how many responses it removed. Threading: not on a worker. */
    long removeAll(BiPredicate<String, StoredResponse> unwanted) {
        long removed = 0;
        for (Map.Entry<String, Resource> entry : index.asMap().entrySet()) {
            Predicate<StoredResponse> test = each -> unwanted.test(entry.getKey(), each);
            if (entry.getValue().variants.stream().anyMatch(test)) {
                removed += remove(entry.getKey(), test);
            }
        }
        return removed;
    }

    // ---- size

    void resize(long sizeBytes) {
        memory.limitBytes(sizeBytes);
        resizeLater();
    }

    private void onShort(long bytes) {
        wantedBytes.accumulateAndGet(bytes, Math::max);
        resizeLater();
    }

    private void resizeLater() {
        if (resizeQueued.compareAndSet(false, true)) {
            maintenance.execute(this::resizeIndex);
        }
    }

    /**
     * Gives the index what is left beside bodies outside it, but at least half of the size: evicting a body that a slow client
     * reads frees nothing, so such clients could empty the cache. It moves in steps, since a change resets Caffeine's tuning.
     */
    private void resizeIndex() {
        resizeQueued.set(false);
        long indexed = eviction.weightedSize().orElseThrow();
        long size = memory.limitBytes();
        long step = size / 32;
        long outside = Math.max(0, memory.usedBytes() - indexed) + wantedBytes.getAndSet(0);
        eviction.setMaximum(Math.max(size / 2, indexLimit(size) - outside / step * step));
    }
}
