package io.millrace.proxy.node;

import io.micrometer.core.instrument.Tags;
import io.millrace.gtm.manager.TrafficManager;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.config.ClusterConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.DownQuorum;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.decision.AddressVotes;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.DrillRecords;
import io.millrace.proxy.control.decision.LinkDrains;
import io.millrace.proxy.control.decision.NodeConditions;
import io.millrace.proxy.control.decision.OnDemandThread;
import io.millrace.proxy.control.decision.PoolHolds;
import io.millrace.proxy.control.decision.PoolOverrides;
import io.millrace.proxy.control.decision.StateDirectory;
import io.millrace.proxy.control.decision.TrafficHolds;
import io.millrace.proxy.control.decision.TrafficOverrides;
import io.millrace.proxy.feature.drill.Drills;
import io.millrace.proxy.net.loop.Clocks;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The overrides and failback holds of a node. They are loaded before it joins its cluster and before it has pools. */
@NullMarked
public final class NodeDecisions implements NodePart<Decisions> {

    private static final Logger LOG = LoggerFactory.getLogger(NodeDecisions.class);

    private final @Nullable Path stateDir;
    private final Decisions decisions;
    private final NodeConditions peers;
    private final PoolOverrides overrides;
    private final PoolHolds holds;
    private final LinkDrains linkDrains;
    private final TrafficOverrides trafficOverrides;
    private final TrafficHolds trafficHolds;
    private final AddressVotes votes;
    private final Drills drills;
    private boolean opened;

    NodeDecisions(Config config, NodeHealth health) {
        this(config, health, OnDemandThread.named("millrace-decisions"), Clocks.SYSTEM);
    }

    NodeDecisions(Config config, NodeHealth health, ScheduledExecutorService thread, Clocks clocks) {
        ClusterConfig cluster = config.cluster();
        stateDir = config.node().stateDir();
        decisions =
                new Decisions(config.node().name(), cluster == null ? null : cluster.name(), stateDir, thread, clocks);
        peers = new NodeConditions(decisions);
        decisions.defaultScope(defaultScope(config));
        overrides = new PoolOverrides(decisions, health);
        holds = new PoolHolds(decisions, health, overrides, peers);
        linkDrains = new LinkDrains(decisions, health.links());
        trafficOverrides = new TrafficOverrides(decisions);
        trafficHolds = new TrafficHolds(decisions, peers, health.reachability());
        votes = new AddressVotes(decisions, peers);
        drills = new Drills(new DrillRecords(decisions), peers, health);
    }

    private static OverrideScope defaultScope(Config config) {
        return config.cluster() == null ? OverrideScope.NODE : config.cluster().overrides();
    }

    @Override
    public Prepared<Decisions> prepare(Config next) throws NodeReloadException {
        if (!opened) {
            try {
                decisions.open();
            } catch (IOException e) {
                throw new NodeReloadException(e.getMessage());
            }
            opened = true;
        }
        return new Prepared<>(decisions, () -> commit(next), () -> {});
    }

    private void commit(Config next) {
        drills.onConfig(next);
        if (next.cluster() != null) {
            decisions.defaultScope(defaultScope(next));
        }
        if (!Objects.equals(stateDir, next.node().stateDir())) {
            LOG.warn("node: a change of state-dir takes effect with the next start");
        }
    }

    public NodeConditions peers() {
        return peers;
    }

    public PoolOverrides overrides() {
        return overrides;
    }

    public PoolHolds holds() {
        return holds;
    }

    public LinkDrains linkDrains() {
        return linkDrains;
    }

    public TrafficOverrides trafficOverrides() {
        return trafficOverrides;
    }

    public TrafficHolds trafficHolds() {
        return trafficHolds;
    }

    public Drills drills() {
        return drills;
    }

    public AddressVotes votes() {
        return votes;
    }

    /** Commits a configuration of the traffic manager, which then has all votes, overrides and holds. */
    void commitTraffic(TrafficManager manager, TrafficManager.Prepared traffic, DownQuorum quorum) {
        votes.attach(manager, quorum);
        trafficOverrides.attach(manager);
        drills.attach(manager);
        traffic.commit();
        trafficHolds.attach(manager);
    }

    /** The traffic manager has stopped. Its decisions stay. */
    void detachTraffic() {
        votes.attach(null, DownQuorum.MAJORITY);
        trafficOverrides.attach(null);
        trafficHolds.attach(null);
        drills.attach(null);
    }

    /** Null without {@code node.state-dir}. */
    public @Nullable StateDirectory directory() {
        return decisions.directory();
    }

    Decisions store() {
        return decisions;
    }

    void addMeters(Registration meters) {
        meters.gauge(
                "millrace.state.problems",
                "Problems with node.state-dir: it cannot be written, or its file was set aside at the start",
                Tags.empty(),
                this,
                NodeDecisions::problems);
    }

    private double problems() {
        StateDirectory directory = directory();
        return directory == null ? 0 : directory.problems().size();
    }

    @Override
    public void close() {
        decisions.close();
    }
}
