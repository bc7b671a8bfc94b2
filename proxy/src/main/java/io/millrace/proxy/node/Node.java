package io.millrace.proxy.node;

import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.name.HostNames;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.NodeConfig;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.ConfigExtension;
import io.millrace.proxy.control.DirectMemoryPart;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.Handover;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.decision.DecisionUpgrade;
import io.millrace.proxy.control.decision.NodeDecisions;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.control.report.WarmUpReport;
import io.millrace.proxy.control.store.AddressFile;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.net.loop.Clocks;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Seeds;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.Descriptors;
import io.millrace.proxy.net.tls.ServerTls;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.node.cluster.NodeCluster;
import io.millrace.proxy.node.cluster.Recovery;
import io.millrace.proxy.node.metrics.ClusterMeters;
import io.millrace.proxy.node.metrics.MemoryMetrics;
import io.millrace.proxy.node.metrics.NodeMeters;
import io.millrace.proxy.node.metrics.ProcessMeters;
import io.millrace.proxy.node.problems.ProblemWatch;
import io.millrace.proxy.stats.metrics.TableRegistry;
import io.millrace.proxy.traffic.accesslog.AccessLog;
import io.millrace.proxy.traffic.http.RequestSample.SampledRequest;
import io.millrace.proxy.traffic.listener.Admission;
import io.millrace.proxy.traffic.policy.FileWatch;
import io.millrace.proxy.traffic.upgrade.ConnectionTransfer;
import io.millrace.sessionsync.engine.EngineException;
import io.millrace.sessionsync.table.SessionTable;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running Millrace: its workers, its bound listeners and the configuration in force.
 *
 * <p>Threading: any thread but a worker; {@link #reload} and {@link #stop} exclude each other. The data path sees a new
 * configuration with its next connection or exchange; what is under way keeps the one it began with.
 */
public final class Node {

    private static final Logger LOG = LoggerFactory.getLogger(Node.class);

    private final long begunNanos = NanoClock.now();
    private final Inheritance inheritance;
    private final Workers workers;
    private final Admission admission;
    private final int descriptorLimit;
    private final int freeDescriptors;
    private final MemoryLimits memoryLimits = MemoryLimits.ofThisProcess();
    private final ConfigMemory configMemory;
    private final TableRegistry meters = new TableRegistry();
    private final FileWatch files = new FileWatch();
    private final NodeHealth health;
    private final HostNames hostNames;
    private final NodeDecisions decisions;
    private final NodeTls tls;
    private final NodeLogs logs;
    private final NodeListeners listeners;
    private final ConnectionTransfer connections;
    private final NodeSessions sessions;
    private final NodeMeters nodeMeters;
    private final ProblemWatch problems;
    private final NodeFeatures features;
    private final ActiveConfig active;

    /** Null for a node without a cluster. */
    private volatile NodeCluster cluster;

    private volatile Recovery recovery;

    /** Null without a cluster that has mTLS. */
    private volatile CookieSecretSharing cookieSharing;

    private volatile Stage stage = Stage.STARTING;

    private boolean configured;
    private volatile boolean stopped;
    private volatile boolean handedOver;

    /** How far a node is in its life. */
    public enum Stage {
        /** It takes no clients yet. */
        STARTING,
        /** It takes clients. */
        SERVING,
        /** No more clients ought to be sent here: it stops, or will do so soon. */
        STOPPING
    }

    private Node(Config config, Transport.Choice transport, Inheritance inheritance, Path file, List<?> supplied) {
        this.inheritance = inheritance;
        NodeConfig node = config.node();
        int count = memoryLimits.workers(node, Runtime.getRuntime().availableProcessors());
        configMemory = new ConfigMemory(memoryLimits.heapBytes(), count, config);
        descriptorLimit = Descriptors.limit();
        // As in an ordinary start, which has not bound its sockets yet.
        freeDescriptors =
                Descriptors.free(descriptorLimit) + inheritance.sockets().descriptors();
        int forTraffic = freeDescriptors - RangeResources.descriptors(config, count);
        workers = new Workers(count, transport.transport(), Seeds.next(), Descriptors.idleUpstreams(forTraffic));
        admission = new Admission(Descriptors.connections(config, forTraffic));
        health = new NodeHealth(workers.all(), transport.transport(), Seeds.next(), Descriptors.probes(forTraffic));
        workers.watchFrom(health.wire().loop());
        hostNames = new HostNames(health, () -> snapshot().pools().all(), Seeds.next(), this::refreshEndpoints);
        decisions = new NodeDecisions(config, health, stateDirectoryOrNull(node, supplied));
        tls = new NodeTls(next -> Stream.concat(
                        health.fromFiles(next).stream(), features().collect(part -> part.watchedFiles(next)).stream())
                .toList());
        logs = new NodeLogs(count, next -> features().collect(part -> part.logs(next)));
        listeners = new NodeListeners(workers, admission, () -> snapshot().settingsByListener(), inheritance);
        connections = new ConnectionTransfer(
                workers, new ConnectionAdopter(workers, admission, listeners, this::inForce, this::snapshot)::adopt);
        sessions = new NodeSessions(node.name(), count);
        problems = new ProblemWatch(health, workers.memory(), tls.watch());
        nodeMeters = new NodeMeters(meters, health, hostNames, tls.watch());
        nodeMeters.add(new ProcessMeters(workers, descriptorLimit)::add);
        nodeMeters.add(metrics -> MemoryMetrics.add(metrics, workers.memory()));
        nodeMeters.add(sessions::addMeters);
        nodeMeters.add(metrics -> NodeMeters.addState(metrics, decisions));
        features = new NodeFeatures(this, file, supplied, logs, Descriptors.probes(forTraffic));
        active = new ActiveConfig(this, config, features, listeners, logs, nodeMeters, files);
    }

    /** The configured one, or else the default that the command line has supplied. */
    private static StateDirectory stateDirectoryOrNull(NodeConfig node, List<?> supplied) {
        if (node.stateDir() != null) {
            return new StateDirectory(node.stateDir());
        }
        for (Object each : supplied) {
            if (each instanceof StateDirectory directory) {
                return directory;
            }
        }
        return null;
    }

    /** Starts with a checked configuration. Errors: {@link NodeStartException}, and nothing runs. */
    public static Node start(Config config) throws NodeStartException {
        return start(config, waiting -> {});
    }

    /**
     * The same for a node that may have to wait for the sessions of its cluster before it takes clients.
     *
     * @param waits called with the node when it begins to wait, so that it can be looked at meanwhile
     */
    public static Node start(Config config, Consumer<Node> waits) throws NodeStartException {
        return start(config, waits, Inheritance.none());
    }

    /** The same for the successor in an upgrade, which takes no clients before {@link Inheritance#serve}. */
    public static Node start(Config config, Consumer<Node> waits, Inheritance inheritance) throws NodeStartException {
        return start(config, waits, inheritance, null, List.of());
    }

    /** The same with the values of {@link NodeContext#file} and {@link NodeContext#supplied}. */
    public static Node start(Config config, Consumer<Node> waits, Inheritance inheritance, Path file, List<?> supplied)
            throws NodeStartException {
        Transport.Choice transport = choose(config.node().transport());
        if (inheritance.waiting() && transport.transport() != Transport.EPOLL) {
            throw new NodeStartException("only the epoll transport can take over sockets"
                    + " (expected: node.transport auto or epoll); restart the node instead");
        }
        Node node = new Node(config, transport, inheritance, file, supplied);
        try (ConfigChange change = new ConfigChange(config, false)) {
            node.warnIfTooLarge(config);
            node.features.start();
            node.nodeMeters.addFeatures(node.features.all());
            synchronized (node) {
                change.extend(node.features.parts(ConfigExtension.class));
            }
            NodeTls.Material material = change.prepare(node.tls);
            Map<String, AccessLog> accessLogs = change.prepare(node.logs);
            node.active.begin(change.next(), material.tls());
            node.openState();
            if (!inheritance.waiting()) {
                node.listeners.checkAddresses(config);
            }
            node.joinCluster(config, material.tls(), waits);
            node.awaitCookieSecrets(change.next());
            node.applyFirst(change, material, accessLogs);
        } catch (ConfigChangeException e) {
            node.closeParts();
            throw new NodeStartException(e);
        } catch (RuntimeException | Error bug) {
            node.closeParts();
            throw bug;
        }
        if (node.decisions.clusterHasTls()) {
            node.tls.shareTickets(node.decisions.store().shared().reports());
        }
        node.features.all().forEach(FeaturePart::onStarted);
        node.problems.start();
        node.stage = Stage.SERVING;
        LifecycleLog.resources(
                config.node().name(),
                node.workers,
                transport,
                node.admission.limit(),
                node.descriptorLimit,
                node.freeDescriptors - RangeResources.descriptors(config, node.workers.count()));
        LifecycleLog.started(config, node.listeners.activeSockets());
        return node;
    }

    private void warnIfTooLarge(Config config) {
        String problem = new ConfigMemory(memoryLimits.heapBytes(), workers.count(), null).problemOf(config);
        if (problem != null) {
            LOG.warn("the node may run out of memory: its configuration {}", problem);
        }
    }

    /**
     * Why a reload would refuse this file as too large; null if it would not.
     *
     * <p>Threading: any thread but a worker. Errors: {@link HeapRoom.FullException} if it is too large only for now.
     */
    public String memoryProblemOrNull(Config file) {
        String problem = configMemory.problemOf(file);
        if (problem == null) {
            configMemory.requireRoom(inForce(), forecast(file));
        }
        return problem;
    }

    ConfigMemory configMemory() {
        return configMemory;
    }

    private static Transport.Choice choose(io.millrace.proxy.config.Transport configured) throws NodeStartException {
        try {
            return switch (configured) {
                case AUTO -> Transport.choose();
                case EPOLL -> Transport.require(Transport.EPOLL);
                case IO_URING -> Transport.require(Transport.IO_URING);
                case NIO -> Transport.require(Transport.NIO);
            };
        } catch (IllegalStateException e) {
            throw new NodeStartException(e.getMessage());
        }
    }

    /**
     * Puts a checked configuration in force. No connection of what stays is lost.
     *
     * <p>Errors: {@link NodeReloadException} when a new address cannot be bound, or the tables of sessions cannot be had; then nothing has
     * changed.
     */
    public synchronized void reload(Config next) throws NodeReloadException {
        if (stage != Stage.SERVING) {
            throw new NodeReloadException("the node is " + Changes.lowerCase(stage));
        }
        if (handedOver) {
            throw new NodeReloadException("this process has handed over to its successor; try again");
        }
        long beganNanos = NanoClock.now();
        Config before = active.sources().file();
        try {
            active.change(next, false);
        } catch (ConfigChangeException e) {
            throw new NodeReloadException(e);
        }
        problems.onReload();
        LifecycleLog.reloaded(before, next, NanoClock.now() - beganNanos);
        NodeCluster.reload(cluster, next, snapshot().tls().cluster());
        notifyWarmUp();
    }

    void refreshConfig() throws ConfigChangeException {
        // A stop holds the lock for its whole grace time.
        if (stopped) {
            return;
        }
        synchronized (this) {
            try {
                while (!configured && !stopped) {
                    wait();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new ConfigChangeException("interrupted while the node was starting");
            }
            if (!stopped && !handedOver) {
                active.change(active.sources().file(), true);
                notifyWarmUp();
            }
        }
    }

    /** What a reload of this file would run, if the extensions added the same as now. Threading: any thread. */
    public Config forecast(Config file) {
        boolean extended = features.parts(ConfigExtension.class).stream().anyMatch(each -> each.continuesUnder(file));
        return extended ? active.sources().addTo(file) : file;
    }

    synchronized String bindProblem(ListenerConfig listener) {
        return listeners.bindProblem(listener, inForce().config().virtualAddresses());
    }

    /** Reads the files of all certificates in force again, as a reload does; for one that was refused. */
    public synchronized void rereadCertificates() {
        if (stage == Stage.SERVING) {
            tls.reread();
        }
    }

    private synchronized void applyFirst(
            ConfigChange change, NodeTls.Material material, Map<String, AccessLog> accessLogs)
            throws ConfigChangeException {
        // The kernel accepts clients as soon as a port is bound, and they would not try another node.
        active.apply(change, material, accessLogs, !inheritance.waiting());
        configured = true;
        notifyAll();
    }

    /** Applies the settings of the node itself. */
    void applySettings(Config next, long configBytes) {
        admission.limit(
                Descriptors.connections(next, freeDescriptors - RangeResources.descriptors(next, workers.count())));
        clientLimits(next).checkBudget(next.node(), workers.count(), configBytes);
        workers.memory().sockets().containerBytes(memoryLimits.containerBytes());
        workers.all().forEach(worker -> worker.batchEvents(next.node().batchEvents()));
        decisions.onConfig(next);
    }

    /** Gives clients the memory that a configuration of this size leaves. */
    void applyBudget(Config next, long configBytes) {
        workers.memory().limitBytes(clientLimits(next).budgetBytes(next.node(), workers.count(), configBytes));
    }

    private MemoryLimits clientLimits(Config next) {
        return memoryLimits.beside(features.parts(DirectMemoryPart.class).stream()
                .mapToLong(part -> part.directBytes(next))
                .sum());
    }

    synchronized void refreshEndpoints() {
        if (!stopped) {
            active.refreshEndpoints();
        }
    }

    private Snapshot snapshot() {
        return active.snapshot();
    }

    private NodeFeatures features() {
        return features;
    }

    /**
     * The addresses a listener is bound to, with the ports in use; empty for an unknown listener. Threading: any thread but a worker; it waits
     * for the end of a reload or a {@link #stop} that is under way.
     */
    public synchronized List<InetSocketAddress> addresses(String listener) {
        return listeners.addresses(listener);
    }

    /** What runs now. Threading: any thread, and nobody is waited for. */
    public InForce inForce() {
        return active.inForce();
    }

    /** Threading: any thread. */
    public Stage stage() {
        return stage;
    }

    /** Client connections and flows of all listeners, with their limit. Threading: any thread. */
    public Admission admission() {
        return admission;
    }

    /** The tables of sessions in force, by the names of their pools. Threading: any thread. */
    public Map<String, List<SessionTable>> sessions() {
        return sessions.present();
    }

    /**
     * Who a client of a pool is bound to; null for nobody.
     *
     * <p>Threading: any thread. Errors: {@link IllegalArgumentException} that says what was expected.
     *
     * @param client what the pool recognises clients by, as text: an address, with its port for flows; a value; a session id of TLS in
     *     hexadecimal digits
     */
    public Endpoint endpointOrNull(Pool pool, String client) {
        return sessions.endpointOrNull(pool, client);
    }

    /** Has every file of access logs be opened anew, as after somebody has moved them. */
    public synchronized void reopenLogs() {
        logs.reopen();
    }

    /** What the node counts, up to this moment. Threading: any thread but a worker. */
    public TableRegistry meters() {
        workers.ledger().addUp(NanoClock.now());
        return meters;
    }

    /** How listeners, pools and endpoints do at this moment. Threading: any thread but a worker. */
    public NodeFigures figures() {
        long nowNanos = NanoClock.now();
        workers.ledger().addUp(nowNanos);
        return new NodeFigures(snapshot(), begunNanos, nowNanos);
    }

    /** Unserved clients and failing logs. Threading: any thread. */
    public ProblemWatch problems() {
        return problems;
    }

    /** The host names of endpoints. Threading: any thread but a worker. */
    public HostNames hostNames() {
        return hostNames;
    }

    /** How all endpoints stand, and what changed lately. Threading: any thread but a worker. */
    public NodeHealth health() {
        return health;
    }

    /** The node as its features see it, with their parts. */
    public NodeContext context() {
        return features;
    }

    private void notifyWarmUp() {
        features.supplied(WarmUpPart.class).forEach(part -> part.onConfigChange(this));
    }

    public WarmUpReport warmUp() {
        return features.supplied(WarmUpPart.class).stream()
                .map(WarmUpPart::report)
                .findFirst()
                .orElse(WarmUpReport.OFF);
    }

    /** What moves traffic away before a {@link #stop}. */
    public Handover handover() {
        return new Handover(inForce().config().node(), features.parts(Handover.Steps.class), this::announceStop);
    }

    /** The parts that pass something to a successor, in the order of each step. */
    public List<UpgradePart> upgradeParts() {
        List<UpgradePart> parts = new ArrayList<>(List.of(listeners.upgrade(), connections));
        parts.addAll(features.parts(UpgradePart.class));
        parts.add(new HealthUpgrade(health, hostNames));
        parts.add(new FenceUpgrade(this::snapshot, workers, inheritance));
        parts.add(new SecretsUpgrade(this::snapshot, active.cookieSecrets()));
        parts.add(new SessionUpgrade(sessions));
        parts.add(new DecisionUpgrade(decisions.store()));
        if (cluster != null) {
            parts.add(new ClusterUpgrade(cluster, decisions.store().shared()));
        }
        return parts;
    }

    /** Refuses further reloads, because a successor process serves. */
    public synchronized void markHandedOver() {
        handedOver = true;
        problems.stop();
    }

    boolean handedOver() {
        return handedOver;
    }

    Inheritance inheritance() {
        return inheritance;
    }

    public NodeTls tls() {
        return tls;
    }

    public NodeSessions sessionTables() {
        return sessions;
    }

    /** A sample of the recent HTTP requests. Threading: any thread but a worker; it waits for them. */
    public List<SampledRequest> recentRequests() {
        return listeners.recentRequests();
    }

    NodeListeners listeners() {
        return listeners;
    }

    Workers workers() {
        return workers;
    }

    /** Overrides and failback holds. Threading: any thread but a worker. */
    public NodeDecisions decisions() {
        return decisions;
    }

    /** The event loops, for tests that wait until each has looked at its sockets. */
    List<EventLoop> loops() {
        return workers.all().stream().map(Worker::loop).toList();
    }

    /** Loads the stored state, or takes that of a predecessor. */
    private void openState() throws ConfigChangeException {
        try {
            if (inheritance.waiting()) {
                new HealthUpgrade(health, hostNames).inherit(inheritance);
                new SessionUpgrade(sessions).inherit(inheritance);
            }
            new DecisionUpgrade(decisions.store())
                    .open(inheritance, () -> features.all().forEach(FeaturePart::open));
            if (decisions.directory() != null) {
                hostNames.useStore(AddressFile.open(
                        decisions.directory(), "host-names.json", Clocks.SYSTEM, hostNames::isChecked));
            }
            active.signCookiesWith(
                    new GeneratedSecrets(decisions.directory(), SecretsUpgrade.cookieSecrets(inheritance)));
        } catch (IOException e) {
            throw new ConfigChangeException(e.getMessage());
        }
        if (decisions.clusterIsPrivate()) {
            cookieSharing =
                    CookieSecretSharing.start(decisions.store(), active.cookieSecrets(), this::refreshEndpoints);
        }
    }

    private void awaitCookieSecrets(Config config) {
        if (cookieSharing != null && !inheritance.waiting() && GeneratedSecrets.areUsedBy(config)) {
            cookieSharing.awaitPeers();
        }
    }

    /** Takes no client before the sessions and overrides of a cluster are here. */
    private void joinCluster(Config config, TlsSetup setup, Consumer<Node> waits) throws ConfigChangeException {
        try {
            cluster = inheritance.waiting()
                    ? ClusterUpgrade.prepare(
                            config, setup, workers.all(), decisions.store().shared(), inheritance)
                    : NodeCluster.startOrNull(config, setup.cluster(), workers.all());
        } catch (EngineException | IOException e) {
            throw new ConfigChangeException(e.getMessage());
        }
        if (cluster == null) {
            return;
        }
        recovery = new Recovery(
                decisions,
                features.all().stream().map(FeaturePart::recovery).toList(),
                health,
                workers.all(),
                cluster.thread().replica(),
                config.cluster(),
                () -> stage == Stage.SERVING,
                () -> FeaturePart.allReady(features.all()));
        cluster.watchLinks(recovery::onLinks);
        nodeMeters.add(new ClusterMeters(cluster)::add);
        nodeMeters.add(recovery::addMeters);
        sessions.share(cluster);
        cluster.thread().replica().share(decisions.store().shared());
        if (inheritance.waiting()) {
            recovery.inheritFailbacks();
            return;
        }

        waits.accept(this);
        cluster.awaitReady(decisions.store());
    }

    /** TLS of the listener of the administration; null for none. Threading: any thread. */
    public ServerTls adminTlsOrNull() {
        return snapshot().tls().admin();
    }

    /** The cluster, null when there is none. Threading: any thread. */
    public NodeCluster clusterOrNull() {
        return cluster;
    }

    /** Whether this node of a cluster should get clients; null without a cluster. Threading: any thread. */
    public Recovery recoveryOrNull() {
        return recovery;
    }

    private void awaitConnections(Duration grace) {
        try {
            admission.awaitNone(grace);
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }

    /** Tells whoever asks that no more clients ought to be sent here; those who come are served until {@link #stop}. */
    public void announceStop() {
        stage = Stage.STOPPING;
    }

    /**
     * Stops accepting, lets what is under way finish for up to {@code grace}, then ends the rest.
     *
     * @return how many connections and flows had to be ended
     */
    public synchronized int stop(Duration grace) {
        if (stopped) {
            return 0;
        }
        stopped = true;
        problems.stop();
        announceStop();
        boolean kernelForwards = inForce().listeners().stream()
                .anyMatch(bound -> bound.listener().forwards());
        listeners.shutDown();
        LOG.info("stopping: {} connections are under way, up to {} s for them", admission.open(), grace.toSeconds());
        awaitConnections(grace);
        int cut = admission.open();
        // The kernel and an old process go on without this one, so the peers' waits must not take it for idle.
        if (cluster != null && !kernelForwards && !inheritance.predecessorDrains()) {
            decisions.store().shared().announceStop();
        }
        // An interrupt ends the grace time, but must not cut the last writes of state and logs.
        boolean interrupted = Thread.interrupted();
        closeParts();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        LOG.info("stopped: {} connections were cut", cut);
        return cut;
    }

    /** The cluster closes after the workers, so that the peers receive the sessions of the last connections. */
    private void closeParts() {
        synchronized (this) {
            stopped = true;
            notifyAll();
        }
        if (cluster != null) {
            cluster.stopWatchingLinks();
        }
        if (cookieSharing != null) {
            cookieSharing.close();
        }
        features.close();
        listeners.close();
        active.close();
        tls.close();
        hostNames.close();
        decisions.close();
        health.close();
        workers.close();
        files.close();
        sessions.close();
        if (cluster != null) {
            cluster.close();
        }
        features.all().forEach(FeaturePart::onStopped);
        features.http().stopLingering();
        logs.close();
    }
}
