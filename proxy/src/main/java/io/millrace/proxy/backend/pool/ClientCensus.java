package io.millrace.proxy.backend.pool;

import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import java.net.InetAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The distinct HTTP clients that a pool has lately served or failed, which tell an outage from the bad requests of a few.
 * It is taken only while the pool has a problem.
 *
 * <p>Threading: any thread. Limits: about {@value #MAX_ENTRIES} entries in each set; further ones are left out.
 */
@NullMarked
public final class ClientCensus {

    /** A request. Its client is {@code internal} if it has a private address, which may be that of a NAT or a proxy. */
    public record Visit(SourceKey client, boolean internal, int pathHash) {
        public static Visit of(InetAddress address, int pathHash) {
            byte[] bytes = address.getAddress();
            boolean uniqueLocal = bytes.length > 4 && (bytes[0] & 0xfe) == 0xfc;
            boolean internal = uniqueLocal || address.isLoopbackAddress() || address.isSiteLocalAddress();
            return new Visit(SourceKey.of(address), internal, pathHash);
        }
    }

    private static final int MAX_ENTRIES = 1024;
    private static final int MIN_CLIENTS = 8;
    private static final int MIN_INTERNAL_PATHS = 5;
    private static final int UNSERVED_PER_SERVED = 10;

    // Each value is the second in which its key was last seen.
    private final Map<SourceKey, Integer> served = new ConcurrentHashMap<>();
    private final Map<SourceKey, Integer> unserved = new ConcurrentHashMap<>();
    private final Map<Integer, Integer> errorPaths = new ConcurrentHashMap<>();
    private final Map<Integer, Integer> hungPaths = new ConcurrentHashMap<>();
    private final Map<Integer, Integer> internalPaths = new ConcurrentHashMap<>();
    private final AtomicInteger second = new AtomicInteger();

    /** Counts an outcome. {@code usedToWork} says whether this kind of request has ever had a quick response. */
    public void count(Visit visit, Cause cause, boolean usedToWork) {
        boolean hung = cause.outcome() == Outcome.ABANDONED || cause.word().equals("stalled");
        if (cause.equals(Cause.SERVED) || cause.equals(Cause.STALE)) {
            note(served, visit.client());
        } else if (hung ? usedToWork : cause.outcome() == Outcome.FAILED || cause.outcome() == Outcome.SHED) {
            note(unserved, visit.client());
            if (cause.concernsEndpoint()) {
                note(hung ? hungPaths : errorPaths, visit.pathHash());
            }
            if (visit.internal() && usedToWork) {
                note(internalPaths, visit.pathHash());
            }
        }
    }

    private <K> void note(Map<K, Integer> set, K key) {
        if (set.size() < MAX_ENTRIES) {
            set.put(key, second.get());
        }
    }

    /** Begins the next second, and forgets what is older than {@code keptSeconds}. */
    public void advance(int keptSeconds) {
        int now = second.incrementAndGet();
        Stream.of(served, unserved, errorPaths, hungPaths, internalPaths)
                .forEach(set -> set.values().removeIf(seen -> now - seen > keptSeconds));
    }

    /** Whether many clients go unserved, and nearly none is served. Clients that leave a single path may be polling. */
    public boolean showsOutage() {
        boolean many = unserved.size() >= MIN_CLIENTS + UNSERVED_PER_SERVED * served.size()
                || (served.isEmpty() && internalPaths.size() >= MIN_INTERNAL_PATHS);
        return many && (!errorPaths.isEmpty() || hungPaths.size() > 1);
    }
}
