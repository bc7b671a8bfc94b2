package io.millrace.proxy.backend.pool;

import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.jspecify.annotations.NullMarked;

/**
 * The slots in use at each address of a pool.
 *
 * <p>Threading: {@link #tryAcquire} and {@link #tryRelease} take no lock; all else needs the {@link EndpointLimiter}'s
 * monitor. Reading a count there freezes it, which makes those two fail. So the limiter's decisions stay valid, and it
 * sees every release that a client waits for.
 */
@NullMarked
final class SlotCounts {
    private static final int FROZEN = Integer.MIN_VALUE;

    /** Each count is in the middle of an array, so that no other shares its cache line. */
    private static final int COUNT = 8;

    private final Map<InetSocketAddress, AtomicIntegerArray> counts = new ConcurrentHashMap<>();

    boolean tryAcquire(InetSocketAddress address, int limit) {
        return tryAdd(address, 1, limit);
    }

    boolean tryRelease(InetSocketAddress address) {
        return tryAdd(address, -1, Integer.MAX_VALUE);
    }

    private boolean tryAdd(InetSocketAddress address, int delta, int limit) {
        AtomicIntegerArray cell = counts.get(address);
        if (cell == null) {
            return false;
        }
        for (int seen = cell.get(COUNT); (seen & FROZEN) == 0 && seen < limit; seen = cell.get(COUNT)) {
            if (cell.compareAndSet(COUNT, seen, seen + delta)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the count, which only {@link #add} changes until {@link #thaw}. */
    int freeze(InetSocketAddress address) {
        AtomicIntegerArray cell = cell(address);
        int seen = cell.get(COUNT);
        return ((seen & FROZEN) != 0 ? seen : cell.getAndUpdate(COUNT, count -> count | FROZEN)) & ~FROZEN;
    }

    void thaw(InetSocketAddress address) {
        cell(address).getAndUpdate(COUNT, count -> count & ~FROZEN);
    }

    void add(InetSocketAddress address, int delta) {
        cell(address).addAndGet(COUNT, delta);
    }

    /** A removed count stays frozen, so a worker that has just looked it up cannot use it. */
    void removeUnused() {
        counts.keySet().removeIf(address -> freeze(address) == 0);
    }

    private AtomicIntegerArray cell(InetSocketAddress address) {
        return counts.computeIfAbsent(address, unseen -> new AtomicIntegerArray(2 * COUNT));
    }
}
