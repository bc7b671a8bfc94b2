package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.feature.importer.core.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Places the limits of an {@code http} block. nginx counts all users of a zone together, and Millrace each route and
 * listener alone. So a limit that routes share moves to their listener, and a zone that still has two counts is refused.
 */
@NullMarked
final class SharedZones {

    /** The requests that nginx counts together. Limits by client address count each IP family apart. */
    private record Count(Directive zone, String partition, boolean ipv6) {}

    private final Translation out;
    private final Set<Count> placed = new HashSet<>();

    SharedZones(Translation out) {
        this.out = out;
    }

    /** Replaces the lists of {@link ZoneLimit} that the routes have under this key. */
    void place(String key, ListenSocket socket, Mapping listener, List<Mapping> routes) {
        ZoneLimit shared =
                forListener(routes.stream().map(route -> limits(route, key)).toList());
        if (shared != null) {
            listener.put(key, claim(shared, socket));
        }
        for (Mapping route : routes) {
            List<ZoneLimit> own = new ArrayList<>(limits(route, key));
            boolean isExempt = shared != null && !own.remove(shared);
            if (own.isEmpty()) {
                route.put(key, isExempt ? "off" : null);
                continue;
            }
            route.put(key, claim(own.get(0), socket));
            own.stream()
                    .skip(1)
                    .forEach(limit -> out.refusedGuard(
                            limit.zone(),
                            "a request can have one " + key
                                    + " of its route and one of its listener; choose which to keep"));
            if (shared != null && isExempt) {
                out.differs(
                        shared.zone(),
                        route,
                        "also counts the requests of routes that have a lower limit of their own");
            }
        }
    }

    /** The most used limit that needs the listener and can apply to all its limited routes; null if there is none. */
    private static @Nullable ZoneLimit forListener(List<List<ZoneLimit>> routes) {
        Map<ZoneLimit, Integer> uses = new LinkedHashMap<>();
        routes.forEach(limits -> limits.forEach(limit -> uses.merge(limit, 1, Integer::sum)));
        boolean someHaveTwo = routes.stream().anyMatch(limits -> limits.size() > 1);
        return uses.entrySet().stream()
                .filter(use -> use.getValue() > 1 || someHaveTwo)
                .filter(use -> routes.stream().allMatch(limits -> tolerates(limits, use.getKey())))
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse(null);
    }

    /** A route with a limit of its own cannot turn the listener's off, so that one must not be the lower. */
    private static boolean tolerates(List<ZoneLimit> route, ZoneLimit shared) {
        return route.isEmpty()
                || route.stream()
                        .anyMatch(own -> own.allowance() <= shared.allowance()
                                && own.partition().equals(shared.partition())
                                && Objects.equals(
                                        own.policy().get("by"), shared.policy().get("by")));
    }

    private Mapping claim(ZoneLimit limit, ListenSocket socket) {
        boolean byPeer = !limit.policy().has("by")
                && !socket.has("proxy_protocol")
                && socket.trustedProxies(out).isEmpty();
        for (boolean ipv6 : List.of(false, true)) {
            boolean counts =
                    !byPeer || socket.addresses().stream().anyMatch(address -> address.startsWith("[") == ipv6);
            if (counts && !placed.add(new Count(limit.zone(), limit.partition(), ipv6))) {
                out.refusedGuard(
                        limit.zone(),
                        "several routes or listeners share this zone, and each would count on its own;"
                                + " divide the limit between them");
            }
        }
        return limit.policy();
    }

    private static List<ZoneLimit> limits(Mapping route, String key) {
        return route.get(key) instanceof List<?> list
                ? list.stream().map(ZoneLimit.class::cast).toList()
                : List.of();
    }
}
