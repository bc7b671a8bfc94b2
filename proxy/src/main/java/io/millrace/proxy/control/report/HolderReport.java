package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.decision.NodeCondition;
import io.millrace.proxy.control.decision.NodeDecisions;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The virtual addresses that one node holds. */
@NullMarked
public record HolderReport(
        String node,

        @JsonPropertyDescription("Whether its /ready passes")
        boolean ready,

        @JsonPropertyDescription("False for a node of a release that does not report its addresses")
        boolean known,

        List<String> addresses) {

    /** This node and then the peers that it hears; empty if none of them has virtual addresses. */
    public static List<HolderReport> all(NodeDecisions decisions) {
        NodeCondition own = decisions.peers().own();
        List<HolderReport> all = new ArrayList<>(List.of(of(decisions.store().node(), own)));
        decisions.peers().current().forEach((name, peer) -> all.add(of(name, peer)));
        boolean any = own.addresses() != 0
                || decisions.peers().current().values().stream().anyMatch(peer -> peer.addresses() != 0);
        return any ? all : List.of();
    }

    private static HolderReport of(String node, NodeCondition condition) {
        List<InetAddress> held = condition.held();
        return new HolderReport(
                node,
                condition.ready(),
                !condition.mayHoldUnreported(),
                held == null ? List.of() : held.stream().map(IpLiteral::text).toList());
    }
}
