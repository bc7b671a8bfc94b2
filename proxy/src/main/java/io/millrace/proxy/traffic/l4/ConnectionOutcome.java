package io.millrace.proxy.traffic.l4;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolRoute;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.millrace.proxy.traffic.client.ClientOutcome;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Counts the outcome of a TCP connection once, and notices a client that gives up before the first byte. Threading: its worker. */
@NullMarked
final class ConnectionOutcome {
    private final OutcomeCounts listener;
    private final PoolRoute route;
    private long waitingSinceNanos;
    private boolean clientSent;
    private boolean waiting = true;
    private @Nullable Cause counted;

    ConnectionOutcome(OutcomeCounts listener, PoolRoute route, long nowNanos) {
        this.listener = listener;
        this.route = route;
        this.waitingSinceNanos = nowNanos;
    }

    /** Whether the client is still there, and has not had a byte. */
    boolean waiting() {
        return waiting;
    }

    void clientSent(long nowNanos) {
        clientSent = true;
        waitingSinceNanos = nowNanos;
    }

    void firstByte(Endpoint from, long nowNanos) {
        waiting = false;
        route.tally().replyPattern().replied(clientSent);
        route.tally().usualTime().responded(from.tally().usualTime(), waitingSinceNanos, nowNanos);
    }

    /**
     * The client has sent FIN or a reset. That counts now, because a hung backend may never close its side.
     *
     * @param endpoint null in the queue
     */
    void clientLeft(Pool pool, @Nullable Endpoint endpoint, long nowNanos) {
        if (!waiting) {
            return;
        }
        waiting = false;
        // An endpoint that replies to later connections is not what holds this one up.
        boolean overtaken = endpoint != null && endpoint.tally().usualTime().overtook(waitingSinceNanos, nowNanos);
        if (!route.tally().replyPattern().expectsReply(clientSent) || overtaken) {
            route.tally().replyPattern().endedWithoutReply(clientSent);
        } else if (route.tally().usualTime().left(null, waitingSinceNanos, false, nowNanos)) {
            count(endpoint == null ? Cause.QUEUED : Cause.SLOW_RESPONSE, pool, endpoint);
        }
    }

    /** Returns the cause that counts, which is the first. */
    Cause count(Cause cause, @Nullable Pool pool, @Nullable Endpoint endpoint) {
        if (counted == null) {
            counted = cause;
            ClientOutcome.count(cause, listener, route.tally(), pool, endpoint);
        }
        return counted;
    }
}
