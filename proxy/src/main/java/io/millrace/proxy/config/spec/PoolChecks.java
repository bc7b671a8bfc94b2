package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.Role;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntPredicate;

/** The rules between the values of a pool. */
final class PoolChecks {
    private final Reading reading;
    private final HealthChecks healthChecks;

    PoolChecks(Reading reading) {
        this.reading = reading;
        this.healthChecks = new HealthChecks(reading);
    }

    /** @param nodeZone where this node stands; null when the file does not say */
    void check(List<Located<Values>> pools, String nodeZone) {
        check(pools, nodeZone, _ -> true);
    }

    /**
     * The same, but a pool that is not {@code due}, by its position, is taken to be right by itself.
     *
     * @return the pools that are due at each reading, because they have a warning or depend on the system
     */
    Set<Values> check(List<Located<Values>> pools, String nodeZone, IntPredicate due) {
        Set<Values> unsettled = new HashSet<>();
        int endpoints = 0;
        int tables = 0;
        for (int i = 0; i < pools.size(); i++) {
            Located<Values> pool = pools.get(i);
            List<Located<Values>> inPool = PoolSpec.endpoints(pool.value());
            if (due.test(i)) {
                int effects = reading.effects();
                checkAlone(pool, inPool);
                if (reading.effects() != effects
                        || HealthChecks.dependsOnSystem(pool.value().of(PoolSpec.HEALTH_CHECK))) {
                    unsettled.add(pool.value());
                }
            }
            checkPreferLocal(pool.value().of(PoolSpec.FAILOVER), nodeZone);
            if (AffinitySpec.hasTable(pool.value()) && ++tables == ConfigSpec.MAX_TABLES + 1) {
                refuse(pool, "too many pools with affinity.table", "at most " + ConfigSpec.MAX_TABLES);
            }
            endpoints += inPool.size();
            if (endpoints > ConfigSpec.MAX_ENDPOINTS && endpoints - inPool.size() <= ConfigSpec.MAX_ENDPOINTS) {
                refuse(pool, "too many endpoints in all pools", "at most " + ConfigSpec.MAX_ENDPOINTS);
            }
        }
        return unsettled;
    }

    /** The rules that involve nothing else in the file. */
    private void checkAlone(Located<Values> pool, List<Located<Values>> inPool) {
        ConnectionPolicySpec.check(pool.value(), reading);
        checkZonesOrEndpoints(pool);
        List<Located<Values>> zones = CrossChecks.present(PoolSpec.zones(pool.value()));
        List<Located<InetSocketAddress>> addresses = CrossChecks.said(inPool, PoolSpec.ADDRESS);
        CrossChecks.refuseRepeated("zone", CrossChecks.said(zones, PoolSpec.ZONE_NAME), Function.identity(), reading);
        CrossChecks.refuseRepeated("endpoint", addresses, PoolChecks::written, reading);
        checkRoles(pool, zones);
        zones.forEach(this::checkTier);
        checkWeights(pool, inPool);
        inPool.forEach(this::checkResolve);
        HashSpec.check(pool.value(), inPool.size(), reading);
        AffinitySpec.check(pool.value(), reading);
        UpstreamSpec.check(pool.value(), addresses, reading);
        EndpointAddressType.checkSchemes(pool.value(), addresses, reading);
        checkTimeouts(pool.value().of(PoolSpec.TIMEOUTS));
        healthChecks.check(pool.value().located(PoolSpec.HEALTH_CHECK), addresses);
        TransparentSpec.check(pool.value(), reading);
        CheckPortSpec.check(pool.value(), inPool, reading);
        AgentSpec.check(pool.value(), inPool, reading);
        EjectionSpec.check(pool.value().of(PoolSpec.EJECTION), reading);
    }

    private void checkZonesOrEndpoints(Located<Values> pool) {
        boolean zones = pool.value().says(PoolSpec.ZONES);
        boolean endpoints = pool.value().says(PoolSpec.POOL_ENDPOINTS);
        if (zones && endpoints) {
            reading.refuse(
                    pool.value().located(PoolSpec.POOL_ENDPOINTS).spot(),
                    "endpoints beside zones (expected: one of them; move these endpoints into a zone)");
        } else if (!PoolSpec.discovers(pool.value())) {
            if (!zones && !endpoints) {
                refuse(pool, "missing key \"zones\"", "zones, endpoints for a pool with one zone, or discovery");
            }
            CrossChecks.present(pool.value().items(PoolSpec.ZONES)).stream()
                    .filter(zone -> !zone.value().says(PoolSpec.ENDPOINTS))
                    .forEach(zone -> reading.refuse(zone.spot(), Section.missing(PoolSpec.ENDPOINTS)));
        }
    }

    private void checkRoles(Located<Values> pool, List<Located<Values>> zones) {
        boolean allBackup = zones.stream().allMatch(zone -> zone.value().of(PoolSpec.ROLE) == Role.BACKUP);
        if (!zones.isEmpty() && allBackup && !PoolSpec.discovers(pool.value())) {
            refuse(pool, "every zone is a backup", "at least one zone with role primary");
        }
    }

    private void checkTier(Located<Values> zone) {
        Integer tier = PoolSpec.tier(zone.value());
        Role role = zone.value().of(PoolSpec.ROLE);
        if (tier == null || role == null || (role == Role.PRIMARY) == (tier == 0)) {
            return;
        }
        String expected = role == Role.PRIMARY ? "0 for a primary zone, or role backup" : "1..15 for a backup zone";
        reading.refuse(zone.value().located(PoolSpec.TIER).spot(), new Refused("tier", expected), String.valueOf(tier));
    }

    private void checkResolve(Located<Values> endpoint) {
        InetSocketAddress address = endpoint.value().of(PoolSpec.ADDRESS);
        if (address != null && !address.isUnresolved() && endpoint.value().says(PoolSpec.RESOLVE)) {
            reading.refuse(
                    endpoint.value().located(PoolSpec.RESOLVE).spot(),
                    "resolve is for host names (expected: a host name as address, or the key left out)");
        }
    }

    private void checkWeights(Located<Values> pool, List<Located<Values>> endpoints) {
        boolean noTraffic = endpoints.stream()
                .map(endpoint -> endpoint.value().of(PoolSpec.WEIGHT))
                .allMatch(weight -> weight != null && weight == 0);
        if (!endpoints.isEmpty() && noTraffic && !PoolSpec.discovers(pool.value())) {
            refuse(pool, "every weight is 0", "at least one endpoint with a weight above 0");
        }
    }

    private void checkPreferLocal(Values failover, String nodeZone) {
        boolean preferLocal = failover != null && Boolean.TRUE.equals(failover.of(FailoverSpec.PREFER_LOCAL));
        if (preferLocal && nodeZone == null) {
            reading.refuse(
                    failover.located(FailoverSpec.PREFER_LOCAL).spot(),
                    "prefer-local without node.zone (expected: the zone this node stands in)");
        }
    }

    private void checkTimeouts(Values timeouts) {
        Duration connect = timeouts == null ? null : timeouts.of(PoolSpec.CONNECT);
        Duration budget = timeouts == null ? null : timeouts.of(PoolSpec.CONNECT_BUDGET);
        if (connect != null && budget != null && connect.compareTo(budget) > 0) {
            Key<Duration> blamed = timeouts.says(PoolSpec.CONNECT) ? PoolSpec.CONNECT : PoolSpec.CONNECT_BUDGET;
            reading.refuse(
                    timeouts.located(blamed).spot(),
                    "connect " + millis(connect) + " above connect-budget " + millis(budget)
                            + " (expected: a budget for at least one attempt)");
        }
    }

    private static String millis(Duration duration) {
        return duration.toMillis() + "ms";
    }

    private static String written(InetSocketAddress address) {
        return ListenerChecks.written(address);
    }

    private void refuse(Located<Values> pool, String problem, String expected) {
        reading.refuse(pool.spot(), problem + " (expected: " + expected + ")");
    }
}
