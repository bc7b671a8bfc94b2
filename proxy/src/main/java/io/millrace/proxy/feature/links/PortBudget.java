package io.millrace.proxy.feature.links;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.EndpointLimits;
import io.millrace.proxy.config.LinkConfig;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.net.socket.EphemeralPorts;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Finds zones whose configured connection limits allow more backend connections than there are source ports. Limits that
 * are derived at run time ({@code auto}) cause no warning.
 */
@NullMarked
public final class PortBudget {
    private static final long UNLIMITED = Integer.MAX_VALUE;

    private final Config config;
    private final int portRange;
    private final Map<String, LinkConfig> links = new HashMap<>();

    /** By pool: the sum of its listeners' limits, for TCP and for UDP. */
    private final Map<String, Long> connections = new HashMap<>();

    private final Map<String, Long> flows = new HashMap<>();
    private final List<String> warnings = new ArrayList<>();

    private PortBudget(Config config, int portRange) {
        this.config = config;
        this.portRange = portRange;
        LinksFeature.linksOf(config).forEach(link -> links.put(link.name(), link));
        config.listeners().forEach(this::addListener);
    }

    /** For the port range of this machine. */
    public static List<String> warnings(Config config) {
        return warnings(config, EphemeralPorts.count());
    }

    static List<String> warnings(Config config, int portRange) {
        boolean limited = config.limits().connections() != 0
                || config.listeners().stream()
                        .anyMatch(each -> each.protocol() == Protocol.UDP || each.maxConnections() != 0)
                || config.pools().stream().anyMatch(pool -> pool.connections().limits() != null);
        if (!limited) {
            return List.of();
        }
        PortBudget budget = new PortBudget(config, portRange);
        config.pools().forEach(pool -> pool.zones().forEach(zone -> budget.check(pool, zone)));
        return budget.warnings;
    }

    private void addListener(ListenerConfig listener) {
        if (listener.protocol() == Protocol.UDP) {
            listener.pools()
                    .forEach(pool -> flows.merge(pool, (long) listener.udp().maxFlows(), Long::sum));
            return;
        }
        long limit = listener.maxConnections() == 0 ? UNLIMITED : listener.maxConnections();
        listener.pools().forEach(pool -> connections.merge(pool, limit, Long::sum));
    }

    private void check(PoolConfig pool, ZoneConfig zone) {
        if (zone.via().isEmpty()) {
            boolean overIp = zone.endpoints().stream().anyMatch(endpoint -> !UnixAddress.isUnix(endpoint.address()));
            if (overIp && !pool.upstream().transparent()) {
                check(pool, zone, 1, "its one source address");
            }
            return;
        }
        int before = warnings.size();
        List<List<String>> levels = zone.via().levels();
        check(pool, zone, addresses(zone, levels.getFirst()), "its primary links");
        for (List<String> backup : levels.subList(1, levels.size())) {
            if (warnings.size() == before) {
                String owner = zone.via().listed() ? "its backup link " + backup.getFirst() : "its backup links";
                check(pool, zone, addresses(zone, backup), owner);
            }
        }
    }

    private void check(PoolConfig pool, ZoneConfig zone, int addresses, String owner) {
        long ports = (long) addresses * portRange;
        long tcp = connectionsOfEachEndpoint(pool, zone);
        long udp = zone.via().isEmpty() ? 0 : withinProcessLimit(flows.getOrDefault(pool.name(), 0L));
        if (addresses > 0 && Math.max(tcp, udp) > ports) {
            String demand = tcp > ports ? tcp + " connections to each endpoint" : udp + " UDP flows";
            warnings.add(
                    "pool " + pool.name() + ", zone " + zone.name() + ": the limits allow " + demand + ", but only "
                            + ports + " source ports are available on " + owner + " (" + addresses + " x " + portRange
                            + "); add source addresses with links, widen net.ipv4.ip_local_port_range, or lower the limits");
        }
    }

    /** When the zone carries all of the pool's traffic, evenly spread. 0 without a configured limit. */
    private long connectionsOfEachEndpoint(PoolConfig pool, ZoneConfig zone) {
        boolean multiplexed = pool.upstream().protocol() == UpstreamProtocol.H2
                && pool.upstream().proxyProtocol() == SendProxy.OFF;
        if (multiplexed || !connections.containsKey(pool.name())) {
            return 0;
        }
        long clients = withinProcessLimit(connections.get(pool.name()));
        long endpoints = Math.max(1, zone.endpoints().size());
        long spread = clients >= UNLIMITED ? UNLIMITED : (clients + endpoints - 1) / endpoints;
        EndpointLimits limits = pool.connections().limits();
        long most = Math.min(spread, limits == null ? UNLIMITED : limits.perEndpoint());
        return most >= UNLIMITED ? 0 : most;
    }

    private long withinProcessLimit(long clients) {
        int limit = config.limits().connections();
        return limit == 0 ? clients : Math.min(clients, limit);
    }

    /** The distinct source addresses for the zone's first endpoint. A link without any counts as one. */
    private int addresses(ZoneConfig zone, List<String> names) {
        InetAddress destination = zone.endpoints().stream()
                .map(EndpointConfig::address)
                .filter(address -> !address.isUnresolved())
                .map(address -> address.getAddress())
                .findFirst()
                .orElse(null);
        Set<Object> distinct = new HashSet<>();
        for (String name : names) {
            LinkConfig link = links.get(name);
            if (link == null || link.sources().isEmpty()) {
                distinct.add(name);
            } else if (destination == null) {
                link.sources().forEach(source -> distinct.add(source.value()));
            } else {
                distinct.addAll(link.sourcesFor(destination));
            }
        }
        return distinct.size();
    }
}
