package io.millrace.proxy.node;

import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.name.HostNames;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.backend.session.Departures;
import io.millrace.proxy.backend.session.Sessions;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.NodeConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.ConfigExtension;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.Handover;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.decision.DecisionUpgrade;
import io.millrace.proxy.control.decision.NodeDecisions;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.net.loop.ConnectionOrder;
import io.millrace.proxy.net.loop.ConnectionStatus;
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
import io.millrace.proxy.node.metrics.RouteTallies;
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
    /** Set once, as soon as the rest of the node is constructed. */
    private NodeFeatures features;

    /** Set once, when the state directory is open. */
    private GeneratedSecret cookieSecret;

    private Config fileConfig;
    private volatile Snapshot snapshot;
    private volatile InForce inForce;

    /** Those of the snapshot, with addresses in place of host names. */
    private List<PoolConfig> poolsInForce = List.of();

    /** Null for a node without a cluster. */
    private volatile NodeCluster cluster;

    private volatile Recovery recovery;

    private volatile Stage stage = Stage.STARTING;
    private boolean stopped;
    private boolean handedOver;

    /** How far a node is in its life. */
    public enum Stage {
        /** It takes no clients yet. */
        STARTING,
        /** It takes clients. */
        SERVING,
        /** No more clients ought to be sent here: it stops, or will do so soon. */
        STOPPING
    }

    private Node(Config config, Transport.Choice transport, Inheritance inheritance) {
        this.inheritance = inheritance;
        fileConfig = config;
        NodeConfig node = config.node();
        int count = memoryLimits.workers(node, Runtime.getRuntime().availableProcessors());
        descriptorLimit = Descriptors.limit();
        freeDescriptors = Descriptors.free(descriptorLimit);
        workers = new Workers(count, transport.transport(), Seeds.next(), Descriptors.idleUpstreams(freeDescriptors));
        admission = new Admission(Descriptors.connections(config, freeDescriptors));
        health =
                new NodeHealth(workers.all(), transport.transport(), Seeds.next(), Descriptors.probes(freeDescriptors));
        workers.watchFrom(health.wire().loop());
        hostNames = new HostNames(health, () -> this.snapshot.pools().all(), Seeds.next(), this::refreshEndpoints);
        decisions = new NodeDecisions(config, health);
        tls = new NodeTls(next -> Stream.concat(
                        health.fromFiles(next).stream(),
                        this.features.collect(part -> part.watchedFiles(next)).stream())
                .toList());
        logs = new NodeLogs(count, next -> this.features.collect(part -> part.logs(next)));
        listeners = new NodeListeners(workers, admission, () -> this.snapshot.settingsByListener(), inheritance);
        connections = new ConnectionTransfer(
                workers, new ConnectionAdopter(workers, admission, () -> this.inForce, () -> this.snapshot)::adopt);
        sessions = new NodeSessions(node.name(), count);
        problems = new ProblemWatch(health);
        nodeMeters = new NodeMeters(meters, health, hostNames, tls.watch());
        nodeMeters.add(new ProcessMeters(workers, descriptorLimit)::add);
        nodeMeters.add(metrics -> MemoryMetrics.add(metrics, workers.memory()));
        nodeMeters.add(sessions::addMeters);
        nodeMeters.add(metrics -> NodeMeters.addState(metrics, decisions));
        snapshot = new Snapshot(
                config,
                Pools.none(count, Seeds.next()),
                TlsSetup.NONE,
                new Told(Map.of(), RouteTallies.NONE, List.of(), files),
                Map.of());
        inForce = new InForce(config, List.of(), List.of());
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
        Node node = new Node(config, transport, inheritance);
        node.features = new NodeFeatures(node, file, supplied, node.logs, Descriptors.probes(node.freeDescriptors));
        try (ConfigChange change = new ConfigChange(config)) {
            node.features.start();
            node.nodeMeters.addFeatures(node.features.all());
            synchronized (node) {
                change.extend(node.features.parts(ConfigExtension.class));
            }
            NodeTls.Material material = change.prepare(node.tls);
            Map<String, AccessLog> accessLogs = change.prepare(node.logs);
            node.openState();
            if (!inheritance.waiting()) {
                node.listeners.checkAddresses(config);
            }
            node.joinCluster(config, material.tls(), waits);
            node.apply(change, material, accessLogs);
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
                node.freeDescriptors);
        LifecycleLog.started(config, node.listeners.sockets());
        return node;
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
        Config before = fileConfig;
        try (ConfigChange change = new ConfigChange(next)) {
            change.extend(features.parts(ConfigExtension.class));
            apply(change, change.prepare(tls), change.prepare(logs));
            fileConfig = next;
        } catch (ConfigChangeException e) {
            throw new NodeReloadException(e);
        }
        problems.onReload();
        LifecycleLog.reloaded(before, next, NanoClock.now() - beganNanos);
        NodeCluster.reload(cluster, next, snapshot.tls().cluster());
    }

    synchronized void refreshConfig() throws ConfigChangeException {
        if (stopped || handedOver) {
            return;
        }
        if (stage == Stage.STARTING) {
            throw new ConfigChangeException("the node is starting");
        }
        try (ConfigChange change = new ConfigChange(fileConfig)) {
            change.extend(features.parts(ConfigExtension.class));
            apply(change, change.prepare(tls), change.prepare(logs));
        }
    }

    synchronized String bindProblem(ListenerConfig listener) {
        return listeners.bindProblem(listener, fileConfig.virtualAddresses());
    }

    /** Reads the files of all certificates in force again, as a reload does; for one that was refused. */
    public synchronized void rereadCertificates() {
        if (stage == Stage.SERVING) {
            tls.reread();
        }
    }

    /** Prepares the remaining parts, then switches to the new configuration. Only a start can fail after that. */
    private synchronized void apply(ConfigChange change, NodeTls.Material material, Map<String, AccessLog> accessLogs)
            throws ConfigChangeException {
        // The kernel accepts clients as soon as a port is bound, and they would not try another node.
        boolean bindsLast = stage == Stage.STARTING && !inheritance.waiting();
        if (!bindsLast) {
            change.add(listeners);
        }
        for (FeaturePart part : features.all()) {
            change.add(part);
        }
        // Must stay last: session tables that it drops cannot be restored.
        Sessions nextSessions = change.prepare(sessions);

        Config next = change.next();
        cookieSecret.storeIfUsed(next);
        Snapshot before = snapshot;
        List<PoolConfig> poolsBefore = poolsInForce;
        // The first lookup of a name can already raise an alarm.
        health.applyAlarms(next.alarms());
        poolsInForce = hostNames.apply(next.names(), features.pools(next));
        Pools nextPools = before.pools()
                .next(poolsInForce, next.node().zone(), material.tls().pools(), material.cookieSecrets(), nextSessions);
        watchHealth(next, nextPools);
        admission.limit(Descriptors.connections(next, freeDescriptors));
        workers.memory().limitBytes(memoryLimits.budgetBytes(next.node(), workers.count()));
        workers.all().forEach(worker -> worker.batchEvents(next.node().batchEvents()));
        Told told = new Told(accessLogs, before.told().tallies().next(next), features.all(), files);
        snapshot = Snapshot.of(next, nextPools, material.tls(), told);
        decisions.onConfig(next);
        change.commit();
        if (bindsLast) {
            change.add(listeners);
            change.commit();
        }
        retire(before.pools().missingIn(nextPools));
        sessions.forget(Departures.between(poolsBefore, next.pools()));
        publish();
    }

    /** Applies the discovered endpoints and the addresses of host names, as a reload of the same configuration would. */
    synchronized void refreshEndpoints() {
        if (stopped) {
            return;
        }
        Snapshot before = snapshot;
        Config config = before.config();
        List<PoolConfig> next = hostNames.follow(config.names(), features.pools(config));
        if (next.equals(poolsInForce)) {
            return;
        }
        poolsInForce = next;
        Pools nextPools =
                before.pools().next(next, config.node().zone(), before.tls().pools());
        watchHealth(config, nextPools);
        snapshot = Snapshot.of(config, nextPools, before.tls(), before.told());
        listeners.refreshSettings();
        retire(before.pools().missingIn(nextPools));
        publish();
    }

    private void watchHealth(Config config, Pools pools) {
        features.all().forEach(part -> part.onPools(config, pools));
        health.apply(pools.all(), config.alarms());
        if (recovery != null) {
            recovery.onPools(config, pools.all());
        }
    }

    /** Makes the metrics and the admin API show the current snapshot. */
    private void publish() {
        nodeMeters.update(
                admission,
                listeners.byName(),
                snapshot.pools(),
                snapshot.told().tallies(),
                snapshot.tls().fromFiles(),
                logs.active(),
                sessions.present(),
                features.all());
        Config config = snapshot.config();
        List<InForce.BoundListener> bound = config.listeners().stream()
                .map(each ->
                        new InForce.BoundListener(each, listeners.byName().get(each.name()), addresses(each.name())))
                .toList();
        inForce = new InForce(config, bound, List.copyOf(snapshot.pools().all()));
        problems.configure(inForce, snapshot.told().tallies(), logs.active());
        meters.changed();
    }

    private void retire(List<Endpoint> endpoints) {
        endpoints.forEach(Endpoint::retire);
        workers.onEach(worker -> endpoints.forEach(endpoint -> endpoint.closeIdle(worker)));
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
        return inForce;
    }

    /** Threading: any thread. */
    public Stage stage() {
        return stage;
    }

    /** Client connections and flows of all listeners, with their limit. Threading: any thread. */
    public Admission admission() {
        return admission;
    }

    /** The first {@code most} client connections in an order. Threading: any thread but a worker; it may wait for seconds. */
    public List<ConnectionStatus> connections(ConnectionOrder order, int most) {
        return workers.connections(order, most);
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
        return new NodeFigures(snapshot, begunNanos, nowNanos);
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

    /** What moves traffic away before a {@link #stop}. */
    public Handover handover() {
        return new Handover(inForce.config().node(), features.parts(Handover.Steps.class), this::announceStop);
    }

    /** The parts that pass something to a successor, in the order of each step. */
    public List<UpgradePart> upgradeParts() {
        List<UpgradePart> parts = new ArrayList<>(List.of(listeners, connections));
        parts.addAll(features.parts(UpgradePart.class));
        parts.add(new HealthUpgrade(health, hostNames));
        parts.add(new SecretsUpgrade(() -> snapshot));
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
            cookieSecret = new GeneratedSecret(decisions.directory(), SecretsUpgrade.cookieSecret(inheritance));
            Pools none = Pools.none(workers.count(), Seeds.next(), cookieSecret.secret());
            snapshot = new Snapshot(snapshot.config(), none, snapshot.tls(), snapshot.told(), Map.of());
        } catch (IOException e) {
            throw new ConfigChangeException(e.getMessage());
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
                () -> stage == Stage.SERVING);
        cluster.watchLinks(recovery::onLinks);
        nodeMeters.add(new ClusterMeters(cluster)::add);
        nodeMeters.add(recovery::addMeters);
        sessions.share(cluster);
        cluster.thread().replica().share(decisions.store().shared());
        if (inheritance.waiting()) {
            recovery.inheritFailbacks();
            return;
        }

        // The admin listener needs its certificate during the wait.
        snapshot = new Snapshot(config, snapshot.pools(), setup, snapshot.told(), Map.of());
        waits.accept(this);
        cluster.awaitReady(decisions.store());
    }

    /** TLS of the listener of the administration; null for none. Threading: any thread. */
    public ServerTls adminTlsOrNull() {
        return snapshot.tls().admin();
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
        listeners.shutDown();
        LOG.info("stopping: {} connections are under way, up to {} s for them", admission.open(), grace.toSeconds());
        awaitConnections(grace);
        int cut = admission.open();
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
        if (cluster != null) {
            cluster.stopWatchingLinks();
        }
        features.close();
        listeners.close();
        retire(snapshot.pools().endpoints());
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
