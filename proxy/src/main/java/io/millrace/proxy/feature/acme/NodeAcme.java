package io.millrace.proxy.feature.acme;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.traffic.policy.RequestFilter;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The automatic certificates of a node. Nothing runs while the configuration has no {@code acme} section. */
@NullMarked
final class NodeAcme implements FeaturePart {
    private final NodeContext node;
    private final HttpChallenges http = new HttpChallenges();
    private final OrderCounters counters = new OrderCounters();
    private @Nullable CertificateAlarms alarms;
    private volatile @Nullable AcmeRuntime runtime;

    NodeAcme(NodeContext node) {
        this.node = node;
    }

    /** Null without an {@code acme} section. Threading: any thread. */
    @Nullable
    AcmeRuntime runtime() {
        return runtime;
    }

    @Override
    public @Nullable RequestFilter firstFilter(Config config) {
        return config.find(AcmeConfig.class) == null ? null : http;
    }

    /** The new listeners get their stored certificates here, before they take clients. */
    @Override
    public Prepared<Void> prepare(Config next) throws ConfigChangeException {
        AcmeConfig config = next.find(AcmeConfig.class);
        if (config == null) {
            return Prepared.onCommit(this::remove);
        }
        AcmeRuntime before = runtime;
        AcmeRuntime running = before == null ? start(config) : before;
        running.turn();
        if (before == null && next.cluster() != null) {
            try {
                running.awaitPeers(next.cluster().readyWithin());
            } catch (InterruptedException hurried) {
                Thread.currentThread().interrupt();
            }
        }
        return new Prepared<>(null, () -> running.activate(config), before == null ? this::remove : running::wake);
    }

    private AcmeRuntime start(AcmeConfig config) throws ConfigChangeException {
        StateDirectory directory = node.store();
        if (directory == null) {
            throw new ConfigChangeException("acme: this node has no state directory for the certificates"
                    + " (expected: node.state-dir, and a new start or millrace upgrade)");
        }
        if (alarms == null) {
            alarms = new CertificateAlarms(node.health()::record);
            node.health().alsoTrackProblems(alarms::isOpen);
            node.decisions().store().onReports(ClusterPeers.TOPIC, this::wake);
        }
        AcmeRuntime started = new AcmeRuntime(node, directory, config, http, counters, alarms);
        runtime = started;
        return started;
    }

    private void wake() {
        AcmeRuntime running = runtime;
        if (running != null) {
            running.wake();
        }
    }

    private void remove() {
        AcmeRuntime running = runtime;
        if (running != null) {
            close();
            running.view().renewals().forEach(each -> node.certificates().put(each.name(), null));
            Objects.requireNonNull(alarms).follow(new AcmeRuntime.View(List.of(), null), 0);
        }
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        AcmeRuntime running = runtime;
        return running == null ? Map.of() : AcmeMetrics.of(running, counters, node.certificates());
    }

    @Override
    public void close() {
        AcmeRuntime running = runtime;
        if (running != null) {
            runtime = null;
            running.close();
        }
    }
}
