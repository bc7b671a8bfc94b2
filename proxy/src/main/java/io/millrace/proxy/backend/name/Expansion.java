package io.millrace.proxy.backend.name;

import io.millrace.healthcheck.name.KnownName;
import io.millrace.healthcheck.probe.Fallback;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Resolve;
import io.millrace.proxy.config.ZoneConfig;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Pools in which each host name is replaced by an endpoint for each of its addresses, or for the first of them.
 *
 * <p>An address is one endpoint of a pool: what the configuration gives as an address comes before what a name stands for,
 * and an earlier name before a later one.
 *
 * <p>Limits: {@value #MAX_ENDPOINTS} endpoints in all pools, as many as a configuration may write; what lies above is left out.
 *
 * @param pools in the same order; a zone may be without endpoints
 * @param complaints what had to be left out, in words
 * @param fallbacks those of the endpoints, for the next expansion
 */
record Expansion(List<PoolConfig> pools, List<String> complaints, Map<Use, Fallback> fallbacks) {
    static final int MAX_ENDPOINTS = 50_000;

    /** Pools with the same pair share a {@link Fallback}, so that equal health checks still run once. */
    record Use(InetSocketAddress address, InetAddress other) {}

    static Expansion of(List<PoolConfig> pools, Map<String, KnownName> known) {
        return of(pools, known, Map.of());
    }

    static Expansion of(List<PoolConfig> pools, Map<String, KnownName> known, Map<Use, Fallback> before) {
        return new Making(known, before).all(pools);
    }

    /** The host names that pools hold, each with the names of those pools. */
    static Map<String, Set<String>> poolsByName(List<PoolConfig> pools) {
        Map<String, Set<String>> poolsByName = new HashMap<>();
        for (PoolConfig pool : pools) {
            for (ZoneConfig zone : pool.zones()) {
                for (EndpointConfig endpoint : zone.endpoints()) {
                    if (named(endpoint)) {
                        poolsByName
                                .computeIfAbsent(endpoint.hostName(), none -> new TreeSet<>())
                                .add(pool.name());
                    }
                }
            }
        }
        return Map.copyOf(poolsByName);
    }

    static boolean hasTrustedName(PoolConfig pool) {
        return pool.zones().stream()
                .flatMap(zone -> zone.endpoints().stream())
                .anyMatch(endpoint -> named(endpoint) && endpoint.allowed() == null);
    }

    private static boolean named(EndpointConfig endpoint) {
        // The first test spares reading thousands of addresses.
        return endpoint.hostName() != null && endpoint.address().isUnresolved();
    }

    static boolean hasName(PoolConfig pool) {
        for (ZoneConfig zone : pool.zones()) {
            for (EndpointConfig endpoint : zone.endpoints()) {
                if (named(endpoint)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** One expansion under way. */
    private static final class Making {
        private final Map<String, KnownName> known;
        private final List<String> complaints = new ArrayList<>();
        private final Map<Use, Fallback> fallbacksBefore;
        private final Map<Use, Fallback> fallbacks = new HashMap<>();
        private int endpoints;

        Making(Map<String, KnownName> known, Map<Use, Fallback> fallbacksBefore) {
            this.fallbacksBefore = fallbacksBefore;
            this.known = known;
        }

        Expansion all(List<PoolConfig> pools) {
            List<PoolConfig> expanded = new ArrayList<>();
            for (PoolConfig pool : pools) {
                expanded.add(hasName(pool) ? pool(pool) : counted(pool));
            }
            return new Expansion(List.copyOf(expanded), List.copyOf(complaints), fallbacks);
        }

        private PoolConfig counted(PoolConfig pool) {
            pool.zones().forEach(zone -> endpoints += zone.endpoints().size());
            return pool;
        }

        private PoolConfig pool(PoolConfig pool) {
            Map<InetSocketAddress, String> taken = new HashMap<>();
            for (ZoneConfig zone : pool.zones()) {
                zone.endpoints().stream()
                        .filter(endpoint -> !named(endpoint))
                        .forEach(endpoint -> taken.put(endpoint.address(), "the address itself"));
            }
            List<ZoneConfig> zones = new ArrayList<>();
            for (ZoneConfig zone : pool.zones()) {
                List<EndpointConfig> members = new ArrayList<>();
                zone.endpoints().forEach(endpoint -> add(pool.name(), endpoint, members, taken));
                zones.add(zone.with(members));
            }
            return pool.with(zones);
        }

        private void add(
                String pool,
                EndpointConfig endpoint,
                List<EndpointConfig> members,
                Map<InetSocketAddress, String> taken) {
            if (!named(endpoint)) {
                endpoints++;
                members.add(endpoint);
                return;
            }
            KnownName name = known.get(endpoint.hostName());
            if (name != null) {
                int first = members.size();
                addEach(pool, endpoint, usable(pool, endpoint, name.addresses()), members, taken);
                if (name.fallback() != null && members.size() > first) {
                    members.set(first, withFallback(pool, members.get(first), name.fallback(), taken));
                }
            }
        }

        private EndpointConfig withFallback(
                String pool, EndpointConfig member, InetAddress other, Map<InetSocketAddress, String> taken) {
            if (usable(pool, member, List.of(other)).isEmpty()
                    || taken.containsKey(member.at(other).address())) {
                return member;
            }
            return member.with(fallbacks.computeIfAbsent(
                    new Use(member.address(), other), use -> Fallback.at(other, fallbacksBefore.get(use))));
        }

        private void addEach(
                String pool,
                EndpointConfig endpoint,
                List<InetAddress> addresses,
                List<EndpointConfig> members,
                Map<InetSocketAddress, String> taken) {
            for (InetAddress address : addresses) {
                EndpointConfig member = endpoint.at(address);
                String before = taken.putIfAbsent(member.address(), endpoint.hostName());
                if (before != null) {
                    complaints.add("pool %s: %s port %d is %s already, so it is left out of %s"
                            .formatted(
                                    pool,
                                    address.getHostAddress(),
                                    member.address().getPort(),
                                    before,
                                    endpoint.hostName()));
                } else if (endpoints == MAX_ENDPOINTS) {
                    complaints.add("pool %s: more than %d endpoints in all pools, so addresses of %s are left out"
                            .formatted(pool, MAX_ENDPOINTS, endpoint.hostName()));
                    return;
                } else {
                    endpoints++;
                    members.add(member);
                }
            }
        }

        private List<InetAddress> usable(String pool, EndpointConfig endpoint, List<InetAddress> addresses) {
            if (endpoint.allowed() != null) {
                addresses.stream()
                        .filter(endpoint.allowed().negate())
                        .findFirst()
                        .ifPresent(address ->
                                complaints.add("pool %s: the address %s of %s is not allowed, so it is left out"
                                        .formatted(pool, address.getHostAddress(), endpoint.hostName())));
                addresses = addresses.stream()
                        .filter(endpoint.allowed())
                        .limit(EndpointConfig.MAX_UNTRUSTED_ADDRESSES)
                        .toList();
            }
            return endpoint.resolve() == Resolve.FIRST && addresses.size() > 1 ? addresses.subList(0, 1) : addresses;
        }
    }
}
