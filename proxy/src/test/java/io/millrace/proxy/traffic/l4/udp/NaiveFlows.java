package io.millrace.proxy.traffic.l4.udp;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** What a table of flows should hold, found by looking at each flow each time. */
final class NaiveFlows {

    /** One flow. */
    static final class Known {
        final String client;
        final String source;
        long heardNanos;
        long heardAs;
        boolean answered;
        boolean confirmed;

        Known(String client, String source) {
            this.client = client;
            this.source = source;
        }
    }

    private final List<Known> flows = new ArrayList<>();
    private long events;

    int size() {
        return flows.size();
    }

    List<String> clients() {
        return flows.stream().map(flow -> flow.client).sorted().toList();
    }

    Optional<Known> find(String client) {
        return flows.stream().filter(flow -> flow.client.equals(client)).findAny();
    }

    FlowRoom room(String source, FlowLimits limits) {
        if (flows.stream().filter(flow -> flow.source.equals(source)).count() >= limits.flowsPerSource()) {
            return FlowRoom.NONE_FOR_SOURCE;
        }
        if (flows.size() < limits.flows()) {
            return FlowRoom.FREE;
        }
        return idlestUnconfirmed().isPresent() ? FlowRoom.BY_EVICTION : FlowRoom.NONE;
    }

    Optional<Known> idlestUnconfirmed() {
        return flows.stream().filter(flow -> !flow.confirmed).min(Comparator.comparingLong(flow -> flow.heardAs));
    }

    void add(Known flow, long nowNanos) {
        flows.add(flow);
        heard(flow, nowNanos);
    }

    void clientSpoke(Known flow, long nowNanos) {
        flow.confirmed |= flow.answered;
        heard(flow, nowNanos);
    }

    void endpointSpoke(Known flow, long nowNanos) {
        flow.answered = true;
        heard(flow, nowNanos);
    }

    private void heard(Known flow, long nowNanos) {
        flow.heardNanos = nowNanos;
        flow.heardAs = ++events;
    }

    void remove(Known flow) {
        flows.remove(flow);
    }

    List<Known> silentFor(long idleNanos, long nowNanos) {
        return flows.stream()
                .filter(flow -> nowNanos - flow.heardNanos >= idleNanos)
                .toList();
    }
}
