package io.millrace.proxy.node;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toSet;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.CookieConfig;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.RouteConfig;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The choice of the pools that add a suffix to their sticky cookie's name, because they would otherwise replace each
 * other's cookie in a browser. All others keep the configured name.
 *
 * <p>Threading: under the node's lock. Time: a pass over the pools; one over the routes only if several pools have the
 * same cookie, and they or the routes have changed.
 */
@NullMarked
final class CookieSuffixes {

    /** What a browser keeps one value for. Cookies know no port and no scheme, so all listeners count as one. */
    private record Slot(String site, String name, String path) {}

    /** A pool with a cookie, and the fixed values of its endpoints. */
    private record Sticky(String pool, String owner, CookieConfig cookie, Set<String> values) {
        static Sticky of(PoolConfig pool) {
            Set<String> values = pool.zones().stream()
                    .flatMap(zone -> zone.endpoints().stream())
                    .map(EndpointConfig::cookie)
                    .filter(Objects::nonNull)
                    .collect(toSet());
            return new Sticky(pool.name(), pool.cookieOwner(), pool.affinity().cookie(), values);
        }

        Slot slot(String host) {
            String site = cookie.domain() == null ? host : cookie.domain().toLowerCase(Locale.ROOT);
            return new Slot(site, cookie.name(), cookie.path());
        }
    }

    private List<ListenerConfig> listeners = List.of();
    private Map<String, Sticky> candidates = Map.of();
    private Set<String> suffixed = Set.of();

    /** The names of these pools. */
    Set<String> of(Config config) {
        Map<String, Sticky> next = candidates(config.pools());
        List<ListenerConfig> nextListeners = next.isEmpty() ? List.of() : config.listeners();
        if (!next.equals(candidates) || !nextListeners.equals(listeners)) {
            candidates = next;
            listeners = nextListeners;
            suffixed = choose();
        }
        return suffixed;
    }

    /** The pools whose cookie has the name and the path of another pool's, by pool name. */
    private static Map<String, Sticky> candidates(List<PoolConfig> pools) {
        Map<String, Sticky> candidates = new HashMap<>();
        pools.stream()
                .filter(pool -> pool.affinity() != null && pool.affinity().cookie() != null)
                .map(Sticky::of)
                .collect(groupingBy(
                        each -> List.of(each.cookie().name(), each.cookie().path())))
                .values()
                .stream()
                .filter(alike -> alike.size() > 1)
                .flatMap(List::stream)
                .forEach(each -> candidates.put(each.pool(), each));
        return candidates;
    }

    private Set<String> choose() {
        List<RoutesByHost> tables = listeners.stream()
                .filter(listener -> listener.protocol().speaksHttp())
                .map(listener ->
                        new RoutesByHost(listener, route -> !poolsOf(route).isEmpty()))
                .toList();
        Set<String> hosts = new TreeSet<>();
        tables.forEach(table -> hosts.addAll(table.hosts()));
        Map<Slot, Set<Set<Sticky>>> routesBySlot = new HashMap<>();
        for (String host : hosts) {
            for (RoutesByHost table : tables) {
                for (RouteConfig route : table.reachedBy(host)) {
                    poolsOf(route).stream()
                            .collect(groupingBy(each -> each.slot(host), toSet()))
                            .forEach((slot, pools) -> routesBySlot
                                    .computeIfAbsent(slot, unseen -> new LinkedHashSet<>())
                                    .add(pools));
                }
            }
        }
        return routesBySlot.values().stream()
                .flatMap(routes -> suffixedAmong(routes).stream())
                .filter(each -> each.cookie().mode() == CookieConfig.Mode.INSERT)
                .map(Sticky::pool)
                .collect(toSet());
    }

    private List<Sticky> poolsOf(RouteConfig route) {
        return route.action().pools().stream()
                .flatMap(pool -> Stream.ofNullable(candidates.get(pool)))
                .toList();
    }

    /** Takes the pools of each route that sets one slot. */
    private static Set<Sticky> suffixedAmong(Set<Set<Sticky>> routes) {
        if (routes.stream().map(CookieSuffixes::owners).distinct().count() < 2) {
            return Set.of();
        }
        Set<Sticky> pools = new HashSet<>();
        routes.forEach(pools::addAll);
        Set<Sticky> sharing = sharingValues(pools);
        pools.removeAll(sharing.isEmpty() ? firstSeparateSplit(routes) : sharing);
        return Set.copyOf(pools);
    }

    private static Set<String> owners(Collection<Sticky> pools) {
        return pools.stream().map(Sticky::owner).collect(toSet());
    }

    /** Pools with the same fixed value read each other's cookie on purpose: it names one server in all of them. */
    private static Set<Sticky> sharingValues(Set<Sticky> pools) {
        return pools.stream()
                .flatMap(pool -> pool.values().stream().map(value -> Map.entry(value, pool)))
                .collect(groupingBy(Map.Entry::getKey, mapping(Map.Entry::getValue, toSet())))
                .values()
                .stream()
                .filter(holders -> holders.size() > 1)
                .flatMap(Set::stream)
                .collect(toSet());
    }

    /** In a split, one cookie for all pools remembers which of them the client had last. */
    private static Set<Sticky> firstSeparateSplit(Set<Set<Sticky>> routes) {
        return routes.stream()
                .filter(split -> split.size() > 1)
                .filter(split -> routes.stream()
                        .allMatch(other -> other.equals(split) || Collections.disjoint(owners(other), owners(split))))
                .findFirst()
                .orElse(Set.of());
    }
}
