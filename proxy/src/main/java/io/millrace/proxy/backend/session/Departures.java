package io.millrace.proxy.backend.session;

import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.IpLiteral;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.sessionsync.key.Mix;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Which endpoints an operator took out of pools with a table of sessions.
 *
 * <p>Pure. One that a host name no longer stands for was taken out by nobody: other nodes may see other addresses, and it may be back.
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
            if (pool.affinity() != null && pool.affinity().table() != null) {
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

    private static Stream<EndpointConfig> endpoints(PoolConfig pool) {
        return pool.zones().stream().flatMap(zone -> zone.endpoints().stream());
    }

    /** As the operator wrote it. */
    private static String written(EndpointConfig endpoint) {
        return endpoint.hostName() == null
                ? address(endpoint)
                : endpoint.hostName() + ":" + endpoint.address().getPort();
    }

    private static String address(EndpointConfig endpoint) {
        return IpLiteral.textWithPort(endpoint.address());
    }
}
