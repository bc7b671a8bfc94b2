package io.millrace.proxy.traffic.http.upstream;

import io.millrace.proxy.traffic.wire.KeepAliveHeader;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The limits that a backend has announced for one HTTP/1.1 connection in Keep-Alive headers. The proxy closes the
 * connection first, so that no request crosses the backend's close.
 *
 * <p>Threading: the connection's worker.
 */
@NullMarked
final class KeepAliveLimits {

    /** Covers the round trip and backend timers that count in whole seconds. */
    private static final long MARGIN_NANOS = TimeUnit.SECONDS.toNanos(1);

    private long idleNanos = Long.MAX_VALUE;
    private long requestsLeft = Long.MAX_VALUE;

    /** Counts a final response. Limits stay in effect when later responses do not repeat them. */
    void onResponse(ResponseHead response) {
        if (response.hasKeepAliveHeader()) {
            read(response);
        }
        requestsLeft--;
    }

    private void read(ResponseHead response) {
        int seconds = KeepAliveHeader.timeoutSeconds(response);
        if (seconds != KeepAliveHeader.UNLIMITED) {
            long announcedNanos = TimeUnit.SECONDS.toNanos(seconds);
            idleNanos = announcedNanos - Math.min(MARGIN_NANOS, announcedNanos / 2);
        }
        // Some servers count max down and others repeat the total. Counting this request too is safe for both.
        requestsLeft = Math.min(requestsLeft, KeepAliveHeader.maxRequests(response));
    }

    boolean allowsReuse() {
        return idleNanos > 0 && requestsLeft > 0;
    }

    /** How long the connection may stay idle in a pool that allows {@code configuredNanos}. */
    long idleNanos(long configuredNanos) {
        return Math.min(idleNanos, configuredNanos);
    }
}
