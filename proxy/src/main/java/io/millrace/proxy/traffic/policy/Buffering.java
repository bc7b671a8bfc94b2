package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.traffic.spool.SpoolDisk;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;

/**
 * The policy {@code buffering} of a route.
 *
 * @param requestBytes how much of a request's body may be stored; 0 if requests are streamed
 * @param responseBytes the same for a response
 * @param latest the newest plan of this route that differs only in its action, which a slow upload follows
 * @param requests counts the bodies that were read whole before an endpoint was picked
 * @param responses counts those of which a part waited for the client
 * @param overflows counts those that did not fit
 */
@NullMarked
public record Buffering(
        long requestBytes,
        long responseBytes,
        SpoolDisk disk,
        AtomicReference<RoutePlan> latest,
        PolicyCounter requests,
        PolicyCounter responses,
        PolicyCounter overflows) {

    /** Where a request goes now that has passed the route's policies some time ago, and was given {@code chosen}. */
    @SuppressWarnings("ReferenceEquality") // Each plan has its own instance.
    public Pool currentPool(Request request, Pool chosen) {
        RoutePlan plan = Objects.requireNonNull(latest.get());
        Pool next = plan.forwarding().buffering() == this ? null : plan.pool(request);
        return (next == null ? chosen : next).active();
    }
}
