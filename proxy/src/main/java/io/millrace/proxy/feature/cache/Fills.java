package io.millrace.proxy.feature.cache;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What keeps a node's cache from sending more backend requests than it must: the fills that requests can join, the keys
 * that are not worth waiting for, and a circuit breaker for each pool.
 *
 * <p>Threading: any thread. Limits: a fill has a client, or is one of {@value #MAX_BACKGROUND} that run without one.
 */
@NullMarked
final class Fills {

    static final int MAX_BACKGROUND = 128;

    private static final int MARKS = 8192;
    private static final long MARK_SECONDS = 120;

    /**
     * The requests that one fill is expected to serve.
     *
     * @param values those of the Vary that was seen last
     * @param credentials see {@link CacheRequest#credentialsHash}; 0 once the response is known to be shared
     */
    record Key(String url, Variant.Scope scope, List<String> values, int credentials) {}

    /** Tells the fills of a URL whether it has been invalidated or purged since they were sent. */
    static final class Watch {
        volatile boolean outdated;
        /** Guarded by its place in the map. */
        private int fills;

        /** A purge waits for {@code store}, and so finds what it has stored. */
        synchronized void ifCurrent(Runnable store) {
            if (!outdated) {
                store.run();
            }
        }
    }

    final Semaphore background = new Semaphore(MAX_BACKGROUND);
    /** Each fill adds and removes itself. */
    final Map<Key, FillMachine> joinable = new ConcurrentHashMap<>();

    private final Map<String, Watch> watches = new ConcurrentHashMap<>();
    private final Map<String, PoolBreaker> breakers = new ConcurrentHashMap<>();

    /** Each has a request's hash above the second at which it was set. A wrong or lost mark only changes who waits. */
    private final AtomicLongArray marks = new AtomicLongArray(MARKS);

    @Nullable
    FillMachine find(Key key) {
        return joinable.get(key);
    }

    /** {@link #unwatch} must follow. */
    Watch watch(String url) {
        return watches.compute(url, (unused, known) -> {
            Watch watch = known == null ? new Watch() : known;
            watch.fills++;
            return watch;
        });
    }

    void unwatch(String url, Watch watch) {
        watches.computeIfPresent(url, (unused, known) -> known.equals(watch) && --known.fills == 0 ? null : known);
    }

    /** Keeps the fills of this URL that are under way from being stored or joined. */
    void outdate(String url) {
        watches.computeIfPresent(url, (unused, known) -> {
            synchronized (known) {
                known.outdated = true;
            }
            return null;
        });
    }

    void outdateAll(Predicate<String> urls) {
        watches.keySet().stream().filter(urls).forEach(this::outdate);
    }

    /** Notes that the response to such a request cannot be shared, so that the next ones do not queue behind each other. */
    void markUnshared(CacheRequest request, long nowNanos) {
        int hash = hash(request);
        marks.set(slot(hash), (long) hash << 32 | Integer.toUnsignedLong(second(nowNanos)));
    }

    void unmark(CacheRequest request) {
        marks.set(slot(hash(request)), 0);
    }

    boolean isUnshared(CacheRequest request, long nowNanos) {
        int hash = hash(request);
        long mark = marks.get(slot(hash));
        return mark != 0 && (int) (mark >> 32) == hash && second(nowNanos) - (int) mark < MARK_SECONDS;
    }

    private static int hash(CacheRequest request) {
        return Objects.hash(request.url(), request.scope(), request.identity());
    }

    private static int slot(int hash) {
        return Math.floorMod(hash ^ hash >>> 16, MARKS);
    }

    private static int second(long nanos) {
        return (int) TimeUnit.NANOSECONDS.toSeconds(nanos);
    }

    PoolBreaker breaker(String pool) {
        PoolBreaker known = breakers.get(pool);
        return known != null ? known : breakers.computeIfAbsent(pool, unused -> new PoolBreaker());
    }

    /** By the pool's name. Removing one forgets it. */
    Map<String, PoolBreaker> breakers() {
        return breakers;
    }
}
