package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.manager.TrafficManager;
import io.millrace.gtm.server.DnsServer;
import io.millrace.gtm.server.DnsSettings;
import io.millrace.gtm.zone.Zones;
import io.millrace.healthcheck.probe.Prober;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.config.AccessLogConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.VirtualAddresses;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.RecoveryPart;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.store.AddressFile;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.net.loop.Clocks;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Seeds;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.tls.FromFiles;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The traffic manager of a node: its DNS server, and its health checks on the node's health thread. Neither exists while
 * the configuration has no {@code gtm} section.
 */
@NullMarked
public final class NodeGtm implements FeaturePart, UpgradePart {

    private static final Logger LOG = LoggerFactory.getLogger(NodeGtm.class);

    private final NodeHealth health;
    private final NodeContext node;
    private final GtmDecisions decisions;
    private volatile @Nullable ActiveGtm active;
    private volatile boolean started;

    /** Whether readiness waits for first checks. Only the first configuration of a node without listeners does. */
    private volatile boolean starting;

    private Map<String, List<String>> texts = Map.of();

    NodeGtm(NodeContext node) {
        this.node = node;
        this.health = node.health();
        this.decisions = new GtmDecisions(node.decisions(), health);
    }

    /** The traffic manager of a node; null if it has none. Threading: any thread. */
    public static @Nullable ActiveGtm active(NodeContext node) {
        return node.part(NodeGtm.class).active;
    }

    public GtmDecisions decisions() {
        return decisions;
    }

    /** Serves these TXT records beside the configured ones, in place of those before; see {@link Zones#withText}. Threading: any. */
    public synchronized void serveText(Map<String, List<String>> next) {
        texts = Map.copyOf(next);
        ActiveGtm running = active;
        if (running != null) {
            running.server().replaceZones(running.zones().withText(texts));
        }
    }

    @Override
    public RecoveryPart recovery() {
        return decisions;
    }

    @Override
    public List<FromFiles> watchedFiles(Config next) {
        GtmConfig config = GtmConfig.of(next);
        return config == null
                ? List.of()
                : config.caFiles().entrySet().stream()
                        .map(pool -> health.trusted(
                                new FromFiles.Owner("health check of address pool", pool.getKey()), pool.getValue()))
                        .toList();
    }

    @Override
    public List<AccessLogConfig> logs(Config next) {
        GtmConfig config = GtmConfig.of(next);
        return Stream.ofNullable(config == null ? null : config.server().queryLog())
                .toList();
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        ActiveGtm running = active;
        return running == null ? Map.of() : GtmMetrics.of(running);
    }

    @Override
    public Map<String, String> blockedChecks() {
        Map<String, String> blocked = new LinkedHashMap<>();
        ActiveGtm running = active;
        if (running != null) {
            running.manager().blockedChecks().forEach((pool, reason) -> blocked.put("address pool " + pool, reason));
        }
        return blocked;
    }

    @Override
    public void onStarted() {
        started = true;
    }

    @Override
    public @Nullable String unreadyReason() {
        ActiveGtm running = active;
        return starting && running != null && awaitsChecks(running)
                ? "the traffic manager waits for its first health checks"
                : null;
    }

    private static boolean awaitsChecks(ActiveGtm running) {
        return running.manager().status().table().policies().stream().anyMatch(PolicyStatus::awaitsChecks);
    }

    @Override
    public Prepared<Void> prepare(Config next) throws ConfigChangeException {
        GtmConfig config = GtmConfig.of(next);
        if (config == null) {
            return Prepared.onCommit(this::close);
        }
        ActiveGtm running = active;
        TrafficManager manager = running == null ? newManager(!next.listeners().isEmpty()) : running.manager();
        DnsServer server = running == null ? newServer() : running.server();
        Runnable closeIfNew = () -> {
            if (running == null) {
                server.close();
                manager.close();
            }
        };
        try {
            TrafficManager.Prepared traffic = manager.prepare(config.traffic());
            Zones zones = Zones.of(config.server().domains(), traffic.resolvers());
            DnsServer.Prepared dns = server.prepare(
                    settings(config, next.virtualAddresses()), zones, new DnsUpgrade(node.inheritance()));
            ActiveGtm prepared = new ActiveGtm(config, zones, manager, server);
            return new Prepared<>(null, () -> commit(prepared, traffic, dns), () -> {
                dns.abort();
                closeIfNew.run();
            });
        } catch (IOException | IllegalArgumentException e) {
            closeIfNew.run();
            throw new ConfigChangeException("gtm: " + e.getMessage());
        }
    }

    private DnsSettings settings(GtmConfig config, VirtualAddresses ha) {
        AccessLogConfig log = config.server().queryLog();
        return config.server()
                .settings(config.binds(), log == null ? null : new DnsQueryLog(node.log(log), WallClock.source()))
                .withVirtualAddresses(Set.copyOf(ha.ips()));
    }

    private DnsServer newServer() {
        List<Worker> workers = node.workers().all();
        return new DnsServer(workers.size(), workers.get(0).transport() != Transport.NIO);
    }

    /** A node with listeners may be a region that it checks, and that region is reachable only while the node is ready. */
    private TrafficManager newManager(boolean hasListeners) {
        Prober prober = hasListeners ? new StartupProber(health.prober(), () -> started) : health.prober();
        TrafficManager manager = new TrafficManager(
                health.wire(), prober, NanoClock::now, WallClock.source(), Seeds.next(), node.maxProbes());
        StateDirectory state = node.store();
        if (state != null) {
            manager.useStore(AddressFile.open(state, "gtm-host-names.json", Clocks.SYSTEM, _ -> true));
        }
        starting = !started && !hasListeners;
        manager.listen(events -> GtmEvents.record(events, health.journal(), NanoClock.now()));
        TrafficUpgrade.inherit(node.inheritance(), manager);
        return manager;
    }

    private void commit(ActiveGtm next, TrafficManager.Prepared traffic, DnsServer.Prepared dns) {
        ActiveGtm before = active;
        // A reload must not make a node unready, or it would withdraw all name servers at once.
        if (before != null && !awaitsChecks(before)) {
            starting = false;
        }
        active = next;
        health.trackProblems(event -> GtmEvents.isOpen(event, next.manager()));
        decisions.commitTraffic(next.manager(), traffic, next.config().downQuorum());
        synchronized (this) {
            dns.commit();
            serveText(texts);
        }
        health.refreshProblems();
        LOG.info(
                "traffic manager on {} (UDP and TCP): {} domains, {} address pools, {} services",
                next.server().addresses().stream().map(IpLiteral::textWithPort).collect(Collectors.joining(", ")),
                next.config().server().domains().size(),
                next.config().traffic().pools().size(),
                next.config().traffic().services().size());
    }

    @Override
    public void offer(TransferSink successor) throws IOException {
        TrafficUpgrade.send(active, successor);
        ActiveGtm running = active;
        if (running != null) {
            DnsUpgrade.offer(running.server(), successor);
        }
    }

    @Override
    public void release(TransferSink successor) {
        ActiveGtm running = active;
        if (running != null) {
            running.server().handOver();
        }
    }

    @Override
    public void pause(TransferSink successor) throws IOException {
        TrafficUpgrade.send(active, successor);
    }

    @Override
    public boolean receive(TransferMessage message) {
        return TrafficUpgrade.receive(active, message);
    }

    /** Must run before the health thread ends. */
    @Override
    public void close() {
        ActiveGtm running = active;
        if (running != null) {
            active = null;
            running.server().close();
            decisions.detachTraffic();
            running.manager().close();
            health.trackProblems(event -> false);
            health.refreshProblems();
            LOG.info("traffic manager stopped");
        }
    }
}
