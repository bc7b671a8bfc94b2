package io.millrace.proxy.feature.connections;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.report.ConnectionReport;
import io.millrace.proxy.net.loop.ConnectionIds;
import io.millrace.proxy.net.loop.ConnectionOrder;
import io.millrace.proxy.net.loop.ConnectionStatus;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.millrace.proxy.traffic.client.SelectableConnection;
import io.millrace.proxy.traffic.l4.udp.WorkerFlows;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Client connections and UDP flows. */
@NullMarked
record Connections(
        @JsonPropertyDescription("Total count, including those not shown")
        int open,

        List<ConnectionReport> connections,

        @JsonPropertyDescription("Says that clients which the kernel forwards are left out; may be missing") @Nullable
        String note) {

    private static final int USUAL = 50;
    private static final int MOST = 1000;

    /** It may wait for seconds. */
    static Connections list(NodeContext node, Call call) throws Problem {
        ConnectionOrder order = call.word("by", ConnectionOrder.class, ConnectionOrder.AGE);
        int most = call.number("limit", USUAL, MOST);
        String listener = optional(call, "listener");
        Selection selection =
                Selection.of(ConnectionIds.NONE, listener, optional(call, "client"), optional(call, "endpoint"));
        ConnectionFilter filter = selection.filter();
        List<ConnectionStatus> connections = node.workers()
                .connections(order, most, each -> each instanceof SelectableConnection it && it.matches(filter));
        List<ConnectionReport> found = Stream.concat(
                        connections.stream(), WorkerFlows.first(node.workers(), filter, order, most))
                .sorted(order.comparator())
                .limit(most)
                .map(ConnectionReport::of)
                .toList();
        if (found.isEmpty() && !selection.isConfigured(node.active())) {
            throw selection.notFound();
        }
        return new Connections(
                node.openConnections(),
                found,
                node.active().forwardingNoteOrNull(each -> listener == null || listener.equals(each.name())));
    }

    private static @Nullable String optional(Call call, String name) throws Problem {
        return call.query().containsKey(name) ? call.text(name) : null;
    }
}
