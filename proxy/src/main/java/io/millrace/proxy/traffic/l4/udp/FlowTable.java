package io.millrace.proxy.traffic.l4.udp;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The flows of one worker: found by their key, bounded in all and by client together with those of other workers, and ended when
 * they are idle.
 *
 * <p>Threading: one worker. Time: told by the caller, never going back. Limits: as {@link FlowLimits} say.
 *
 * <p>Why a full table evicts as it does: evicting the idlest of all would let a flood of forged addresses throw out every real flow
 * within one table's worth of datagrams, and refusing every new one would let the same flood shut out all new clients until it
 * has been idle. So flows whose client showed that it gets its answers stay, and the idlest of the others makes room. What
 * loses its flow that way opens another with its next datagram.
 */
public final class FlowTable<F extends Flow> {

    private final Map<FlowKey, F> flows = new HashMap<>();
    private final FlowCounts counts;
    private final FlowQueue unconfirmed = new FlowQueue();
    private final FlowQueue confirmed = new FlowQueue();
    private final FlowEvents<? super F> events;
    private FlowLimits limits;

    /** @param counts of all tables that share the limits */
    public FlowTable(FlowLimits limits, FlowCounts counts, FlowEvents<? super F> events) {
        this.limits = limits;
        this.counts = counts;
        this.events = events;
    }

    /** Other limits from now on. No flow ends by this; above its new limit the table only shrinks or stays. */
    public void limits(FlowLimits next) {
        limits = next;
    }

    public int size() {
        return flows.size();
    }

    int confirmedSize() {
        return confirmed.size();
    }

    /** The flow of {@code key}; null when there is none. */
    public F findOrNull(FlowKey key) {
        return flows.get(key);
    }

    /** Whether a flow of {@code key}, which is not in the table, may be added now. */
    public FlowRoom room(FlowKey key) {
        if (counts.of(key.source()) >= limits.flowsPerSource()) {
            return FlowRoom.NONE_FOR_SOURCE;
        }
        if (counts.flows() < limits.flows()) {
            return FlowRoom.FREE;
        }
        return unconfirmed.size() > 0 ? FlowRoom.BY_EVICTION : FlowRoom.NONE;
    }

    /**
     * Adds a flow that is in no table, for the datagram of a client that is then told by {@link #clientSpoke}.
     *
     * <p>Errors: {@link IllegalStateException} when there is another flow of that key; nothing has changed then. Limits: it is for the
     * caller to ask for {@link #room} first; what several workers add at the same instant may be one too many for each.
     */
    public void add(F flow, long nowNanos) {
        if (flows.putIfAbsent(flow.key(), flow) != null) {
            throw new IllegalStateException("a second flow of one key");
        }
        if (counts.flows() >= limits.flows()) {
            evict();
        }
        counts.add(flow.key().source());
        flow.begun(nowNanos);
        unconfirmed.add(flow);
        events.onFlowOpened(flow);
    }

    /** Adds a flow of another process with its history, even above the limits. Add the idlest first. */
    void restore(F flow) {
        flows.put(flow.key(), flow);
        counts.add(flow.key().source());
        (flow.confirmed() ? confirmed : unconfirmed).add(flow);
        events.onFlowOpened(flow);
    }

    /** The flows that are {@code meant}: the unconfirmed ones and then the confirmed ones, each with the idlest first. */
    @SuppressWarnings("unchecked") // The queues hold only flows of this table.
    List<F> inOrder(Predicate<? super F> meant) {
        List<F> found = new ArrayList<>();
        for (FlowQueue queue : List.of(unconfirmed, confirmed)) {
            for (Flow flow = queue.idlestOrNull(); flow != null; flow = flow.newer) {
                if (meant.test((F) flow)) {
                    found.add((F) flow);
                }
            }
        }
        return found;
    }

    /** A datagram of the client has come. */
    public void clientSpoke(F flow, long nowNanos) {
        heard(flow, flow.countOfClient() ? confirmed : flow.queue, nowNanos);
    }

    /** A datagram of the endpoint has come. */
    public void endpointSpoke(F flow, long nowNanos) {
        flow.countAnswer();
        heard(flow, flow.queue, nowNanos);
    }

    private static void heard(Flow flow, FlowQueue next, long nowNanos) {
        flow.heard(nowNanos);
        flow.queue.remove(flow);
        next.add(flow);
    }

    /** Ends the idlest flow that is not confirmed. Returns whether there was one. */
    public boolean evict() {
        return evictFrom(unconfirmed);
    }

    /** Ends the idlest confirmed flow. Returns whether there was one. */
    boolean evictConfirmed() {
        return evictFrom(confirmed);
    }

    private boolean evictFrom(FlowQueue queue) {
        if (queue.size() == 0) {
            return false;
        }
        end(idlestOf(queue), FlowEnd.EVICTED);
        return true;
    }

    /** Takes a flow out; nothing happens when it has been taken out already. */
    public void end(F flow, FlowEnd reason) {
        if (flow.queue == null) {
            return;
        }
        flow.queue.remove(flow);
        flows.remove(flow.key());
        counts.remove(flow.key().source());
        events.onFlowEnded(flow, reason);
    }

    /**
     * Ends flows that have been silent for {@code idleNanos}.
     *
     * @param atMost how many of those that are confirmed, and as many of the others, so that a flood that ends at once keeps neither the
     *     worker from its other work nor confirmed flows from their end
     * @return whether there may be more
     */
    public boolean expire(long nowNanos, long idleNanos, int atMost) {
        boolean more = expire(unconfirmed, nowNanos, idleNanos, atMost);
        return expire(confirmed, nowNanos, idleNanos, atMost) || more;
    }

    private boolean expire(FlowQueue queue, long nowNanos, long idleNanos, int atMost) {
        for (int ended = 0; ended < atMost; ended++) {
            if (queue.size() == 0 || nowNanos - queue.idlestOrNull().heardNanos() < idleNanos) {
                return false;
            }
            end(idlestOf(queue), FlowEnd.IDLE);
        }
        return true;
    }

    /** Ends those flows that are {@code meant}. */
    public void endAll(FlowEnd reason, Predicate<? super F> meant) {
        List<F> all = flows.values().stream().filter(meant).toList();
        all.forEach(flow -> end(flow, reason));
    }

    private F idlestOf(FlowQueue queue) {
        return flows.get(queue.idlestOrNull().key());
    }
}
