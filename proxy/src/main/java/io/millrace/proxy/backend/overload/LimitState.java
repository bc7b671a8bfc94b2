package io.millrace.proxy.backend.overload;

import org.jspecify.annotations.NullMarked;

/**
 * What this node has learned about one endpoint.
 *
 * @param enforced whether the endpoint has shown a queue, and requests above the limit wait now
 * @param limit concurrent requests; 0 if the endpoint has never been overloaded
 * @param baseNanos the typical latency of its responses when they do not queue; 0 if unknown
 * @param saturatedPerSecond the responses that this node got when the endpoint was last saturated; 0 if unknown
 */
@NullMarked
public record LimitState(boolean enforced, int limit, long baseNanos, double saturatedPerSecond) {

    public static final LimitState UNKNOWN = new LimitState(false, 0, 0, 0);
}
