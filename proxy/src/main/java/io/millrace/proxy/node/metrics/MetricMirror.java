package io.millrace.proxy.node.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Measurement;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.stats.metrics.TableRegistry;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's metrics in the registry of an embedding program. Each copy reads the node's own value when it is asked.
 *
 * <p>Threading: any thread but a worker. Its own thread follows changes, so a slow registry never delays the node.
 */
@NullMarked
public final class MetricMirror implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MetricMirror.class);
    private static final String NODE_TAG = "millrace.node";

    /** An expiry gauge has one of these, and another node in the registry may have another. */
    private static final Tags FILE_OWNERS = Tags.of("listener", "", "pool", "", "section", "");

    private final NodeContext node;
    private final MeterRegistry target;
    private final String label;
    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-metrics");
    private final AtomicBoolean pending = new AtomicBoolean();
    private final Map<Meter.Id, Copy> copies = new HashMap<>();
    private boolean closed;

    private MetricMirror(NodeContext node, MeterRegistry target, String label) {
        this.node = node;
        this.target = target;
        this.label = label;
    }

    /** Registers the metrics with the node's name as a tag, and numbers that name if another node there has it. */
    public static synchronized MetricMirror start(NodeContext node, TableRegistry source, MeterRegistry target) {
        Set<@Nullable String> taken = target.getMeters().stream()
                .map(meter -> meter.getId().getTag(NODE_TAG))
                .collect(Collectors.toSet());
        String name = node.active().config().node().name();
        String label = name;
        for (int number = 2; taken.contains(label); number++) {
            label = name + "-" + number;
        }
        MetricMirror mirror = new MetricMirror(node, target, label);
        source.onChange(mirror::updateSoon);
        mirror.update();
        return mirror;
    }

    private void updateSoon() {
        if (!pending.getAndSet(true)) {
            thread.execute(this::update);
        }
    }

    /** Makes the registry hold the metrics that the node has now. */
    public synchronized void update() {
        if (closed) {
            return;
        }
        Map<Meter.Id, Meter> wanted = byTargetId(node.betweenReloads(() -> {
            pending.set(false);
            return node.metrics().getMeters();
        }));
        copies.entrySet().removeIf(entry -> !entry.getValue().follow(wanted.get(entry.getKey())));
        wanted.forEach((id, meter) -> copies.computeIfAbsent(id, added -> new Copy(added, meter)));
    }

    /** Leaves the metrics of the JVM and the process to the host. */
    private Map<Meter.Id, Meter> byTargetId(List<Meter> all) {
        Map<Meter.Id, Meter> wanted = new HashMap<>();
        Map<String, List<Meter>> families = all.stream()
                .filter(meter -> meter.getId().getName().startsWith("millrace."))
                .collect(Collectors.groupingBy(meter -> meter.getId().getName()));
        for (List<Meter> family : families.values()) {
            // Prometheus registries refuse metrics of one name whose tag keys differ.
            boolean expiry = family.get(0).getId().getName().matches("millrace\\.tls\\.\\w+\\.left\\.seconds");
            Tags blanks = Tags.of(NODE_TAG, label)
                    .and(expiry ? FILE_OWNERS : Tags.empty())
                    .and(family.stream()
                            .flatMap(meter -> meter.getId().getTags().stream())
                            .map(tag -> Tag.of(tag.getKey(), ""))
                            .collect(Collectors.toSet()));
            family.forEach(meter -> wanted.put(
                    meter.getId().replaceTags(blanks.and(meter.getId().getTags())), meter));
        }
        return wanted;
    }

    @Override
    public synchronized void close() {
        closed = true;
        thread.shutdown();
        copies.values().forEach(Copy::remove);
        copies.clear();
    }

    /** One metric in the target, which refers to this object only weakly. */
    private final class Copy {
        private volatile Meter source;
        private @Nullable Meter registered;

        Copy(Meter.Id id, Meter source) {
            this.source = source;
            try {
                registered = register(id);
            } catch (RuntimeException refused) {
                LOG.warn("the registry refuses the metric {}: {}", id.getName(), refused.toString());
            }
        }

        private Meter register(Meter.Id id) {
            return switch (id.getType()) {
                case COUNTER ->
                    FunctionCounter.builder(id.getName(), this, Copy::value)
                            .description(id.getDescription())
                            .tags(id.getTags())
                            .register(target);
                case TIMER ->
                    FunctionTimer.builder(
                                    id.getName(),
                                    this,
                                    copy -> (long) copy.value(),
                                    Copy::totalSeconds,
                                    TimeUnit.SECONDS)
                            .description(id.getDescription())
                            .tags(id.getTags())
                            .register(target);
                default ->
                    Gauge.builder(id.getName(), this, Copy::value)
                            .description(id.getDescription())
                            .tags(id.getTags())
                            .register(target);
            };
        }

        /** Reads {@code next} from now on. If the metric is gone or its count restarts, removes it and returns false. */
        boolean follow(@Nullable Meter next) {
            if (next == null || (next.getId().getType() != Meter.Type.GAUGE && value() > valueOf(next))) {
                remove();
                return false;
            }
            source = next;
            return true;
        }

        void remove() {
            if (registered != null) {
                target.remove(registered);
            }
        }

        private double value() {
            return valueOf(source);
        }

        private static double valueOf(Meter meter) {
            return meter.measure().iterator().next().getValue();
        }

        private double totalSeconds() {
            Iterator<Measurement> countAndTotal = source.measure().iterator();
            countAndTotal.next();
            return countAndTotal.next().getValue();
        }
    }
}
