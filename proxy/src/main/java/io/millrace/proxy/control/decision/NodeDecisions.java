package io.millrace.proxy.control.decision;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.config.ClusterConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.NodeConfig;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.net.loop.Clocks;
import io.millrace.proxy.net.socket.TrustedUsers;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The overrides and failback holds of a node. They are loaded before it joins its cluster and before it has pools. */
@NullMarked
public final class NodeDecisions {

    private static final Logger LOG = LoggerFactory.getLogger(NodeDecisions.class);

    private final NodeConfig started;
    private final boolean inCluster;
    private final boolean clusterHasTls;
    private final Decisions decisions;
    private final NodeConditions peers;
    private final ClusterCalls calls;
    private final PoolOverrides overrides;
    private final PoolHolds holds;

    public NodeDecisions(Config config, NodeHealth health, @Nullable StateDirectory directory) {
        this(config, health, directory, OnDemandThread.named("millrace-decisions"), Clocks.SYSTEM);
    }

    public NodeDecisions(
            Config config,
            NodeHealth health,
            @Nullable StateDirectory directory,
            ScheduledExecutorService thread,
            Clocks clocks) {
        ClusterConfig cluster = config.cluster();
        inCluster = cluster != null;
        clusterHasTls = cluster != null && cluster.certificate() != null;
        started = config.node();
        decisions =
                new Decisions(config.node().name(), cluster == null ? null : cluster.name(), directory, thread, clocks);
        peers = new NodeConditions(decisions);
        calls = new ClusterCalls(decisions.node(), decisions.shared());
        decisions.defaultScope(defaultScope(config));
        overrides = new PoolOverrides(decisions, health);
        holds = new PoolHolds(decisions, health, overrides);
    }

    private static OverrideScope defaultScope(Config config) {
        return config.cluster() == null ? OverrideScope.NODE : config.cluster().overrides();
    }

    /** Takes a configuration that has become active. */
    public void onConfig(Config next) {
        if (next.cluster() != null) {
            decisions.defaultScope(defaultScope(next));
        }
        if (!started.hasSameStateDir(next.node())) {
            LOG.warn("node: a change of state-dir takes effect with the next start or millrace upgrade");
        }
    }

    /** Whether the node was started in a cluster. A reload does not change that. */
    public boolean inCluster() {
        return inCluster;
    }

    /** Whether the node was started in a cluster with mTLS. No key of TLS may be sent to the peers otherwise. */
    public boolean clusterHasTls() {
        return clusterHasTls;
    }

    /** Whether it was started in a cluster that admits no strangers: by mTLS, or by their user on one machine. */
    public boolean clusterIsPrivate() {
        return clusterHasTls || (inCluster && TrustedUsers.ENFORCED);
    }

    public NodeConditions peers() {
        return peers;
    }

    public ClusterCalls calls() {
        return calls;
    }

    public PoolOverrides overrides() {
        return overrides;
    }

    public PoolHolds holds() {
        return holds;
    }

    /** Null if the node has no state directory. */
    public @Nullable StateDirectory directory() {
        return decisions.directory();
    }

    public Decisions store() {
        return decisions;
    }

    public void close() {
        decisions.close();
    }
}
