package io.millrace.proxy.config;

import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How a pool opens, keeps and closes connections to its endpoints.
 *
 * @param retryWindow how long after an endpoint's first refusal connects are retried; zero for never
 * @param maxWaiting requests and connections that may wait for a retry at the same time
 * @param closeOn the events that close open connections
 * @param limits null if endpoints take any amount of work
 * @param overload null for off
 */
@NullMarked
public record ConnectionPolicy(
        Duration retryWindow,
        int maxWaiting,
        Set<CloseOn> closeOn,
        TcpKeepalive keepalive,
        @Nullable EndpointLimits limits,
        @Nullable OverloadConfig overload) {

    /** An event that closes open connections. */
    public enum CloseOn {
        DOWN,
        MAINTENANCE,
        /** Any move of the traffic to another tier, so that only one tier ever has clients. */
        FAILBACK
    }

    public boolean closeOnDown() {
        return closeOn.contains(CloseOn.DOWN);
    }

    public boolean closeOnFailback() {
        return closeOn.contains(CloseOn.FAILBACK);
    }
}
