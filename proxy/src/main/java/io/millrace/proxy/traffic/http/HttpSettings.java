package io.millrace.proxy.traffic.http;

import io.millrace.proxy.config.ForwardedConfig;
import io.millrace.proxy.traffic.accesslog.AccessLog;
import io.millrace.proxy.traffic.policy.RoutePlan;
import io.millrace.proxy.traffic.route.RouteTable;
import io.millrace.proxy.traffic.wire.HeadRules;
import java.util.List;

/**
 * What an http listener does with an exchange, as of one configuration.
 *
 * @param unrouted of requests that no route is for, or that are none
 * @param requestNanos bound of a whole exchange, 0 = none
 * @param requestBodyNanos time a request body may take in any case, before {@code minBodyRate} counts
 * @param minBodyRate slowest request body in bytes per second, 0 = any
 * @param tunnelDrainNanos grace of an upgraded connection when it is to end
 * @param abortOnCloseNanos see {@link ClientClose}; 0 = off
 * @param http2 null where HTTP/2 is not spoken
 * @param http3 the same limits for HTTP/3; null where it is not spoken
 * @param accessLog null for none
 * @param tracing null where traces are passed on as they come
 * @param bufferBytes held in memory for a slow reader, per direction
 */
public record HttpSettings(
        RouteTable<RoutePlan> routes,
        RoutePlan unrouted,
        HeadRules rules,
        ForwardedPolicy forwarded,
        long requestHeadNanos,
        long requestBodyNanos,
        long clientIdleNanos,
        long requestNanos,
        int pipelineDepth,
        int bufferBytes,
        int minBodyRate,
        long tunnelDrainNanos,
        long abortOnCloseNanos,
        Http2Settings http2,
        Http2Settings http3,
        AccessLog accessLog,
        Tracing tracing) {

    /** Adds no forwarding header: a policy writes the whole head of its subrequest. */
    private static final ForwardedPolicy VERBATIM =
            new ForwardedPolicy(new ForwardedConfig(List.of(), false, false, false, false));

    /** The settings of a {@link Subrequest}, which is neither logged nor traced. */
    HttpSettings forSubrequest(long timeoutNanos) {
        return new HttpSettings(
                routes,
                unrouted,
                rules,
                VERBATIM,
                requestHeadNanos,
                requestBodyNanos,
                clientIdleNanos,
                timeoutNanos,
                pipelineDepth,
                bufferBytes,
                minBodyRate,
                tunnelDrainNanos,
                abortOnCloseNanos,
                http2,
                http3,
                null,
                null);
    }
}
