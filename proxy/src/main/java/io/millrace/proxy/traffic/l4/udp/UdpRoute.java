package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.backend.pool.FlowChooser;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The pools of a udp listener that has a route in place of one pool. Threading: immutable.
 *
 * @param chooser null to drop every datagram
 * @param byPool the listener's settings with each pool that gets traffic, by its name
 */
@NullMarked
public record UdpRoute(@Nullable FlowChooser chooser, Map<String, UdpSettings> byPool) {

    /** The settings for a datagram; null to drop it. A flow keeps its pool while that has a share. */
    @Nullable
    UdpSettings choose(FlowKey key, @Nullable UdpFlow flow) {
        UdpSettings kept = flow == null ? null : of(flow.endpoint());
        if (kept != null || chooser == null) {
            return kept;
        }
        Pool pool = chooser.poolOfFlow(key.hashCode());
        return pool == null ? null : byPool.get(pool.name());
    }

    @Nullable
    UdpSettings of(Endpoint endpoint) {
        return byPool.get(endpoint.identity().pool());
    }
}
