package io.millrace.proxy.node.admin;

import io.millrace.proxy.control.report.ClusterReport.Link;
import io.millrace.proxy.control.report.ClusterReport.PeerReport;
import io.millrace.proxy.node.cluster.NodeCluster;
import io.millrace.sessionsync.gossip.PeerLink;
import io.millrace.sessionsync.replicate.ReplicaState.PeerState;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Combines the replication state of each peer with the link to it. */
@NullMarked
final class PeerReports {

    private PeerReports() {}

    static List<PeerReport> reachable(NodeCluster cluster) {
        List<PeerLink> links = cluster.routes().peers();
        return cluster.state().peers().stream()
                .sorted(Comparator.comparing(PeerState::name))
                .flatMap(peer -> links.stream()
                        .filter(link -> link.reachable() && link.name().equals(peer.name()))
                        .limit(1)
                        .map(link -> report(peer, link)))
                .toList();
    }

    static List<String> unreachable(NodeCluster cluster) {
        return cluster.routes().peers().stream()
                .filter(link -> !link.reachable())
                .map(PeerLink::name)
                .toList();
    }

    private static PeerReport report(PeerState peer, PeerLink link) {
        Link kind = link.link() == PeerLink.Kind.DIRECT ? Link.DIRECT : Link.RELAYED;
        return new PeerReport(
                peer.name(), kind, link.via(), peer.ready(), peer.lag(), peer.differences(), peer.clockAhead());
    }
}
