package io.millrace.sessionsync.engine;

import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.gossip.PeerLink;
import io.millrace.sessionsync.gossip.Router;
import io.millrace.sessionsync.gossip.Routes;
import io.millrace.sessionsync.replicate.Replica;
import io.millrace.sessionsync.replicate.Settings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLContext;

/**
 * A node's sessions in a cluster that runs: the engine, and the thread of the replica.
 *
 * <p>Threading: any thread. Another one joins and looks up names.
 * <br>Ownership: {@link #close} tells what was not told yet, and leaves.
 */
public final class Replication implements AutoCloseable {

    private final EngineCounters counters = new EngineCounters();
    private final Mailbox mailbox = new Mailbox(counters);
    private final EngineSettings settings;
    private final JGroupsCluster cluster;
    private final Router router;
    private final ReplicaThread thread;
    private final Companion companion;
    private final Attendance attendance;
    private volatile boolean left;
    private List<PeerLink> links = List.of();
    private Consumer<List<PeerLink>> linkWatcher = peers -> {};

    private Replication(
            EngineSettings settings,
            Settings replication,
            Collection<InetSocketAddress> peers,
            Consumer<ControlRecord> onControl,
            LongSupplier wallMillis)
            throws EngineException {
        this.settings = settings;
        this.cluster = new JGroupsCluster(settings, Set.of(), mailbox, counters);
        Consumer<List<PeerLink>> watchers = new MembershipLog(settings, counters).andThen(this::onLinks);
        this.router = new Router(
                settings.self(), settings.bind(), cluster, settings.detection().gossip(), next -> {
                    if (!left) {
                        watchers.accept(next);
                    }
                });
        Replica replica = new Replica(replication, router, onControl, new YieldingPace());
        router.deliverTo(replica);
        this.thread = new ReplicaThread(replica, router, mailbox, counters, wallMillis);
        int connectMillis = settings.detection().connectMillis();
        this.attendance =
                new Attendance(settings.bind(), router::addresses, address -> Presence.refuses(address, connectMillis));
        Seeds seeds = new Seeds(peers, InetAddress::getAllByName);
        seeds.watch(attendance::onSeeds);
        this.companion = new Companion(cluster, seeds, connectMillis);
    }

    /**
     * Starts, and joins the cluster beside that.
     *
     * @param peers where other members are looked for; unresolved ones are looked up now and then
     * @param onControl told of each control record that is new, by the thread of replication
     * <br>Errors: {@link EngineException} when the address cannot be bound. That nobody answers is none: a node alone is a cluster.
     */
    public static Replication start(
            EngineSettings settings,
            Settings replication,
            Collection<InetSocketAddress> peers,
            Consumer<ControlRecord> onControl)
            throws EngineException {
        return start(settings, replication, peers, onControl, System::currentTimeMillis);
    }

    /** The same with a wall clock that may be wrong. */
    public static Replication start(
            EngineSettings settings,
            Settings replication,
            Collection<InetSocketAddress> peers,
            Consumer<ControlRecord> onControl,
            LongSupplier wallMillis)
            throws EngineException {
        tryToBind(settings.bind());
        Replication started = new Replication(settings, replication, peers, onControl, wallMillis);
        started.thread.start();
        started.companion.start();
        return started;
    }

    /**
     * Starts the tables and waits for {@link #join}, for a process whose predecessor is still in the cluster.
     *
     * @param addressTaken whether the predecessor holds the address, which cannot be tried then
     */
    public static Replication prepare(
            EngineSettings settings,
            Settings replication,
            Collection<InetSocketAddress> peers,
            Consumer<ControlRecord> onControl,
            boolean addressTaken)
            throws EngineException {
        if (!addressTaken) {
            tryToBind(settings.bind());
        }
        Replication prepared = new Replication(settings, replication, peers, onControl, System::currentTimeMillis);
        prepared.thread.start();
        return prepared;
    }

    /** Binds the address and joins in the background. Call it once, after {@link #prepare}. */
    public void join() {
        companion.start();
    }

    /** Leaves the cluster and frees the address. The tables work until {@link #close}. */
    public void leave() {
        if (!left) {
            left = true;
            companion.close();
            cluster.close();
        }
    }

    /** So that an address of another process or machine is told at the start, not by a thread later. */
    private static void tryToBind(InetSocketAddress address) throws EngineException {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(address);
        } catch (IOException e) {
            throw new EngineException("cluster: cannot bind " + address + ": " + e.getMessage(), e);
        }
    }

    /** The thread that holds the tables. Ownership: it ends with {@link #close}. */
    public ReplicaThread thread() {
        return thread;
    }

    /** How the engine stands. */
    public EngineState engine() {
        Routes routes = routes();
        return new EngineState(
                routes.joined(),
                routes.joined() ? MembershipLog.members(settings.self().name(), routes.peers()) : List.of(),
                counters.views.sum(),
                counters.framesSent.sum(),
                counters.bytesSent.sum(),
                counters.framesReceived.sum(),
                counters.bytesReceived.sum(),
                counters.framesRefused.sum(),
                counters.framesDropped.sum(),
                counters.queuedBytes.get(),
                counters.messagesRefused.sum(),
                counters.strangersRefused.sum(),
                counters.failures.sum());
    }

    /** This node. */
    public Member self() {
        return settings.self();
    }

    /** Which peers are direct, relayed or unreachable. */
    public Routes routes() {
        return router.routes();
    }

    /** Sets the one receiver of the peers' links. It is called now, and after each change on the replication thread, so it must not block. */
    public synchronized void watchLinks(Consumer<List<PeerLink>> watcher) {
        linkWatcher = watcher;
        watcher.accept(links);
    }

    private synchronized void onLinks(List<PeerLink> next) {
        links = next;
        attendance.noteMembers();
        linkWatcher.accept(next);
    }

    /** Which nodes are gone, and which were never seen. */
    public Attendance attendance() {
        return attendance;
    }

    /** The addresses of the other nodes that it has heard of lately. */
    public List<InetAddress> peerAddresses() {
        return cluster.peerAddresses();
    }

    /** Other places where members are looked for, from now on. */
    public void seek(Collection<InetSocketAddress> peers) {
        companion.seek(peers);
    }

    /** Other certificates for connections to come. Those that are there stay until they end. */
    public void renew(SSLContext tls) {
        if (settings.tlsOrNull() == null) {
            throw new IllegalStateException("the cluster was started without TLS");
        }
        cluster.renew(tls);
    }

    @Override
    public void close() {
        thread.close();
        leave();
    }
}
