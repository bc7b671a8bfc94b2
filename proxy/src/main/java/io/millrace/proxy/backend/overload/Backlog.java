package io.millrace.proxy.backend.overload;

import org.jspecify.annotations.NullMarked;

/**
 * A queue at an endpoint, with the first limit for it.
 *
 * @param harmless the concurrency that the endpoint usually has without a queue
 * @param perNano the rate at which the queue drains
 * @param usualNanos the latency to expect under the limit
 * @param natural the stretch that is not due to the queue
 * @param stretch at twice the limit; NaN if unknown
 * @param silent whether all that shows the queue is that clients leave
 */
@NullMarked
record Backlog(
        double limit,
        double harmless,
        long open,
        double perNano,
        long usualNanos,
        double natural,
        double stretch,
        boolean silent) {}
