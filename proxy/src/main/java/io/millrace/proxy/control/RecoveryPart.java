package io.millrace.proxy.control;

import io.millrace.healthcheck.schedule.Check;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.decision.NodeCondition;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What a feature adds to a cluster node's judgment of itself. Threading: any thread; no method may wait. */
@NullMarked
public interface RecoveryPart {

    /** Why the node must report unready; null if it need not. */
    default @Nullable String withdrawal() {
        return null;
    }

    /** Health checks of its own, by site. They also show whether the node's network works. */
    default Map<String, List<Check>> checks(Config config) {
        return Map.of();
    }

    /** The servers that it sends clients to. A node with one of them on its own machine is never isolated. */
    default List<InetAddress> servers(Config config) {
        return List.of();
    }

    /** Its failback holds, for the peers. Called under the lock of the decisions. */
    default Map<Long, NodeCondition.PolicyHold> holds() {
        return Map.of();
    }

    /** The virtual addresses that this node holds, for the peers. */
    default List<InetAddress> heldAddresses() {
        return List.of();
    }

    /** Whether it has what it needs from the peers. A node that was cut off waits for that before it is ready. */
    default boolean caughtUp() {
        return true;
    }
}
