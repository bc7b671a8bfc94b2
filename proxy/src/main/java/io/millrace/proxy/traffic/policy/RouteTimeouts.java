package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.PoolTimeouts;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The timeouts of a route's requests: its own where it has them, else the listener's and the pool's. Immutable. */
@NullMarked
public final class RouteTimeouts {

    /** Those of a route without the policy. */
    public static final RouteTimeouts INHERITED = new RouteTimeouts(null, null, null, null, null);

    private static final long INHERIT = -1;

    private final long requestNanos;
    private final long responseHeadNanos;
    private final long streamIdleNanos;
    private final long tunnelIdleNanos;
    private final @Nullable PolicyCounter expired;

    /** A null keeps the pool's or listener's timeout, and zero switches it off. */
    public RouteTimeouts(
            @Nullable Duration request,
            @Nullable Duration responseHead,
            @Nullable Duration streamIdle,
            @Nullable Duration tunnelIdle,
            @Nullable PolicyCounter expired) {
        this.requestNanos = request == null ? INHERIT : request.toNanos();
        this.responseHeadNanos = nanos(responseHead);
        this.streamIdleNanos = nanos(streamIdle);
        this.tunnelIdleNanos = nanos(tunnelIdle);
        this.expired = expired;
    }

    private RouteTimeouts(RouteTimeouts other) {
        requestNanos = other.requestNanos;
        responseHeadNanos = other.responseHeadNanos;
        streamIdleNanos = other.streamIdleNanos;
        tunnelIdleNanos = other.tunnelIdleNanos;
        expired = null;
    }

    /** The same timeouts for a request that no client waits for, and whose expiry the route does not count. */
    public RouteTimeouts uncounted() {
        return expired == null ? this : new RouteTimeouts(this);
    }

    private static long nanos(@Nullable Duration timeout) {
        return timeout == null ? INHERIT : (timeout.isZero() ? PoolTimeouts.NEVER : timeout).toNanos();
    }

    /** The timeout of a whole request, given the listener's; 0 for none. */
    public long requestNanos(long inherited) {
        return requestNanos == INHERIT ? inherited : requestNanos;
    }

    public long responseHeadNanos(Pool pool) {
        return responseHeadNanos == INHERIT ? pool.timeouts().responseHead().toNanos() : responseHeadNanos;
    }

    public long streamIdleNanos(long inherited) {
        return streamIdleNanos == INHERIT ? inherited : streamIdleNanos;
    }

    public long tunnelIdleNanos(Pool pool) {
        return tunnelIdleNanos == INHERIT ? pool.timeouts().tunnelIdle().toNanos() : tunnelIdleNanos;
    }

    /** Counts a request that ran out of time. */
    public void recordExpiry(Request request) {
        if (expired != null) {
            request.record(expired);
        }
    }
}
