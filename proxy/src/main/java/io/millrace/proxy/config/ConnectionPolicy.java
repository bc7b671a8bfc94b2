package io.millrace.proxy.config;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How a pool opens, keeps and closes connections to its endpoints.
 *
 * @param retryWindow how long after an endpoint's first refusal connects are retried; zero for never
 * @param maxWaiting requests and connections that may wait for a retry at the same time
 * @param closeOnDown whether open connections close when their endpoint goes DOWN
 * @param limits null if endpoints take any amount of work
 * @param overload null for off
 */
@NullMarked
public record ConnectionPolicy(
        Duration retryWindow,
        int maxWaiting,
        boolean closeOnDown,
        TcpKeepalive keepalive,
        @Nullable EndpointLimits limits,
        @Nullable OverloadConfig overload) {}
