package io.millrace.sessionsync.gossip;

import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.gossip.GossipFrame.Hello;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Watches this node's links and keeps the {@link Topology} equal to that of its neighbors. A new advertisement is
 * flooded at once, and digests in the periodic hellos repair what was lost.
 */
@NullMarked
final class Gossiper {

    private final long self;
    private final Network network;
    private final GossipTiming timing;
    private final Topology topology;
    private final Map<Long, Neighbor> neighbors = new LinkedHashMap<>();
    private final Map<Member, Neighbor> byMember = new HashMap<>();
    private List<Member> greeted = List.of();
    private long helloAtMillis;
    private long pausedAtMillis;

    Gossiper(long self, Network network, GossipTiming timing, Topology topology) {
        this.self = self;
        this.network = network;
        this.timing = timing;
        this.topology = topology;
    }

    /** Null for a node that this one does not hear. */
    @Nullable
    Neighbor neighbor(Member member) {
        return byMember.get(member);
    }

    /** Sends to a neighbor; returns false if there is none, or if its queue is full. */
    boolean send(long node, Lane lane, byte[] frame) {
        Neighbor neighbor = neighbors.get(node);
        return neighbor != null && network.send(neighbor.member(), lane, frame);
    }

    /** This node was not running, so its neighbors are right to report it silent. */
    void onPause(long nowMillis) {
        pausedAtMillis = nowMillis;
    }

    /** Returns whether the hello brought news. */
    boolean onHello(Member from, Hello hello, long nowMillis) {
        if (!byMember.containsKey(from) && neighbors.size() < GossipCodec.MAX_NODES) {
            Neighbor added = new Neighbor(from, timing);
            added.onFrame(nowMillis);
            byMember.put(from, added);
            neighbors.put(NodeId.of(from), added);
        }
        Neighbor sender = byMember.get(from);
        if (sender == null) {
            return false;
        }
        sender.onDigest(hello.digest());
        boolean news = false;
        for (Advertisement each : hello.advertisements()) {
            if (each.id() != self && topology.add(each, nowMillis)) {
                news = true;
                flood(each, sender);
            }
        }
        return news;
    }

    /* Nodes with a working link to the origin get the advertisement from there. */
    private void flood(Advertisement advertisement, Neighbor sender) {
        long origin = advertisement.id();
        neighbors.forEach((id, neighbor) -> {
            boolean linked =
                    advertisement.links().get(id) == LinkState.UP && topology.state(id, origin) == LinkState.UP;
            if (id != origin && !neighbor.member().equals(sender.member()) && !linked) {
                network.send(neighbor.member(), Lane.CONTROL, hello(List.of(advertisement)));
            }
        });
    }

    /** Brings this node's advertisement up to date, and returns whether that changed it. */
    boolean advertise(boolean joining, long nowMillis) {
        if (neighbors.values().removeIf(neighbor -> neighbor.dead(nowMillis))) {
            byMember.values().removeIf(neighbor -> neighbor.dead(nowMillis));
        }
        Map<Long, LinkState> links = new LinkedHashMap<>();
        neighbors.forEach((id, neighbor) -> links.put(id, state(id, neighbor, nowMillis)));
        Advertisement own = topology.get(self);
        if (own.joining() == joining && own.links().equals(links)) {
            return false;
        }
        helloAtMillis = nowMillis;
        return topology.add(
                new Advertisement(own.member(), own.address(), own.sequence() + 1, joining, links), nowMillis);
    }

    private LinkState state(long id, Neighbor neighbor, long nowMillis) {
        if (neighbor.silent(nowMillis)) {
            return LinkState.SILENT;
        }
        boolean running = nowMillis - pausedAtMillis >= timing.silentMillis();
        return running && topology.state(id, self) == LinkState.SILENT ? LinkState.UNHEARD : LinkState.UP;
    }

    /** When the next hello or timeout is due. */
    long dueMillis(long nowMillis) {
        long dueMillis = helloAtMillis;
        for (Neighbor neighbor : neighbors.values()) {
            dueMillis = Math.min(dueMillis, neighbor.dueMillis(nowMillis));
        }
        return dueMillis;
    }

    /** Sends a hello to every contact if one is due, and tries to connect to the nodes that only others hear. */
    void greet(long nowMillis) {
        if (nowMillis < helloAtMillis && network.contacts().equals(greeted)) {
            return;
        }
        helloAtMillis = nowMillis + timing.helloMillis();
        for (Advertisement each : topology.connected()) {
            if (each.id() != self && !byMember.containsKey(each.member())) {
                network.connect(each.member(), each.address());
            }
        }
        greeted = network.contacts();
        byte[] brief = hello(List.of(topology.get(self)));
        for (Member contact : greeted) {
            Neighbor neighbor = byMember.get(contact);
            boolean all = neighbor != null && neighbor.takeNeedsTopology(topology.digest(), nowMillis);
            network.send(contact, Lane.CONTROL, all ? hello(topology.connected()) : brief);
        }
    }

    private byte[] hello(List<Advertisement> advertisements) {
        return GossipCodec.encode(new Hello(topology.digest(), advertisements));
    }
}
