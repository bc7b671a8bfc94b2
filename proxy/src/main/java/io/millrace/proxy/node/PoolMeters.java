package io.millrace.proxy.node;

import static io.millrace.proxy.control.Registration.label;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.backend.pool.AffinityCounters;
import io.millrace.proxy.backend.pool.EndpointLimiter;
import io.millrace.proxy.backend.pool.FailureCounts;
import io.millrace.proxy.backend.pool.PoolCounters;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.traffic.accesslog.Ending.Side;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.l4.ConnectionFailure;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/** What happens between this node and its pools, as meters. */
final class PoolMeters {

    private PoolMeters() {}

    static void add(Registration meters, String pool, PoolCounters counters) {
        Tags tags = Tags.of("pool", pool);
        meters.counter(
                "millrace.pool.unavailable",
                "Requests and connections for which no endpoint could be reached",
                tags,
                counters.unavailable());
        meters.counter(
                "millrace.pool.connect.failovers",
                "Failed connects after which another endpoint was tried",
                tags,
                counters.connectFailovers());
        meters.counter("millrace.pool.replays", "Requests retried", tags, counters.replays());
        meters.counter(
                "millrace.pool.replays.delayed",
                "Retries that had to wait for the retry budget",
                tags,
                counters.replaysDelayed());
        meters.gauge(
                "millrace.pool.connects.waiting",
                "Requests and connections that wait for an endpoint to restart",
                tags,
                counters.connectsWaiting(),
                AtomicInteger::get);
        meters.gauge(
                "millrace.pool.replays.waiting",
                "Retries waiting for the retry budget",
                tags,
                counters.replaysWaiting(),
                LongAdder::sum);
        meters.counter(
                "millrace.pool.replays.refused",
                "Retries abandoned because the retry budget stayed exhausted",
                tags,
                counters.replaysRefused());
        meters.counter(
                "millrace.pool.idle.full",
                "Backend connections closed because the idle connection pool was full",
                tags,
                counters.idleFull());
        meters.gauge(
                "millrace.pool.queue.waiting",
                "Requests and connections that wait for an endpoint below its limit",
                tags,
                counters.limiter(),
                EndpointLimiter::waiting);
        meters.counter(
                "millrace.pool.queued",
                "Requests and connections that had to wait for an endpoint below its limit",
                tags,
                counters.limiter(),
                EndpointLimiter::enqueued);
        addFailures(meters, tags, counters.failures());
        addAffinity(meters, tags, counters.affinity());
    }

    /** Where a request and a connection can fail for the same reason, both are in one. */
    private static void addFailures(Registration meters, Tags tags, FailureCounts failures) {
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
                tags.and("reason", word, "side", label(side)),
                failures,
                counted -> counted.count(word)));
    }

    private static void addAffinity(Registration meters, Tags tags, AffinityCounters affinity) {
        meters.counter("millrace.pool.affinity.kept", "Clients sent to their sticky endpoint", tags, affinity.kept());
        meters.counter(
                "millrace.pool.affinity.given", "Clients bound or rebound to an endpoint", tags, affinity.given());
        meters.counter(
                "millrace.pool.affinity.unusable",
                "Clients whose sticky endpoint was unavailable",
                tags,
                affinity.unusable());
        meters.counter(
                "millrace.pool.affinity.ignored",
                "Sticky sessions ignored because they were invalid or their endpoint is gone",
                tags,
                affinity.ignored());
    }
}
