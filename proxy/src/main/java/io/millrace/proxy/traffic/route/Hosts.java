package io.millrace.proxy.traffic.route;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The index from a host to the most specific routes for it: those of its name, else of its longest known suffix, else those
 * for any host.
 *
 * <p>Threading: immutable.
 * <br>Limits: looks at no more bytes of a host than the longest configured one has.
 */
final class Hosts<T> {

    private static final Pattern IPV6 = Pattern.compile("\\[[0-9A-Fa-f:.]+]");

    /* Names as they are, suffixes with the dot they begin with: *.example.com is found under .example.com. */
    private final ByteKeys<HostRoutes<T>> known;
    private final HostRoutes<T> any;
    private final Map<String, HostRoutes<T>> suffixes;
    private final RouteRules rules;

    Hosts(List<Route<T>> routes, RouteRules rules) {
        this(routes, rules, null);
    }

    Hosts(List<Route<T>> routes, RouteRules rules, Hosts<T> previousOrNull) {
        this.rules = rules;
        this.suffixes = new HashMap<>();
        Map<String, List<Route<T>>> byKey = new HashMap<>(2 * routes.size());
        for (Route<T> route : routes) {
            byKey.computeIfAbsent(key(route.host()), ignored -> new ArrayList<>(1))
                    .add(route);
        }
        List<Route<T>> forAny = byKey.remove("");
        this.any = forAny == null ? null : chain(forAny, null);
        this.known = ByteKeys.backwardIgnoringCase(linked(byKey, previousOrNull));
    }

    /** As {@link RouteTable#editedOrNull}. No host falls back to an exact name, so all others stay as they are. */
    Hosts(Hosts<T> before, List<Route<T>> removed, List<Route<T>> added) {
        rules = before.rules;
        any = before.any;
        suffixes = before.suffixes;
        Map<String, List<Route<T>>> byKey = new HashMap<>();
        Function<String, List<Route<T>>> kept = rules.fileOrder() ? before::copyOfRoutes : _ -> new ArrayList<>();
        removed.forEach(route -> byKey.computeIfAbsent(key(route.host()), kept));
        Set<Integer> ranks = removed.stream().map(Route::rank).collect(Collectors.toSet());
        byKey.values().forEach(routes -> routes.removeIf(route -> ranks.contains(route.rank())));
        added.forEach(route -> byKey.computeIfAbsent(key(route.host()), kept).add(route));
        Map<String, HostRoutes<T>> changes = new HashMap<>();
        byKey.forEach((key, routes) ->
                changes.put(key, routes.isEmpty() ? null : chain(routes, lessSpecific(key, suffixes))));
        known = before.known.withBackward(changes);
    }

    boolean canAdd(int hosts, RouteRules under) {
        return rules.equals(under) && known.hasRoomFor(hosts);
    }

    private List<Route<T>> copyOfRoutes(String name) {
        HostRoutes<T> found = find(name.getBytes(StandardCharsets.ISO_8859_1), 0, name.length());
        return found == lessSpecific(name, suffixes)
                ? new ArrayList<>()
                : new ArrayList<>(found.group().inOrder());
    }

    /** Whether {@code host} is written as {@link Route} describes it. */
    static boolean isPattern(String host) {
        if (host.startsWith("[")) {
            return IPV6.matcher(host).matches();
        }
        // No regular expression: this runs for every route whenever the ranks change.
        int start = host.startsWith("*.") ? 2 : 0;
        for (int i = start; i < host.length(); i++) {
            char c = host.charAt(i);
            boolean inLabel = (c < 128 && Character.isLetterOrDigit(c)) || c == '-' || c == '_';
            if (!inLabel && (c != '.' || i == start || host.charAt(i - 1) == '.')) {
                return false;
            }
        }
        return host.length() > start;
    }

    /**
     * The routes to ask first for the host {@code bytes[start, end)}, in any case and with at most one dot at the end that
     * does not count; {@code null} when there are none.
     */
    HostRoutes<T> find(byte[] bytes, int start, int end) {
        int last = end > start && bytes[end - 1] == '.' ? end - 1 : end;
        int stop = Math.max(start, last - known.longestKey());
        HostRoutes<T> found = any;
        int hash = ByteKeys.EMPTY_HASH;
        for (int i = last - 1; i >= stop; i--) {
            hash = known.step(hash, bytes[i]);
            boolean nameOrSuffix = (i == start) != (bytes[i] == '.');
            if (nameOrSuffix) {
                HostRoutes<T> longer = known.find(hash, bytes, i, last);
                found = longer == null ? found : longer;
            }
        }
        return found;
    }

    private static String key(String host) {
        if (host == null) {
            return "";
        }
        String name = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
        return (name.startsWith("*") ? name.substring(1) : name).toLowerCase(Locale.ROOT);
    }

    /* Suffixes come first, from the shortest on, so that the routes a key falls back to are there before it. */
    private Map<String, HostRoutes<T>> linked(Map<String, List<Route<T>>> byKey, Hosts<T> previousOrNull) {
        byKey.keySet().stream()
                .filter(key -> key.startsWith("."))
                .sorted(Comparator.comparingInt(String::length))
                .forEach(key -> suffixes.put(key, chain(byKey.get(key), lessSpecific(key, suffixes))));
        Map<String, HostRoutes<T>> linked = new HashMap<>(2 * byKey.size());
        byKey.forEach((key, routes) ->
                linked.put(key, key.startsWith(".") ? suffixes.get(key) : ofName(key, routes, previousOrNull)));
        return linked;
    }

    private HostRoutes<T> ofName(String name, List<Route<T>> routes, Hosts<T> previousOrNull) {
        HostRoutes<T> before = previousOrNull == null || !previousOrNull.rules.equals(rules)
                ? null
                : previousOrNull.find(name.getBytes(StandardCharsets.ISO_8859_1), 0, name.length());
        return before != null && before.group() instanceof Paths<T> paths && paths.isMadeOf(routes)
                ? new HostRoutes<>(paths, lessSpecific(name, suffixes))
                : chain(routes, lessSpecific(name, suffixes));
    }

    private HostRoutes<T> chain(List<Route<T>> routes, HostRoutes<T> lessSpecific) {
        if (rules.fileOrder()) {
            return new HostRoutes<>(new OrderedRoutes<>(routes, rules), lessSpecific);
        }
        TreeMap<Integer, List<Route<T>>> byRank =
                routes.stream().collect(Collectors.groupingBy(Route::rank, TreeMap::new, Collectors.toList()));
        HostRoutes<T> chain = lessSpecific;
        for (List<Route<T>> ofRank : byRank.descendingMap().values()) {
            chain = new HostRoutes<>(new Paths<>(ofRank, rules), chain);
        }
        return chain;
    }

    private HostRoutes<T> lessSpecific(String key, Map<String, HostRoutes<T>> linked) {
        for (int dot = key.indexOf('.', 1); dot >= 0 && !linked.isEmpty(); dot = key.indexOf('.', dot + 1)) {
            HostRoutes<T> routes = linked.get(key.substring(dot));
            if (routes != null) {
                return routes;
            }
        }
        return any;
    }
}
