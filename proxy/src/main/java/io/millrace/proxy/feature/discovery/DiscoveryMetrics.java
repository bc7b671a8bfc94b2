package io.millrace.proxy.feature.discovery;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.net.loop.NanoClock;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** The metrics of discovery. */
@NullMarked
final class DiscoveryMetrics {
    private DiscoveryMetrics() {}

    static Map<Object, Consumer<Registration>> of(DiscoveryRuntime runtime) {
        Map<Object, Consumer<Registration>> groups = new HashMap<>();
        groups.put(runtime, metrics -> {
            metrics.counter(
                    "millrace.discovery.updates",
                    "Times a batch of discovered changes was applied",
                    Tags.empty(),
                    runtime.applies());
            metrics.counter(
                    "millrace.discovery.update.seconds",
                    "Time spent applying discovered changes",
                    Tags.empty(),
                    runtime,
                    DiscoveryRuntime::applySeconds);
        });
        runtime.pools().values().forEach(pool -> groups.put(pool, metrics -> add(pool, metrics)));
        return groups;
    }

    private static void add(DiscoveryRuntime.Running pool, Registration metrics) {
        DiscoveredSet set = pool.set();
        Tags tags = Tags.of("pool", set.pool());
        metrics.gauge(
                "millrace.discovery.endpoints",
                "Discovered endpoints in use",
                tags,
                set,
                of -> of.endpoints().size());
        metrics.gauge(
                "millrace.discovery.age.seconds",
                "Time since the source last confirmed the endpoints",
                tags,
                set,
                of -> of.status(NanoClock.now()).ageMillis() / 1e3);
        metrics.gauge(
                "millrace.discovery.stale",
                "1 if the source has not confirmed the endpoints for stale-after, else 0",
                tags,
                set,
                of -> of.status(NanoClock.now()).stale() ? 1 : 0);
        metrics.counter(
                "millrace.discovery.changes",
                "Endpoints that discovery has added, changed or removed",
                tags,
                pool.changes());
        metrics.counter("millrace.discovery.failures", "Failed attempts to read the source", tags, pool.failures());
    }
}
