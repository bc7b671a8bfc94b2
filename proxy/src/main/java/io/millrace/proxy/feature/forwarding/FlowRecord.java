package io.millrace.proxy.feature.forwarding;

import org.jspecify.annotations.NullMarked;

/**
 * What the cluster knows of a flow. Of two records with the same key, the newer one wins.
 *
 * @param version the wall time of the packet that was reported, and above every version that its node knew; 0 for a flow
 *     that a starting process found in the kernel
 * @param carrier identifies the node that saw that packet
 * @param seenMillis the time of that packet on this node's steady clock
 * @param afterFin with {@code direct}, whether that packet came so long after the client's FIN that the connection is
 *     half-closed
 */
@NullMarked
record FlowRecord(Flow flow, long version, int carrier, long seenMillis, boolean afterFin) {
    FlowRecord(Flow flow, long version, int carrier, long seenMillis) {
        this(flow, version, carrier, seenMillis, false);
    }

    FlowKey key() {
        return flow.key();
    }

    boolean newerThan(FlowRecord other) {
        return version != other.version ? version > other.version : carrier > other.carrier;
    }
}
