package io.millrace.proxy.backend.session;

import io.millrace.healthcheck.AdminState;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.value.EndpointAddress;
import io.millrace.sessionsync.key.Mix;
import io.millrace.sessionsync.table.TableShape;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which endpoints an operator took out of pools with a table of sessions.
 *
 * <p>Pure. One that a host name no longer stands for was taken out by nobody: other nodes may see other addresses, and it may be back.
 * The same holds for a pool with discovery.
 */
public final class Departures {

    private Departures() {}

    /**
     * The endpoints that {@code next} leaves out of pools that it goes on having, as sessions call them.
     *
     * @param before with addresses in place of host names
     * @param next as it is written
     */
    public static Set<Long> between(Collection<PoolConfig> before, Collection<PoolConfig> next) {
        Map<String, Set<String>> staying = new HashMap<>();
        for (PoolConfig pool : next) {
            if (pool.affinity() != null && pool.affinity().table() != null && !pool.discovered()) {
                Set<String> said = new HashSet<>();
                endpoints(pool).forEach(endpoint -> {
                    said.add(written(endpoint));
                    if (!endpoint.address().isUnresolved()) {
                        said.add(address(endpoint));
                    }
                });
                staying.put(pool.name(), said);
            }
        }
        Set<Long> departed = new HashSet<>();
        for (PoolConfig pool : before) {
            Set<String> said = staying.get(pool.name());
            if (said != null) {
                endpoints(pool)
                        .filter(endpoint -> !endpoint.address().isUnresolved())
                        .filter(endpoint -> !said.contains(written(endpoint)) && !said.contains(address(endpoint)))
                        .forEach(endpoint -> departed.add(Mix.endpoint(pool.name(), address(endpoint))));
            }
        }
        return departed;
    }

    /**
     * The endpoints of a pool whose sessions cannot go on under {@code next}: all if it loses its affinity or table, else those
     * that are taken out or put into maintenance.
     */
    public static Set<Long> losingSessions(PoolConfig before, PoolConfig nextOrNull) {
        Set<String> staying = new HashSet<>();
        if (nextOrNull != null
                && nextOrNull.affinity() != null
                && tableNames(nextOrNull).equals(tableNames(before))) {
            if (nextOrNull.discovered()) {
                return Set.of();
            }
            Set<String> inMaintenance = endpoints(before)
                    .filter(endpoint -> endpoint.state() == AdminState.MAINTENANCE)
                    .map(Departures::written)
                    .collect(Collectors.toSet());
            endpoints(nextOrNull)
                    .filter(next -> next.state() != AdminState.MAINTENANCE || inMaintenance.contains(written(next)))
                    .forEach(next -> staying.add(written(next)));
        }
        return endpoints(before)
                .filter(endpoint -> !staying.contains(written(endpoint)) && !staying.contains(address(endpoint)))
                .map(endpoint -> Mix.endpoint(before.name(), address(endpoint)))
                .collect(Collectors.toSet());
    }

    private static List<Long> tableNames(PoolConfig pool) {
        return PoolTables.shapes(List.of(pool)).stream().map(TableShape::name).toList();
    }

    private static Stream<EndpointConfig> endpoints(PoolConfig pool) {
        return pool.zones().stream().flatMap(zone -> zone.endpoints().stream());
    }

    /** As the operator wrote it. */
    private static String written(EndpointConfig endpoint) {
        return endpoint.hostName() == null
                ? address(endpoint)
                : EndpointAddress.text(endpoint.hostName(), endpoint.address().getPort());
    }

    private static String address(EndpointConfig endpoint) {
        return EndpointAddress.text(endpoint.address());
    }
}
