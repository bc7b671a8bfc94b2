package io.millrace.proxy.feature.kubernetes;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.ConfigExtension;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.feature.discovery.RegistrySpec;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The controller of a node. Nothing runs without the section {@code kubernetes}. */
@NullMarked
final class NodeKubernetes implements FeaturePart, ConfigExtension, UpgradePart {

    private final NodeContext node;
    private volatile @Nullable Controller controller;

    NodeKubernetes(NodeContext node) {
        this.node = node;
    }

    @Override
    public Prepared<Config> extend(Config file) throws ConfigChangeException {
        KubernetesConfig settings = file.find(KubernetesConfig.class);
        Controller running = controller;
        if (settings == null) {
            return new Prepared<>(file, () -> replace(null), () -> {});
        }
        if (running != null && running.suits(settings)) {
            return running.translate(file);
        }
        if (settings.server() == null) {
            throw new ConfigChangeException("kubernetes: " + RegistrySpec.NO_SERVER);
        }
        Controller started = new Controller(node, settings, settings.server());
        try {
            String missing = started.start();
            // A reload or an upgrade would replace a node that serves with one that cannot.
            boolean replaces = node.serving() || node.inheritance().waiting();
            if (missing != null && replaces) {
                throw new ConfigChangeException("kubernetes: " + missing);
            }
            Prepared<Config> first = started.translate(file);
            if (replaces && started.missing() != null) {
                throw new ConfigChangeException("kubernetes: " + started.missing());
            }
            return new Prepared<>(
                    first.value(),
                    () -> {
                        first.commit().run();
                        replace(started);
                    },
                    started::close);
        } catch (ConfigChangeException | RuntimeException e) {
            started.close();
            throw e;
        }
    }

    @Override
    public boolean continuesUnder(Config file) {
        return file.find(KubernetesConfig.class) != null;
    }

    private void replace(@Nullable Controller next) {
        Controller before = controller;
        controller = next;
        if (before != null) {
            before.close();
        }
    }

    /** Null without the section. */
    @Nullable
    KubernetesReport report() {
        Controller running = controller;
        return running == null ? null : running.report();
    }

    @Override
    public @Nullable String unreadyReason() {
        Controller running = controller;
        return running == null || running.applied()
                ? null
                : "kubernetes: "
                        + Objects.requireNonNullElse(
                                running.problem(),
                                Objects.requireNonNullElse(running.missing(), "applying the first lists"));
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        return controller == null
                ? Map.of()
                : Map.of(this, metrics -> {
                    metrics.gauge(
                            "millrace.kubernetes.current",
                            "1 if all watches work and their objects are applied, else 0",
                            Tags.empty(),
                            this,
                            value(report -> report.applied() && report.problem() == null ? 1 : 0));
                    metrics.gauge(
                            "millrace.kubernetes.leader",
                            "1 if this node holds the Lease, else 0",
                            Tags.empty(),
                            this,
                            value(report -> report.leader() ? 1 : 0));
                    metrics.gauge(
                            "millrace.kubernetes.objects",
                            "Kubernetes objects in memory",
                            Tags.empty(),
                            this,
                            value(KubernetesReport::objects));
                    metrics.gauge(
                            "millrace.kubernetes.warnings",
                            "Warnings about Kubernetes objects, up to 100",
                            Tags.empty(),
                            this,
                            value(report -> report.warnings().size()));
                    metrics.counter(
                            "millrace.kubernetes.updates",
                            "Times the Kubernetes objects were applied",
                            Tags.empty(),
                            this,
                            value(report -> (double) report.updates()));
                });
    }

    private static ToDoubleFunction<NodeKubernetes> value(ToDoubleFunction<KubernetesReport> figure) {
        return part -> Stream.ofNullable(part.report()).mapToDouble(figure).sum();
    }

    /** The successor has its own watches, and can take the Lease. */
    @Override
    public void release(TransferSink successor) {
        close();
    }

    @Override
    public void close() {
        Controller running = controller;
        if (running != null) {
            running.close();
        }
    }
}
