package io.millrace.proxy.node.metrics;

import static io.millrace.proxy.control.Registration.label;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolCounters;
import io.millrace.proxy.stats.metrics.MeterTable;
import io.millrace.proxy.stats.metrics.TableRegistry;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.traffic.accesslog.Ending.Side;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.l4.ConnectionFailure;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;

/** What happens between this node and its pools, as meters. They are kept in tables, because a node may have thousands of pools. */
final class PoolMeters {

    private final MeterTable<Row> pools = new MeterTable<>(row -> Tags.of("pool", row.pool()));
    private final MeterTable<Tier> tiers =
            new MeterTable<>(row -> Tags.of("pool", row.pool(), "tier", Integer.toString(row.tier())));

    record Row(String pool, PoolCounters counters) {}

    record Tier(String pool, int tier) {}

    PoolMeters(TableRegistry registry, HealthMeters health) {
        addCounters(pools);
        addFailures(pools);
        addAffinity(pools);
        health.addPoolColumns(pools);
        health.addTierColumns(tiers);
        registry.add(pools);
        registry.add(tiers);
    }

    /** Shows these pools from now on. */
    void update(Collection<Pool> all) {
        pools.setRows(() -> all.stream().map(pool -> new Row(pool.name(), pool.counters())));
        tiers.setRows(() -> all.stream()
                .flatMap(pool -> pool.plan().members().stream().map(member -> new Tier(pool.name(), member.tier())))
                .distinct());
    }

    private static void addCounters(MeterTable<Row> meters) {
        for (Outcome outcome : Outcome.values()) {
            meters.counter(
                    "millrace.pool.outcomes",
                    "Requests, connections and flows that needed the pool, by what the client got",
                    Tags.of("outcome", outcome.word()),
                    row -> row.counters().outcomes().count(outcome));
        }

        meters.counter(
                "millrace.pool.unavailable",
                "Requests and connections for which no endpoint could be reached",
                row -> row.counters().unavailable().sum());
        meters.counter(
                "millrace.pool.connect.failovers",
                "Failed connects after which another endpoint was tried",
                row -> row.counters().connectFailovers().sum());
        meters.counter(
                "millrace.pool.replays",
                "Requests retried",
                row -> row.counters().replays().sum());
        meters.counter(
                "millrace.pool.replays.delayed",
                "Retries that had to wait for the retry budget",
                row -> row.counters().replaysDelayed().sum());
        meters.gauge(
                "millrace.pool.connects.waiting",
                "Requests and connections that wait for an endpoint to restart",
                row -> row.counters().connectsWaiting().get());
        meters.gauge(
                "millrace.pool.replays.waiting",
                "Retries waiting for the retry budget",
                row -> row.counters().replaysWaiting().sum());
        meters.counter(
                "millrace.pool.replays.refused",
                "Retries abandoned because the retry budget stayed exhausted",
                row -> row.counters().replaysRefused().sum());
        meters.counter(
                "millrace.pool.idle.full",
                "Backend connections closed because the idle connection pool was full",
                row -> row.counters().idleFull().sum());
        meters.gauge(
                "millrace.pool.queue.waiting",
                "Requests and connections that wait for an endpoint below its limit",
                row -> row.counters().limiter().waiting());
        meters.counter(
                "millrace.pool.queued",
                "Requests and connections that had to wait for an endpoint below its limit",
                row -> row.counters().limiter().enqueued());
    }

    /** Where a request and a connection can fail for the same reason, both are in one. */
    private static void addFailures(MeterTable<Row> meters) {
        Map<String, Side> reasons = new TreeMap<>();
        for (ConnectionFailure failure : ConnectionFailure.values()) {
            reasons.put(failure.word(), failure.side());
        }
        for (Failure failure : Failure.values()) {
            if (failure.afterRouting()) {
                reasons.put(failure.word(), failure.side());
            }
        }
        reasons.forEach((word, side) -> meters.counter(
                "millrace.pool.failures",
                "Failed requests and connections of the pool, by responsible side",
                Tags.of("reason", word, "side", label(side)),
                row -> row.counters().failures().count(word)));
    }

    private static void addAffinity(MeterTable<Row> meters) {
        meters.counter(
                "millrace.pool.affinity.kept",
                "Clients sent to their sticky endpoint",
                row -> row.counters().affinity().kept().sum());
        meters.counter(
                "millrace.pool.affinity.given",
                "Clients bound or rebound to an endpoint",
                row -> row.counters().affinity().given().sum());
        meters.counter(
                "millrace.pool.affinity.unusable",
                "Clients whose sticky endpoint was unavailable",
                row -> row.counters().affinity().unusable().sum());
        meters.counter(
                "millrace.pool.affinity.ignored",
                "Sticky sessions ignored because they were invalid or their endpoint is gone",
                row -> row.counters().affinity().ignored().sum());
    }
}
