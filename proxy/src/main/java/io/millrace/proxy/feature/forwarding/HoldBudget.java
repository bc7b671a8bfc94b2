package io.millrace.proxy.feature.forwarding;

import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The limit on the source ports that closed copies hold, so that a node has free ones when it takes over.
 *
 * <p>Threading: the flow thread.
 */
@NullMarked
final class HoldBudget {
    /** The holds of two periods can overlap, and then take half of an endpoint's ports. */
    static final int PER_PERIOD = 16_000;

    private final Map<InetSocketAddress, Integer> taken = new HashMap<>();
    private long sinceMillis;

    /** Returns whether one more port of the endpoint may be held. */
    boolean take(InetSocketAddress endpoint, long nowMillis) {
        if (taken.isEmpty() || nowMillis - sinceMillis >= SourcePorts.HOLD_MILLIS) {
            taken.clear();
            sinceMillis = nowMillis;
        }
        return taken.merge(endpoint, 1, Integer::sum) <= PER_PERIOD;
    }
}
