package io.millrace.proxy.backend.pool;

import io.millrace.proxy.backend.upstream.Endpoint;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link ConnectRetry} needs of a pool's DOWN endpoints, which it cannot try itself: how recently one went away, and a way to
 * have them probed sooner.
 *
 * <p>Threading: the health loop updates it, any worker reads it.
 */
@NullMarked
public final class DownEndpoints {

    private static final long REQUEST_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final AtomicLong lastRequestNanos = new AtomicLong();
    private volatile @Nullable Latest latest;

    /** Threading: the health loop. */
    private List<Endpoint> marked = List.of();

    private record Latest(Endpoint endpoint, Runnable probeSoon) {}

    /** Notes the endpoints that are about to be marked as DOWN or held. Returns those until now, of any version. */
    public List<Endpoint> replaceMarked(List<Endpoint> down, List<Endpoint> held) {
        List<Endpoint> before = marked;
        marked = List.copyOf(Stream.concat(down.stream(), held.stream()).toList());
        return before;
    }

    /**
     * Replaces the set of DOWN endpoints.
     *
     * @param probeSoon brings their next probes forward; must not block
     */
    public void update(List<Endpoint> down, Runnable probeSoon, long nowNanos) {
        Endpoint newest = null;
        long mostRemainingNanos = 0;
        for (Endpoint endpoint : down) {
            long remainingNanos = endpoint.outage().remainingNanos(Long.MAX_VALUE / 2, nowNanos);
            if (remainingNanos >= mostRemainingNanos) {
                newest = endpoint;
                mostRemainingNanos = remainingNanos;
            }
        }
        lastRequestNanos.set(nowNanos - REQUEST_GAP_NANOS);
        latest = newest == null ? null : new Latest(newest, probeSoon);
    }

    /** How much is left of the first {@code windowNanos} of the most recent outage. */
    long remainingNanos(long windowNanos, long nowNanos) {
        Latest current = latest;
        return current == null ? 0 : current.endpoint().outage().remainingNanos(windowNanos, nowNanos);
    }

    /** Asks for early probes, because traffic waits for these endpoints. */
    public void requestProbes(long nowNanos) {
        Latest current = latest;
        long before = lastRequestNanos.get();
        if (current != null
                && nowNanos - before >= REQUEST_GAP_NANOS
                && lastRequestNanos.compareAndSet(before, nowNanos)) {
            current.probeSoon().run();
        }
    }
}
