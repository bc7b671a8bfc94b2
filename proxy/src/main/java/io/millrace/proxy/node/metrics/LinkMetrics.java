package io.millrace.proxy.node.metrics;

import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.node.cluster.NodeCluster;
import io.millrace.sessionsync.gossip.PeerLink;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The metrics of the links to the other nodes. A peer's series ends when the cluster forgets the peer. */
@NullMarked
final class LinkMetrics {

    private LinkMetrics() {}

    static void add(Registration meters, NodeCluster cluster) {
        for (PeerLink.Kind kind : PeerLink.Kind.values()) {
            meters.gauge(
                    "millrace.cluster.peers",
                    "Other nodes by link: direct, relayed or unreachable",
                    Tags.of("link", Registration.label(kind)),
                    cluster,
                    of -> of.routes().peers().stream()
                            .filter(peer -> peer.link() == kind)
                            .count());
        }
        meters.counter(
                "millrace.cluster.relayed.frames",
                "Frames forwarded between two other nodes",
                Tags.empty(),
                cluster,
                of -> of.routes().relayedFrames());
        meters.counter(
                "millrace.cluster.gossip.refused.frames",
                "Gossip frames that were malformed or could not be forwarded",
                Tags.empty(),
                cluster,
                of -> of.routes().refusedFrames());
        MultiGauge links = meters.multiGauge(
                "millrace.cluster.link",
                "1 for each known node, with its link (self, direct, relayed or unreachable) and its relays");
        cluster.watchLinks(peers -> links.register(rows(cluster.self(), peers)));
    }

    private static List<MultiGauge.Row<?>> rows(String self, List<PeerLink> peers) {
        List<MultiGauge.Row<?>> rows = new ArrayList<>(List.of(row(self, "self", List.of())));
        peers.forEach(peer -> rows.add(row(peer.name(), Registration.label(peer.link()), peer.via())));
        return rows;
    }

    private static MultiGauge.Row<?> row(String name, String link, List<String> via) {
        return MultiGauge.Row.of(Tags.of("peer", name, "link", link, "via", String.join(",", via)), 1);
    }
}
