package io.millrace.proxy.traffic.l4.udp;

/** Whether a table has room for one more flow of a client. */
public enum FlowRoom {
    /** There is room. */
    FREE,
    /** The idlest flow that is not confirmed has to go. */
    BY_EVICTION,
    /** The client has as many flows as one may have. */
    NONE_FOR_SOURCE,
    /** The table is full of flows that are confirmed. */
    NONE;

    /** Whether a flow may be added. */
    public boolean enough() {
        return this == FREE || this == BY_EVICTION;
    }
}
