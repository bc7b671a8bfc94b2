package io.millrace.proxy.traffic.l4.udp;

/**
 * Who is told of flows that come into a table and leave it.
 *
 * <p>Threading: the worker of the table. Each flow is told exactly once opened, and then exactly once ended. The table may be read
 * within a call, but not changed.
 */
public interface FlowEvents<F extends Flow> {

    /** The flow is in the table. */
    void onFlowOpened(F flow);

    /** The flow is no longer in the table. Ownership: what it holds, such as its socket, is to be given back now. */
    void onFlowEnded(F flow, FlowEnd reason);
}
