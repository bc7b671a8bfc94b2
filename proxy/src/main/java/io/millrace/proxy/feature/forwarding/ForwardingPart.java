package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.ClusterConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.RecoveryPart;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.RollbackPart;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.feature.forwarding.ForwardingConfig.Binding;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ties forwarding to the life of a node. The kernel is changed only once the node has bound its ports and any predecessor
 * has stopped writing. An upgrade passes nothing on, because the kernel and the peers hold all state.
 */
@NullMarked
final class ForwardingPart implements FeaturePart, RollbackPart, UpgradePart, KernelFlows {
    private static final Logger LOG = LoggerFactory.getLogger(ForwardingPart.class);

    private final NodeContext node;
    private volatile Map<Service, Forwarder.Wanted> wanted = Map.of();
    private volatile @Nullable Forwarder forwarder;

    /** Whether the node has started with services, and has not been ready yet. */
    private volatile boolean joining;

    /** Counts from the installation of the rules, because copying cannot begin earlier. */
    private volatile long joinByMillis = Long.MAX_VALUE;

    private boolean active;
    private final Leftovers leftovers = new Leftovers();
    private List<ListenerConfig> listeners = List.of();
    private volatile @Nullable HostWatch hostWatch;

    ForwardingPart(NodeContext node) {
        this.node = node;
    }

    /** Identifies this node's tables among those of other nodes on the host, which have the same name by default. */
    private long owner() {
        return HashKey.of(node.decisions().store().node() + " " + node.file());
    }

    @Override
    public Prepared<Void> prepare(Config next) throws ConfigChangeException {
        if (wanted.isEmpty() && next.find(ForwardingConfig.class) != null) {
            try (Netlink netlink = new Netlink()) {
                HostRequirements.require(netlink);
            } catch (IOException e) {
                throw new ConfigChangeException(e.getMessage());
            }
        }
        for (Binding binding : ForwardingConfig.bindings(next)) {
            Forwarder.Wanted before = wanted.get(binding.service());
            try {
                if (before == null || !before.binding().policy().equals(binding.policy())) {
                    HostRequirements.requireRules(binding);
                }
            } catch (IOException e) {
                throw new ConfigChangeException(e.getMessage());
            }
        }
        return Prepared.onCommit(this::apply);
    }

    @Override
    public synchronized void onPools(Config config, Pools pools) {
        Map<Service, Forwarder.Wanted> next = new HashMap<>();
        ForwardingConfig.bindings(config)
                .forEach(binding -> next.put(
                        binding.service(),
                        new Forwarder.Wanted(binding, pools.named(binding.pool().name()))));
        wanted = next;
        listeners = config.listeners();
        if (forwarder != null) {
            forwarder.follow(next);
        }
    }

    @Override
    public void onStarted() {
        joining = !wanted.isEmpty() && !node.inheritance().waiting();
        findLeftovers();
        node.inheritance().onceReleased(this::activate);
    }

    private synchronized void findLeftovers() {
        leftovers.find(listeners, owner(), node.inheritance().sockets());
    }

    private synchronized void activate() {
        active = true;
        apply();
    }

    private synchronized void apply() {
        if (!active) {
            return;
        }
        findLeftovers();
        List<Service> adopted = leftovers.removeUnused(
                listeners, service -> wanted.containsKey(service) || (forwarder != null && forwarder.has(service)));
        watchHost();
        if (forwarder == null && !(wanted.isEmpty() && adopted.isEmpty())) {
            forwarder = new Forwarder(node, owner());
            forwarder.follow(wanted);
        }
        if (forwarder != null) {
            forwarder.apply(adopted);
        }
    }

    private void watchHost() {
        boolean needed = active && !wanted.isEmpty();
        if (needed && hostWatch == null) {
            hostWatch = new HostWatch(() -> wanted.values());
        } else if (!needed && hostWatch != null) {
            hostWatch.close();
            hostWatch = null;
        }
    }

    /** What on this host keeps forwarding from working. Threading: any thread. */
    List<ProblemReport> hostProblems() {
        HostWatch watch = hostWatch;
        return watch == null ? List.of() : watch.problems();
    }

    @Override
    public CompletableFuture<Integer> end(
            @Nullable Predicate<InetAddress> client, @Nullable String pool, @Nullable InetSocketAddress endpoint) {
        Forwarder running = forwarder;
        return running == null
                ? CompletableFuture.completedFuture(0)
                : running.sumOverServices(service -> service.disconnect(client, pool, endpoint));
    }

    List<ServiceState> states() {
        return forwarder == null ? List.of() : forwarder.states();
    }

    @Override
    public @Nullable String unreadyReason() {
        if (!joining) {
            return null;
        }
        if (forwarder == null || !forwarder.installed()) {
            return "forwarding: the rules are not in the kernel yet";
        }
        ClusterConfig cluster = node.active().config().cluster();
        if (cluster != null && node.decisions().inCluster() && !forwarder.caughtUp()) {
            joinByMillis = Math.min(
                    joinByMillis, Forwarder.now() + cluster.readyWithin().toMillis());
            if (Forwarder.now() < joinByMillis) {
                return "forwarding: copying the flows of the other nodes";
            }
            LOG.warn("forwarding: cluster.ready-within has passed; this node is ready without some flows of its peers");
        }
        joining = false;
        return null;
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        return wanted.values().stream()
                .map(Forwarder.Wanted::binding)
                .map(binding -> new ForwardingMetrics(
                        this, binding.service(), binding.listener().name()))
                .collect(Collectors.toMap(group -> group, group -> group));
    }

    /** A rollback cannot restore a connection that was reset. */
    @Override
    public Saved checkpoint() {
        return () -> {};
    }

    @Override
    public List<String> losses(Config next) {
        List<Service> services =
                ForwardingConfig.bindings(next).stream().map(Binding::service).toList();
        return states().stream()
                .filter(state ->
                        !services.contains(state.service()) && services.stream().anyMatch(state.service()::sameSocket))
                .map(state -> "listener " + state.listener()
                        + ": the change between nat and direct would reset the connections to "
                        + state.service() + " (" + state.flows().open() + " now)")
                .toList();
    }

    @Override
    public RecoveryPart recovery() {
        return new RecoveryPart() {
            @Override
            public boolean caughtUp() {
                return wanted.isEmpty() || forwarder == null || forwarder.caughtUp();
            }
        };
    }

    @Override
    public void pause(TransferSink successor) {
        if (forwarder != null) {
            forwarder.pause(true);
        }
    }

    @Override
    public void resume() {
        if (forwarder != null) {
            forwarder.pause(false);
        }
    }

    @Override
    public void release(TransferSink successor) {
        close();
    }

    @Override
    public synchronized void close() {
        active = false;
        watchHost();
        if (forwarder != null) {
            forwarder.close();
        }
    }
}
