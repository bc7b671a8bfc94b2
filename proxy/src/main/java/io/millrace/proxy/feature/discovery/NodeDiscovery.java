package io.millrace.proxy.feature.discovery;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The discovery of a node. Nothing runs while no pool has it. */
@NullMarked
final class NodeDiscovery implements FeaturePart, UpgradePart {
    private static final StateMessage<StoredSet> STATE = new StateMessage<>("discovery/1", StoredSet.class);
    private static final StateMessage<ReplacedSets.ReplacedSet> REPLACED =
            new StateMessage<>("discovery-replaced/1", ReplacedSets.ReplacedSet.class);

    private final NodeContext node;
    private @Nullable StaleAlarms alarms;
    private @Nullable ReplacedSets replaced;
    private volatile @Nullable DiscoveryRuntime runtime;

    /** Whether the node had discovery at its start. A reload that adds it must not make all nodes unready. */
    private volatile boolean sinceStart;

    NodeDiscovery(NodeContext node) {
        this.node = node;
    }

    /** Null while no pool has discovery. */
    @Nullable
    DiscoveryRuntime runtime() {
        return runtime;
    }

    @Override
    public Prepared<Void> prepare(Config next) {
        DiscoveryConfig config = next.find(DiscoveryConfig.class);
        Map<String, StoredSet> inherited = inherit(config);
        if (config == null) {
            return Prepared.onCommit(() -> {
                DiscoveryRuntime running = runtime;
                if (running != null) {
                    running.pools().values().forEach(each -> replaced().add(StoredSet.of(each.set())));
                }
                remove();
            });
        }
        if (runtime != null) {
            return runtime.prepare(next, config, Map.of());
        }
        if (alarms == null) {
            alarms = new StaleAlarms(node.health());
        }

        DiscoveryRuntime started = new DiscoveryRuntime(node, alarms, replaced());
        sinceStart = !node.serving();
        runtime = started;
        Prepared<Void> first = started.prepare(next, config, inherited);
        return new Prepared<>(null, first.commit(), this::remove);
    }

    /** The predecessor's sets by pool. Those that this process's file has changed are kept for a rollback. */
    private Map<String, StoredSet> inherit(@Nullable DiscoveryConfig config) {
        Map<String, StoredSet> inherited = new HashMap<>();
        REPLACED.take(node.inheritance(), set -> replaced().put(set));
        STATE.take(node.inheritance(), set -> {
            inherited.put(set.pool(), set);
            DiscoveryConfig.PoolDiscovery settings =
                    config == null ? null : config.pools().get(set.pool());
            if (settings == null || !settings.source().identity().equals(set.identity())) {
                replaced().add(set);
            }
        });
        return inherited;
    }

    private ReplacedSets replaced() {
        if (replaced == null) {
            replaced = new ReplacedSets(node.store(), WallClock.source());
        }
        return replaced;
    }

    private void remove() {
        close();
        if (alarms != null) {
            alarms.follow(List.of());
        }
    }

    @Override
    public List<PoolConfig> withEndpoints(List<PoolConfig> pools) {
        DiscoveryRuntime running = runtime;
        return running == null ? pools : running.withEndpoints(pools);
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        DiscoveryRuntime running = runtime;
        return running == null ? Map.of() : DiscoveryMetrics.of(running);
    }

    /** One pool with endpoints is enough, so that a broken registry cannot take the other pools out of service. */
    @Override
    public @Nullable String unreadyReason() {
        DiscoveryRuntime running = runtime;
        if (sinceStart
                && running != null
                && node.active().pools().stream()
                        .allMatch(pool -> pool.endpoints().isEmpty())
                && !running.pools().values().stream()
                        .allMatch(each -> each.set().fromSource())) {
            return "discovery: no pool has endpoints yet";
        }
        return null;
    }

    @Override
    public void offer(TransferSink successor) throws IOException {
        if (replaced != null) {
            for (ReplacedSets.ReplacedSet set : replaced.all()) {
                successor.send(REPLACED.of(set));
            }
        }
        DiscoveryRuntime running = runtime;
        if (running != null) {
            for (DiscoveryRuntime.Running each : running.pools().values()) {
                successor.send(STATE.of(StoredSet.of(each.set())));
            }
        }
    }

    @Override
    public void release(TransferSink successor) {
        DiscoveryRuntime running = runtime;
        if (running != null) {
            running.saveNow();
        }
    }

    @Override
    public void close() {
        DiscoveryRuntime running = runtime;
        if (running != null) {
            runtime = null;
            running.close();
        }
    }
}
