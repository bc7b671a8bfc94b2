package io.millrace.proxy.node.metrics;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Priority;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.stats.metrics.MeterTable;
import io.millrace.proxy.stats.metrics.TableRegistry;
import java.util.Collection;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** The metrics of the pools with {@code overload}. */
@NullMarked
final class OverloadMetrics {
    private final MeterTable<PoolMeters.Row> pools = new MeterTable<>(row -> Tags.of("pool", row.pool()));
    private final MeterTable<Endpoint> endpoints = EndpointMetrics.newTable();

    OverloadMetrics(TableRegistry registry) {
        for (Priority priority : Priority.values()) {
            pools.counter(
                    "millrace.overload.shed",
                    "Requests shed by overload control, including those that the cache covered",
                    Tags.of("priority", priority.name().toLowerCase(Locale.ROOT)),
                    row -> row.counters().limiter().shed(priority));
        }
        pools.counter(
                "millrace.overload.spilled",
                "Requests sent to a later tier because the active one was full",
                row -> row.counters().limiter().spilled());
        endpoints.gauge(
                "millrace.overload.limit",
                "Learned limit on concurrent requests from this node; 0 before the first overload",
                endpoint -> endpoint.learnedLimit().state(NanoClock.now()).limit());
        endpoints.gauge(
                "millrace.overload.enforced",
                "1 while requests above the learned limit wait",
                endpoint -> endpoint.learnedLimit().state(NanoClock.now()).enforced() ? 1 : 0);
        registry.add(pools);
        registry.add(endpoints);
    }

    void update(Collection<Pool> all) {
        pools.setRows(() -> all.stream()
                .filter(Pool::controlsOverload)
                .map(pool -> new PoolMeters.Row(pool.name(), pool.counters())));
        endpoints.setRows(() -> all.stream()
                .filter(Pool::controlsOverload)
                .flatMap(pool -> pool.endpoints().stream())
                .distinct());
    }
}
