package io.millrace.proxy.backend.overload;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The requests that count against a limit. A permit ends with the response head, or when the request turns out to be slow by
 * nature, as a long poll or a slow upload is. It outlasts a client that leaves, because the backend goes on working.
 *
 * <p>Threading: under the monitor of its {@link LearnedLimit}.
 */
@NullMarked
final class Permits {

    /** In usual latencies, how long a request counts once a later one has been answered. */
    private static final int OVERTAKEN_LEASE = 4;

    private static final long MIN_LEASE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Set<Permit> oldestFirst = new LinkedHashSet<>();
    private long newestAnsweredNanos;

    Permits(long nowNanos) {
        newestAnsweredNanos = nowNanos;
    }

    Permit issue(long nowNanos) {
        Permit permit = new Permit(nowNanos);
        oldestFirst.add(permit);
        return permit;
    }

    void cancel(Permit permit) {
        oldestFirst.remove(permit);
    }

    /** Returns whether the request's latency says something about the endpoint's queue. */
    boolean answer(Permit permit) {
        boolean inOrder = !overtaken(permit);
        if (inOrder) {
            newestAnsweredNanos = permit.issuedNanos;
        }
        return oldestFirst.remove(permit) || inOrder;
    }

    int count(long usualNanos, long nowNanos) {
        Iterator<Permit> permits = oldestFirst.iterator();
        while (permits.hasNext() && expired(permits.next(), usualNanos, nowNanos)) {
            permits.remove();
        }
        return oldestFirst.size();
    }

    boolean overtaken(Permit permit) {
        return newestAnsweredNanos - permit.issuedNanos > 0;
    }

    private boolean expired(Permit permit, long usualNanos, long nowNanos) {
        long ageNanos = nowNanos - permit.issuedNanos;
        if (permit.abandoned) {
            return overtaken(permit) || ageNanos > usualNanos;
        }
        return ageNanos > OVERTAKEN_LEASE * usualNanos + (overtaken(permit) ? MIN_LEASE_NANOS / 4 : MIN_LEASE_NANOS);
    }
}
