package io.millrace.proxy.backend.name;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.name.KnownName;
import io.millrace.healthcheck.pool.MemberStatus;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the host names that have a failing endpoint and may therefore have moved. It reads counters that traffic and health checks
 * keep anyway, so the data path does no extra work.
 *
 * <p>Threading: one thread at a time, which may wait for the health thread.
 */
@NullMarked
final class FailingNames {
    /** An address that has gone drops packets of pooled connections and UDP flows, which fail late or never. */
    private static final long SILENCE_FROM_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Longer silence is normal for the service, as with syslog. */
    private static final long SILENCE_UNTIL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final NodeHealth health;
    private Map<Endpoint, Long> failureCounts = Map.of();

    FailingNames(NodeHealth health) {
        this.health = health;
    }

    /** The names with an endpoint that is failing now or has failed since the previous call. */
    Set<String> find(
            Collection<Pool> pools, Map<String, Set<String>> poolsByName, Map<String, KnownName> known, long nowNanos) {
        Map<String, Set<InetAddress>> failingByPool = new HashMap<>();
        poolsByName.values().forEach(names -> names.forEach(pool -> failingByPool.put(pool, new HashSet<>())));
        Map<Endpoint, Long> nextCounts = new HashMap<>();
        for (Pool pool : pools) {
            Set<InetAddress> failing = failingByPool.get(pool.name());
            if (failing == null) {
                continue;
            }
            for (Endpoint endpoint : pool.endpoints()) {
                long failures =
                        endpoint.connectFailures().sum() + endpoint.traffic().gatewayFailures();
                nextCounts.put(endpoint, failures);
                if (failures > failureCounts.getOrDefault(endpoint, 0L)
                        || !endpoint.passOver().inUse()
                        || isSilent(endpoint, nowNanos)
                        || (pool.config().healthCheck() != null && failsItsCheck(endpoint))) {
                    failing.add(endpoint.address().getAddress());
                }
            }
        }
        failureCounts = nextCounts;
        // By address, because an endpoint that several names share belongs to only the first of them.
        Set<String> names = new HashSet<>();
        known.forEach((name, state) -> {
            for (String pool : poolsByName.getOrDefault(name, Set.of())) {
                if (state.addresses().stream().anyMatch(failingByPool.getOrDefault(pool, Set.of())::contains)) {
                    names.add(name);
                }
            }
        });
        return names;
    }

    private static boolean isSilent(Endpoint endpoint, long nowNanos) {
        long silentNanos = endpoint.traffic().silentNanos(nowNanos);
        return silentNanos >= SILENCE_FROM_NANOS && silentNanos < SILENCE_UNTIL_NANOS;
    }

    private boolean failsItsCheck(Endpoint endpoint) {
        MemberStatus status = health.shownOrNull(endpoint);
        if (status == null || status.check() == null) {
            return false;
        }
        ProbeResult last = status.check().lastResult();
        return status.health() == Health.DOWN || (last != null && last.outcome() == ProbeResult.Outcome.FAIL);
    }
}
