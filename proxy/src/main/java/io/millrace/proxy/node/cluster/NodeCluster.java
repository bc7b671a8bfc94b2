package io.millrace.proxy.node.cluster;

import io.millrace.healthcheck.thread.ThreadScope;
import io.millrace.proxy.backend.session.HashSecret;
import io.millrace.proxy.backend.session.PoolTables;
import io.millrace.proxy.config.ClusterConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.DetectionProfile;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Seeds;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.QuickRetransmission;
import io.millrace.proxy.net.tls.ClusterTls;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.engine.Attendance;
import io.millrace.sessionsync.engine.Detection;
import io.millrace.sessionsync.engine.EngineException;
import io.millrace.sessionsync.engine.EngineSettings;
import io.millrace.sessionsync.engine.EngineState;
import io.millrace.sessionsync.engine.ReplicaThread;
import io.millrace.sessionsync.engine.Replication;
import io.millrace.sessionsync.gossip.PeerLink;
import io.millrace.sessionsync.gossip.Routes;
import io.millrace.sessionsync.replicate.ReplicaState;
import io.millrace.sessionsync.replicate.Settings;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's part in its cluster.
 *
 * <p>Threading: any thread but a worker.
 * <br>Ownership: {@link #close} leaves the cluster.
 */
public final class NodeCluster implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(NodeCluster.class);

    /** Twenty seconds of 50,000 changes a second, in 25 megabytes. */
    private static final int LOG_CHANGES = 1 << 20;

    private static final long COMPARE_EVERY_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The subject of what is said of all nodes. */
    private static final long THE_CLUSTER = 1;

    /** What a turn of a busy machine may take on top. */
    private static final long MARGIN_MILLIS = 1_000;

    private final ClusterConfig started;
    private final long authority;
    private final AtomicReference<Long> firstAuthority;
    private final Replication replication;
    private Consumer<List<PeerLink>> linkWatchers;
    private volatile boolean inherited;

    private NodeCluster(
            ClusterConfig started,
            long authority,
            AtomicReference<Long> firstAuthority,
            Replication replication,
            List<Worker> workers) {
        this.started = started;
        this.authority = authority;
        this.firstAuthority = firstAuthority;
        this.replication = replication;
        this.linkWatchers = new CutOffWatch(workers, detection(started.detection()));
        replication.watchLinks(linkWatchers);
    }

    /** Joins the cluster of a configuration, beside the start; null when there is none. */
    public static NodeCluster startOrNull(Config config, ClusterTls tls, List<Worker> workers) throws EngineException {
        return config.cluster() == null ? null : start(config, tls, workers, Replication::start);
    }

    /** For a successor process, which has its predecessor's sessions and waits for {@link #join}. */
    public static NodeCluster prepare(Config config, ClusterTls tls, List<Worker> workers, boolean portTaken)
            throws EngineException {
        NodeCluster prepared = start(
                config,
                tls,
                workers,
                (engine, settings, peers, onControl) ->
                        Replication.prepare(engine, settings, peers, onControl, portTaken));
        prepared.inherited = true;
        return prepared;
    }

    private interface Starter {
        Replication start(
                EngineSettings engine,
                Settings settings,
                List<InetSocketAddress> peers,
                Consumer<ControlRecord> onControl)
                throws EngineException;
    }

    private static NodeCluster start(Config config, ClusterTls tls, List<Worker> workers, Starter starter)
            throws EngineException {
        ClusterConfig cluster = config.cluster();
        Member self = new Member(config.node().name(), Seeds.next());
        EngineSettings engine = new EngineSettings(
                cluster.name(),
                self,
                cluster.bind(),
                detection(cluster.detection()),
                tls == null ? null : tls.context(),
                new QuickRetransmission(),
                new LoopbackPeers());
        Settings settings = new Settings(
                self,
                PoolTables.shapes(config.pools()),
                LOG_CHANGES,
                COMPARE_EVERY_NANOS,
                cluster.readyWithin().toNanos(),
                Seeds.next());
        LOG.info(
                "cluster {} on {}{}, peers: {}",
                cluster.name(),
                IpLiteral.textWithPort(cluster.bind()),
                tls == null ? " without TLS" : "",
                cluster.peers().size());
        AtomicReference<Long> firstAuthority = new AtomicReference<>();
        Consumer<ControlRecord> onControl = said -> {
            if (said.kind() == ControlRecord.KEY) {
                firstAuthority.set(said.value());
            }
        };
        Replication replication =
                ThreadScope.current().startLibrary(() -> starter.start(engine, settings, cluster.peers(), onControl));
        if (tls != null) {
            tls.engine(replication::renew);
        }
        long authority = HashSecret.numberOf(tls == null ? new byte[0] : tls.authority());
        return new NodeCluster(cluster, authority, firstAuthority, replication, workers);
    }

    private static Detection detection(DetectionProfile profile) {
        return switch (profile) {
            case LAN -> Detection.LAN;
            case FAST -> Detection.FAST;
            case WIDE -> Detection.WIDE;
        };
    }

    /** Puts certificates and peers of a configuration in force; all else waits for the next start, which is logged. */
    public static void reload(NodeCluster runningOrNull, Config next, ClusterTls tls) {
        ClusterConfig cluster = next.cluster();
        if (runningOrNull == null || cluster == null || !cluster.joinsAs(runningOrNull.started)) {
            if (runningOrNull != null || cluster != null) {
                LOG.warn(
                        "cluster: a change of anything but peers, certificates and overrides takes effect with the next start"
                                + " or millrace upgrade");
            }
            return;
        }
        if (tls != null) {
            tls.engine(runningOrNull.replication::renew);
        }
        runningOrNull.replication.seek(cluster.peers());
    }

    /**
     * Waits until this node has the sessions and overrides of the others, for as long as its configuration allows, and tells how that went.
     *
     * <p>Why: a client whose session is not here yet would be given another endpoint.
     */
    public void awaitReady(Decisions decisions) {
        long beganNanos = NanoClock.now();
        LOG.info("cluster {}: no clients before this node has the sessions of the others", started.name());
        try {
            replication.thread().awaitReady(started.readyWithin().toMillis() + MARGIN_MILLIS);
            long leftMillis = started.readyWithin().toMillis() - (NanoClock.now() - beganNanos) / 1_000_000;
            if (!decisions.awaitSynced(Math.max(0, leftMillis))) {
                LOG.warn("cluster {}: starting without the overrides of some nodes", started.name());
            }
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
        LOG.info(
                "cluster {}: {} after {} ms with {} sessions: {}",
                started.name(),
                state().ready() ? "ready" : "not ready",
                (NanoClock.now() - beganNanos) / 1_000_000,
                replication.thread().replica().sessions(),
                state().reason());
    }

    public void join() {
        replication.join();
    }

    public List<InetAddress> peerAddresses() {
        return replication.peerAddresses();
    }

    public Attendance attendance() {
        return replication.attendance();
    }

    public void leave() {
        replication.leave();
    }

    /** The settings that it was started with. */
    public ClusterConfig config() {
        return started;
    }

    /** Whether this node has the sessions that it needs to serve. */
    public boolean ready() {
        return inherited || state().ready();
    }

    /** The thread that holds the tables. */
    public ReplicaThread thread() {
        return replication.thread();
    }

    /**
     * Under which all nodes of the cluster hash what clients are recognised by: made from the authority that it began with, so that a node
     * which starts with another one knows the same clients. To be asked for after {@link #awaitReady}, when the others have said it.
     */
    public HashSecret secret() {
        Long first = firstAuthority.get();
        if (first == null) {
            replication.thread().say(ControlRecord.KEY, 0, THE_CLUSTER, authority);
        }
        return HashSecret.of(started.name(), first == null ? authority : first);
    }

    /** How replication stands. */
    public ReplicaState state() {
        return replication.thread().state();
    }

    /** Which peers are direct, relayed or unreachable. */
    public Routes routes() {
        return replication.routes();
    }

    /** Adds a watcher; see {@link Replication#watchLinks}. */
    public synchronized void watchLinks(Consumer<List<PeerLink>> watcher) {
        linkWatchers = linkWatchers.andThen(watcher);
        replication.watchLinks(linkWatchers);
    }

    /** Returns when no watcher runs any more. */
    public synchronized void stopWatchingLinks() {
        replication.watchLinks(links -> {});
    }

    /** This node's name in the cluster. */
    public String self() {
        return replication.self().name();
    }

    /** How the engine stands. */
    public EngineState engine() {
        return replication.engine();
    }

    @Override
    public void close() {
        replication.close();
    }
}
