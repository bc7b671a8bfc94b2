package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import io.millrace.proxy.feature.importer.core.UniqueNames;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Places the limits of an {@code http} block. Each zone becomes a {@code group}. A route has one limit of a kind, so
 * where it needs two, one of them moves to its listener.
 */
@NullMarked
final class SharedZones {

    /** The requests that nginx counts together. */
    private record Count(Directive zone, String partition) {}

    private final Translation out;
    private final Map<Count, String> groups = new HashMap<>();
    private final UniqueNames names = new UniqueNames();

    SharedZones(Translation out) {
        this.out = out;
    }

    /** Replaces the lists of {@link ZoneLimit} that the routes have under this key. */
    void place(String key, Mapping listener, List<Mapping> routes) {
        ZoneLimit shared =
                forListener(routes.stream().map(route -> limits(route, key)).toList());
        if (shared != null) {
            listener.put(key, grouped(shared));
        }
        for (Mapping route : routes) {
            List<ZoneLimit> own = new ArrayList<>(limits(route, key));
            boolean isExempt = shared != null && !own.remove(shared);
            if (own.isEmpty()) {
                route.put(key, isExempt ? "off" : null);
                continue;
            }
            route.put(key, grouped(own.get(0)));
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
                .filter(use -> someHaveTwo)
                .filter(use -> routes.stream().allMatch(limits -> tolerates(limits, use.getKey())))
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse(null);
    }

    /** A route with a limit of its own cannot turn the listener's off, so that one must not be the lower. */
    private static boolean tolerates(List<ZoneLimit> route, ZoneLimit shared) {
        return route.isEmpty()
                || route.stream()
                        .anyMatch(own -> (own.equals(shared) || !own.zone().equals(shared.zone()))
                                && own.allowance() <= shared.allowance()
                                && own.partition().equals(shared.partition())
                                && Objects.equals(
                                        own.policy().get("by"), shared.policy().get("by")));
    }

    private Mapping grouped(ZoneLimit limit) {
        String group = groups.computeIfAbsent(
                new Count(limit.zone(), limit.partition()),
                count -> names.take(NginxValues.option(count.zone(), "zone", "").replaceFirst(":.*", "")));
        return Mapping.of("group", group).putAll(limit.policy());
    }

    private static List<ZoneLimit> limits(Mapping route, String key) {
        return route.get(key) instanceof List<?> list
                ? list.stream().map(ZoneLimit.class::cast).toList()
                : List.of();
    }
}
