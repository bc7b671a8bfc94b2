package io.millrace.proxy.node.admin;

import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.decision.ClusterCall;
import io.millrace.proxy.control.decision.ClusterCall.Replies;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.cluster.NodeCluster;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The nodes that may be sending traffic, and whose reply a wait therefore needs. A node knows only those that it has seen
 * and those of its {@code cluster.peers}, so all nodes are asked whom they miss.
 *
 * <p>Threading: any thread that may wait.
 */
@NullMarked
final class ExpectedNodes {

    private static final int MAX_NAMED = 20;

    /** The nodes that have replied. */
    record Present(Set<String> nodes) {}

    /** The others that one node expects, in words. */
    record Absent(List<String> findings) {}

    private final Node node;
    private final ClusterCall<Present, Absent> call;

    ExpectedNodes(Node node) {
        this.node = node;
        this.call = node.decisions().calls().register("absent-nodes/1", Present.class, Absent.class, this::absent);
    }

    /** This node, and the peers that it has seen lately and that are not known to be gone. */
    Set<String> names() {
        NodeCluster cluster = node.clusterOrNull();
        Set<String> stopped = node.decisions().store().shared().reports().stopped();
        return call.nodes().stream()
                .filter(name -> cluster == null || !cluster.attendance().isGone(name, stopped.contains(name)))
                .collect(Collectors.toSet());
    }

    /** Whom else any of these nodes expects, in words. */
    List<String> besides(Set<String> present) {
        Replies<Absent> replies = call.ask(present, new Present(present));
        return Stream.concat(
                        replies.missing().entrySet().stream()
                                .map(each ->
                                        each.getKey() + ": " + each.getValue().text()),
                        replies.byNode().values().stream().flatMap(reply -> reply.findings().stream()))
                .toList();
    }

    private Absent absent(Present present) {
        NodeCluster cluster = node.clusterOrNull();
        String self = node.decisions().store().node();
        // Read first, so that a node which joins now is in one of the two lists.
        List<InetSocketAddress> unseen =
                cluster == null ? List.of() : cluster.attendance().seedsBesides(call.nodes());
        Stream<String> lost = names().stream()
                .filter(name -> !present.nodes().contains(name))
                .map(name -> self + ": it also knows node " + name + ", which has not replied");
        Stream<String> listed =
                unseen.stream().map(seed -> self + ": it has seen no node at " + text(seed) + " of its cluster.peers");
        return new Absent(Stream.concat(lost, listed).limit(MAX_NAMED).toList());
    }

    private static String text(InetSocketAddress seed) {
        return seed.isUnresolved() ? seed.getHostString() + ":" + seed.getPort() : IpLiteral.textWithPort(seed);
    }
}
