package io.millrace.sessionsync.gossip;

import static java.util.Objects.requireNonNull;

import io.millrace.sessionsync.cluster.Cluster;
import io.millrace.sessionsync.cluster.ClusterListener;
import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.gossip.GossipFrame.Hello;
import io.millrace.sessionsync.gossip.GossipFrame.Relay;
import io.millrace.sessionsync.gossip.PeerLink.Kind;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Presents every node that some path reaches as a member, and carries frames along that path.
 *
 * <p>It stands between a {@link Network} and replication. The origin writes the whole path into a relayed frame, so
 * frames cannot loop. The first discovery shows a starting node whom to wait for. An empty
 * frame from the network means that the sender's connection has ended.
 *
 * <p>Threading: the replication thread, except for {@link #routes}.
 * <br>Time: the router's clock stops while the thread does, so a pause of this process takes no link down.
 */
@NullMarked
public final class Router implements Cluster, ClusterListener {

    private static final long REFRESH_MILLIS = 1_000;

    /** Added to the grace period of a starting node, whose first TLS handshakes are slow. */
    private static final long COLD_START_MILLIS = 1_500;

    private final Member self;
    private final long id;
    private final Network network;
    private final GossipTiming timing;
    private final Consumer<List<PeerLink>> onLinks;
    private final Topology topology;
    private final Gossiper gossiper;
    private final Roster roster;

    /** For new nodes with only an indirect path: when relaying begins. */
    private final Map<Long, Long> graceUntilMillis = new HashMap<>();

    private Map<Long, List<Long>> paths = Map.of();
    /** The path to each member. */
    private Map<Member, List<Long>> members = Map.of();

    private @Nullable ClusterListener listener;
    private @Nullable List<Member> found;
    private long foundAtMillis;
    private boolean joined;
    private boolean stale = true;
    private boolean started;
    private long turnAtNanos;
    private long clockNanos;
    private long sleepNanos;
    private long refreshAtMillis;
    /** When this starting node last had no path to anyone. */
    private long aloneAtMillis;

    private long relayed;
    private long refused;
    private List<PeerLink> links = List.of();
    private volatile Map<String, InetSocketAddress> addresses = Map.of();
    private volatile Routes routes = new Routes(false, List.of(), 0, 0);

    /**
     * Creates the router of a node that has not joined yet.
     *
     * @param address where other nodes connect to this one
     * @param onLinks receives the peers when this node has joined, and after each change
     */
    public Router(
            Member self,
            InetSocketAddress address,
            Network network,
            GossipTiming timing,
            Consumer<List<PeerLink>> onLinks) {
        this.self = self;
        this.id = NodeId.of(self);
        this.network = network;
        this.timing = timing;
        this.onLinks = onLinks;
        this.topology = new Topology(new Advertisement(self, address, 0, true, Map.of()));
        this.gossiper = new Gossiper(id, network, timing, topology);
        this.roster = new Roster(self.name());
    }

    /** Sets the receiver of members and frames. Call it before the first turn. */
    public void deliverTo(ClusterListener replica) {
        listener = replica;
    }

    /** Returns the state as of the last turn. Any thread may call it. */
    public Routes routes() {
        return routes;
    }

    /** Returns where the other members accept connections, by name. Any thread may call it. */
    public Map<String, InetSocketAddress> addresses() {
        return addresses;
    }

    /** Checks the links and sends what is due. Call it every few milliseconds, or see {@link #planSleep}. */
    public void turn(long nowNanos) {
        long elapsedNanos = started ? nowNanos - turnAtNanos : 0;
        long longestNanos = TimeUnit.MILLISECONDS.toNanos(timing.helloMillis());
        started = true;
        turnAtNanos = nowNanos;
        boolean paused = elapsedNanos > sleepNanos + longestNanos;
        sleepNanos = 0;
        clockNanos += paused ? longestNanos : elapsedNanos;
        if (paused) {
            gossiper.onPause(now());
        }
        stale |= !joined || !graceUntilMillis.isEmpty() || now() >= refreshAtMillis;
        update(nowNanos);
        routes = new Routes(joined, links, relayed, refused);
    }

    /** Returns how long the next turn can wait unless news arrives. That wait does not count as a pause of the process. */
    public long planSleep() {
        long dueNanos = TimeUnit.MILLISECONDS.toNanos(gossiper.dueMillis(now()));
        sleepNanos = joined && graceUntilMillis.isEmpty() ? Math.max(0, dueNanos - clockNanos) : 0;
        return sleepNanos;
    }

    /** Whether a frame is one of those that nodes send periodically to show their links. */
    public static boolean isHello(byte[] frame) {
        return frame.length > 1 && GossipCodec.isGossip(frame[0]) && frame[1] == GossipCodec.HELLO;
    }

    @Override
    public boolean send(Member to, Lane lane, byte[] frame) {
        List<Long> path = members.get(to);
        if (path == null) {
            return false;
        }
        if (path.size() <= 2) {
            return network.send(to, lane, frame);
        }
        return gossiper.send(path.get(1), lane, GossipCodec.encode(new Relay(lane, path, ByteBuffer.wrap(frame))));
    }

    @Override
    public void onMembers(Collection<Member> others, long nowNanos) {
        found = List.copyOf(others);
        foundAtMillis = now();
        stale = true;
        update(nowNanos);
    }

    @Override
    public void onFrame(Member from, byte[] bytes, int offset, int length, long nowNanos, long wallMillis) {
        long sleptNanos = Math.max(0, Math.min(nowNanos - turnAtNanos, sleepNanos));
        long arrivedMillis = TimeUnit.NANOSECONDS.toMillis(clockNanos + sleptNanos);
        Neighbor neighbor = gossiper.neighbor(from);
        if (neighbor != null && length == 0) {
            neighbor.onDisconnected(arrivedMillis);
        } else if (neighbor != null) {
            neighbor.onFrame(arrivedMillis);
        }
        if (length == 0) {
            return;
        }
        if (!GossipCodec.isGossip(bytes[offset])) {
            deliver(from, bytes, offset, length, nowNanos, wallMillis);
            return;
        }
        GossipFrame frame = GossipCodec.decode(bytes, offset, length);
        if (frame instanceof Hello hello) {
            stale |= gossiper.onHello(from, hello, arrivedMillis);
        } else if (frame instanceof Relay relay) {
            onRelay(from, relay, nowNanos, wallMillis);
        } else {
            refused++;
        }
    }

    private void onRelay(Member from, Relay relay, long nowNanos, long wallMillis) {
        List<Long> path = relay.path();
        int hop = path.indexOf(id);
        if (hop < 1 || path.get(hop - 1) != NodeId.of(from)) {
            refused++;
        } else if (hop == path.size() - 1) {
            onArrival(path.get(0), relay.payload(), nowNanos, wallMillis);
        } else if (gossiper.send(path.get(hop + 1), relay.lane(), GossipCodec.encode(relay))) {
            relayed++;
        } else {
            refused++;
        }
    }

    private void onArrival(long origin, ByteBuffer payload, long nowNanos, long wallMillis) {
        if (!paths.containsKey(origin)) {
            // The origin has stopped waiting for a direct link.
            graceUntilMillis.put(origin, now());
            stale = true;
            update(nowNanos);
        }
        if (paths.containsKey(origin)) {
            Member sender = topology.get(origin).member();
            int offset = payload.arrayOffset() + payload.position();
            deliver(sender, payload.array(), offset, payload.remaining(), nowNanos, wallMillis);
        } else {
            refused++;
        }
    }

    /* The hello that made the sender a member may have come just before its frame. */
    private void deliver(Member from, byte[] bytes, int offset, int length, long nowNanos, long wallMillis) {
        if (stale && !members.containsKey(from)) {
            update(nowNanos);
        }
        requireNonNull(listener).onFrame(from, bytes, offset, length, nowNanos, wallMillis);
    }

    private void update(long nowNanos) {
        if (gossiper.advertise(!joined, now()) || stale) {
            stale = false;
            refreshAtMillis = now() + REFRESH_MILLIS;
            route();
            boolean joins = !joined && foundEveryone();
            if (joins) {
                joined = true;
                gossiper.advertise(false, now());
                route();
            }
            if (joined) {
                publish(joins, nowNanos);
            }
        }
        gossiper.greet(now());
    }

    private void route() {
        Map<Long, List<Long>> next = topology.route(paths, now());
        graceUntilMillis.keySet().retainAll(next.keySet());
        next.entrySet().removeIf(each -> inGrace(each.getKey(), each.getValue()));
        graceUntilMillis.keySet().removeAll(next.keySet());
        paths = next;
    }

    private boolean inGrace(long node, List<Long> path) {
        long graceMillis = timing.graceMillis() + (joined ? 0 : COLD_START_MILLIS);
        return path.size() > 2
                && !paths.containsKey(node)
                && now() < graceUntilMillis.computeIfAbsent(node, key -> now() + graceMillis);
    }

    /* Replication fetches the sessions of its first members, and takes an empty list to mean that there are none. */
    private boolean foundEveryone() {
        if (paths.isEmpty()) {
            aloneAtMillis = now();
        }
        boolean waitedEnough = now() - aloneAtMillis >= timing.graceMillis();
        if (!graceUntilMillis.isEmpty()) {
            return false;
        }
        if (found == null) {
            // Discovery still waits for a node that has finished starting.
            return waitedEnough && !reachableMembers().isEmpty();
        }
        // A node that responded may have stopped since.
        return waitedEnough
                || now() - foundAtMillis >= timing.graceMillis() + COLD_START_MILLIS
                || found.stream()
                        .allMatch(member -> paths.containsKey(NodeId.of(member))
                                || member.name().equals(self.name()));
    }

    /* The newest come first: of two incarnations of a node, replication takes the first. */
    private Map<Member, List<Long>> reachableMembers() {
        Map<Member, List<Long>> reachable = new LinkedHashMap<>();
        List<Advertisement> connected = topology.connected();
        for (int i = connected.size() - 1; i >= 0; i--) {
            Advertisement each = connected.get(i);
            List<Long> path = paths.get(each.id());
            if (path != null && !each.joining()) {
                reachable.put(each.member(), path);
            }
        }
        return reachable;
    }

    private void publish(boolean first, long nowNanos) {
        ClusterListener replica = requireNonNull(listener);
        Map<Member, List<Long>> before = members;
        members = reachableMembers();
        if (first || !members.keySet().equals(before.keySet())) {
            Map<String, InetSocketAddress> byName = new LinkedHashMap<>();
            for (Member member : members.keySet()) {
                byName.putIfAbsent(
                        member.name(), topology.get(NodeId.of(member)).address());
            }
            addresses = Map.copyOf(byName);
            replica.onMembers(List.copyOf(members.keySet()), nowNanos);
        }
        List<PeerLink> reachable = new ArrayList<>();
        members.forEach((member, path) -> {
            if (!path.equals(before.getOrDefault(member, path))) {
                replica.onPathChanged(member);
            }
            if (!replica.awaitsSuccessor(member.name()) || !has(reachable, member.name())) {
                reachable.add(link(member, path));
            }
        });
        // A node that is being upgraded keeps its link until its successor has joined.
        links.stream()
                .filter(link -> link.reachable() && replica.awaitsSuccessor(link.name()))
                .filter(link -> !has(reachable, link.name()))
                .forEachOrdered(reachable::add);
        List<PeerLink> next = roster.update(reachable, now());
        if (first || !next.equals(links)) {
            links = next;
            onLinks.accept(next);
        }
    }

    private static boolean has(List<PeerLink> peers, String name) {
        return peers.stream().anyMatch(peer -> peer.name().equals(name));
    }

    private PeerLink link(Member member, List<Long> path) {
        if (path.size() <= 2) {
            return new PeerLink(member.name(), Kind.DIRECT, List.of());
        }
        List<String> via = path.subList(1, path.size() - 1).stream()
                .map(relay -> topology.get(relay).member().name())
                .toList();
        return new PeerLink(member.name(), Kind.RELAYED, via);
    }

    private long now() {
        return TimeUnit.NANOSECONDS.toMillis(clockNanos);
    }
}
