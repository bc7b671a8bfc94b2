package io.millrace.proxy.backend.session;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Ticker;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * What the workers of a node assigned in the last moments, which the tables learn of with the next turn of their thread: so connections
 * that a client opens at the same time, on several workers, get one endpoint.
 *
 * <p>Threading: any worker. Time: the process's steady clock.
 * <br>Limits: a second, and {@value #MOST} assignments. What goes before its time is in the table by then, but for one that no ring took.
 */
final class Recent {

    static final int MOST = 1 << 16;

    private static final Duration KEPT = Duration.ofSeconds(1);

    /* Twenty turns. A session that another node assigns anew meanwhile is taken for what it was here. */
    private static final long LATELY_NANOS = Duration.ofMillis(100).toNanos();

    private record Key(long table, long key, boolean proposal) {
        Key(long table, long key) {
            this(table, key, false);
        }
    }

    private record Assigned(long endpoint, long atNanos) {}

    private final Cache<Key, Assigned> assigned;

    /*
     * When a key was assigned last, by its lower bits: two of the same ones cost a look-up, no more. So whoever comes from the table sees by
     * one number whether he has to look here as well.
     */
    private final AtomicLongArray assignedAtNanos = new AtomicLongArray(1 << 12);

    Recent(Ticker clock) {
        assigned = Caffeine.newBuilder()
                .maximumSize(MOST)
                .expireAfterWrite(KEPT)
                .ticker(clock)
                .executor(Runnable::run)
                .build();
    }

    /** The endpoint that a key was assigned to so lately that the table may not know; 0 when it was not. */
    long endpoint(long table, long key, long nowNanos) {
        if (nowNanos - assignedAtNanos.getAcquire(place(key)) >= LATELY_NANOS) {
            return 0;
        }
        Assigned last = assigned.getIfPresent(new Key(table, key));
        return last == null || nowNanos - last.atNanos >= LATELY_NANOS ? 0 : last.endpoint;
    }

    /** Assigns a key that has no session, unless somebody else just did; the endpoint it is assigned to. */
    long add(long table, long key, long endpoint, long nowNanos) {
        Assigned before = assigned.asMap().putIfAbsent(new Key(table, key), new Assigned(endpoint, nowNanos));
        assignedAtNanos.setRelease(place(key), nowNanos);
        return before == null ? endpoint : before.endpoint;
    }

    /** Assigns a key, whatever there was. */
    void replace(long table, long key, long endpoint, long nowNanos) {
        assigned.put(new Key(table, key), new Assigned(endpoint, nowNanos));
        assignedAtNanos.setRelease(place(key), nowNanos);
    }

    /** See {@link SessionSeat#propose}. */
    long propose(long table, long key, long endpoint, long replaced, long nowNanos) {
        return assigned.asMap()
                .merge(
                        new Key(table, key, true),
                        new Assigned(endpoint, nowNanos),
                        (earlier, mine) -> earlier.endpoint == replaced ? mine : earlier)
                .endpoint;
    }

    private int place(long key) {
        return (int) (key ^ key >>> 32) & assignedAtNanos.length() - 1;
    }
}
