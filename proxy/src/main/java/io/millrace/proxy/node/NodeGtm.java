package io.millrace.proxy.node;

import io.millrace.gtm.manager.TrafficManager;
import io.millrace.gtm.server.DnsServer;
import io.millrace.gtm.server.DnsSettings;
import io.millrace.gtm.server.QueryLog;
import io.millrace.gtm.zone.Zones;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.GtmConfig;
import io.millrace.proxy.config.HaConfig;
import io.millrace.proxy.config.IpLiteral;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.WallClock;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The traffic manager of a node: its DNS server, and its health checks on the node's health thread. Neither exists while
 * the configuration has no {@code gtm} section.
 */
@NullMarked
final class NodeGtm implements NodePart<Optional<ActiveGtm>> {

    private static final Logger LOG = LoggerFactory.getLogger(NodeGtm.class);

    private final NodeHealth health;
    private final NodeDecisions decisions;
    private final Supplier<@Nullable QueryLog> preparedQueryLog;
    private final int udpThreads;
    private final Transport transport;
    private final int maxProbes;
    private volatile @Nullable ActiveGtm active;

    /** The logs must be prepared before this part, so that {@code preparedQueryLog} belongs to the same configuration. */
    NodeGtm(
            NodeHealth health,
            NodeDecisions decisions,
            Supplier<@Nullable QueryLog> preparedQueryLog,
            int udpThreads,
            Transport transport,
            int maxProbes) {
        this.health = health;
        this.decisions = decisions;
        this.preparedQueryLog = preparedQueryLog;
        this.udpThreads = udpThreads;
        this.transport = transport;
        this.maxProbes = maxProbes;
    }

    /** Threading: any thread. */
    @Nullable
    ActiveGtm active() {
        return active;
    }

    @Override
    public Prepared<Optional<ActiveGtm>> prepare(Config next) throws NodeReloadException {
        GtmConfig config = next.gtm();
        if (config == null) {
            return new Prepared<>(Optional.empty(), this::close, () -> {});
        }
        ActiveGtm running = active;
        TrafficManager manager = running == null ? newManager() : running.manager();
        DnsServer server = running == null ? new DnsServer(udpThreads, transport != Transport.NIO) : running.server();
        Runnable closeIfNew = () -> {
            if (running == null) {
                server.close();
                manager.close();
            }
        };
        try {
            TrafficManager.Prepared traffic = manager.prepare(config.traffic());
            Zones zones = Zones.of(config.server().domains(), traffic.resolvers());
            DnsServer.Prepared dns = server.prepare(settings(config, next.ha()), zones);
            ActiveGtm prepared = new ActiveGtm(config, zones, manager, server);
            return new Prepared<>(Optional.of(prepared), () -> commit(prepared, traffic, dns), () -> {
                dns.abort();
                closeIfNew.run();
            });
        } catch (IOException | IllegalArgumentException e) {
            closeIfNew.run();
            throw new NodeReloadException("gtm: " + e.getMessage());
        }
    }

    private DnsSettings settings(GtmConfig config, HaConfig ha) {
        return config.server()
                .settings(config.binds(), preparedQueryLog.get())
                .withVirtualAddresses(
                        ha.addresses().stream().map(HaConfig.VirtualAddress::ip).collect(Collectors.toSet()));
    }

    private TrafficManager newManager() {
        TrafficManager manager = new TrafficManager(
                health.wire(), health.prober(), NanoClock::now, WallClock.source(), Seeds.next(), maxProbes);
        manager.listen(events -> GtmEvents.record(events, health.journal(), NanoClock.now()));
        return manager;
    }

    private void commit(ActiveGtm next, TrafficManager.Prepared traffic, DnsServer.Prepared dns) {
        active = next;
        health.trackProblems(event -> GtmEvents.isOpen(event, next.manager()));
        decisions.commitTraffic(next.manager(), traffic, next.config().downQuorum());
        dns.commit();
        health.refreshProblems();
        LOG.info(
                "traffic manager on {} (UDP and TCP): {} domains, {} address pools, {} services",
                next.server().addresses().stream().map(IpLiteral::textWithPort).collect(Collectors.joining(", ")),
                next.config().server().domains().size(),
                next.config().traffic().pools().size(),
                next.config().traffic().services().size());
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
