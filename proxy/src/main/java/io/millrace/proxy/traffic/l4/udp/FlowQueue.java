package io.millrace.proxy.traffic.l4.udp;

/** Flows in the order in which they were heard last, linked through themselves. Threading: the worker of their table. */
final class FlowQueue {

    private Flow idlest;
    private Flow latest;
    private int size;

    int size() {
        return size;
    }

    /** The one that has been silent longest; null when there is none. */
    Flow idlestOrNull() {
        return idlest;
    }

    /** Adds a flow that is in no queue, as the one heard last. */
    void add(Flow flow) {
        flow.queue = this;
        flow.older = latest;
        if (latest == null) {
            idlest = flow;
        } else {
            latest.newer = flow;
        }
        latest = flow;
        size++;
    }

    void remove(Flow flow) {
        if (flow.older == null) {
            idlest = flow.newer;
        } else {
            flow.older.newer = flow.newer;
        }
        if (flow.newer == null) {
            latest = flow.older;
        } else {
            flow.newer.older = flow.older;
        }
        flow.older = null;
        flow.newer = null;
        flow.queue = null;
        size--;
    }
}
