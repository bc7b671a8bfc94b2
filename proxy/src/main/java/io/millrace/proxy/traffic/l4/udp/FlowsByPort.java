package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.net.socket.UdpPort;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An index of a table's flows by listening port, so that a reload or an upgrade does not search the table once for
 * each port of a range. It exists only from {@link #of} to {@link #forget}. Threading: the table's worker.
 */
@NullMarked
final class FlowsByPort {

    private @Nullable Map<UdpPort, Set<UdpFlow>> index;

    /** The idlest first. */
    List<UdpFlow> of(UdpPort port, FlowTable<UdpFlow> table) {
        if (index == null) {
            index = new HashMap<>();
            table.inOrder(_ -> true).forEach(this::add);
        }
        Set<UdpFlow> flows = index.get(port);
        return flows == null
                ? List.of()
                : flows.stream()
                        .sorted((one, other) -> Long.signum(one.heardNanos() - other.heardNanos()))
                        .toList();
    }

    void add(UdpFlow flow) {
        if (index != null) {
            index.computeIfAbsent(flow.port(), _ -> new LinkedHashSet<>()).add(flow);
        }
    }

    void remove(UdpFlow flow) {
        Set<UdpFlow> flows = index == null ? null : index.get(flow.port());
        if (flows != null) {
            flows.remove(flow);
        }
    }

    void forget() {
        index = null;
    }
}
