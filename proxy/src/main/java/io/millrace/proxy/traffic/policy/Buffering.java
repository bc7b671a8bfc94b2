package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.traffic.spool.SpoolDisk;
import org.jspecify.annotations.NullMarked;

/**
 * The policy {@code buffering} of a route.
 *
 * @param requestBytes how much of a request's body may be stored; 0 if requests are streamed
 * @param responseBytes the same for a response
 * @param route equal for the versions of a route that differ only in their action
 * @param requests counts the bodies that were read whole before an endpoint was picked
 * @param responses counts those of which a part waited for the client
 * @param overflows counts those that did not fit
 */
@NullMarked
public record Buffering(
        long requestBytes,
        long responseBytes,
        SpoolDisk disk,
        Object route,
        PolicyCounter requests,
        PolicyCounter responses,
        PolicyCounter overflows) {}
