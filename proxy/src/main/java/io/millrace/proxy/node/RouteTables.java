package io.millrace.proxy.node;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.ListenerLimits;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.traffic.policy.FilePresence;
import io.millrace.proxy.traffic.policy.RequestConditions;
import io.millrace.proxy.traffic.policy.TargetConditions;
import io.millrace.proxy.traffic.route.PathView;
import io.millrace.proxy.traffic.route.Route;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.route.RouteRules;
import io.millrace.proxy.traffic.route.RouteTable;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.HeadRules.UnderscoreNames;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Builds the route table of a listener, for the data path and for {@code check --explain}. */
@NullMarked
public final class RouteTables {

    private RouteTables() {}

    /** {@code compile} is called once for each route, however many hosts and paths it has. */
    public static <T> RouteTable<T> of(ListenerConfig listener, FilePresence files, Function<RouteConfig, T> compile) {
        return of(listener, files, compile, route -> RequestConditions.of(route.match(), listener.routeOrder(), files));
    }

    /** The same with other conditions; {@code conditions} returns null for a route that has none. */
    public static <T> RouteTable<T> of(
            ListenerConfig listener,
            FilePresence files,
            Function<RouteConfig, T> compile,
            Function<RouteConfig, @Nullable Predicate<RouteRequest>> conditions) {
        return of(
                listener.routeOrder(),
                listener.routes().stream()
                        .map(route ->
                                new Entry<>(listener, route, files, compile.apply(route), conditions.apply(route)))
                        .toList());
    }

    static <T> Entry<T> entry(ListenerConfig listener, RouteConfig route, FilePresence files, T target) {
        return new Entry<>(
                listener, route, files, target, RequestConditions.of(route.match(), listener.routeOrder(), files));
    }

    /** What a table needs of one route, whatever its position. */
    static final class Entry<T> {
        private final RouteConfig route;
        private final List<Route<T>> ways = new ArrayList<>(1);
        private final boolean testsScheme;
        private final boolean testsHost;
        private final boolean testsMethod;

        private Entry(
                ListenerConfig listener,
                RouteConfig route,
                FilePresence files,
                T target,
                @Nullable Predicate<RouteRequest> condition) {
            this.route = route;
            MatchConfig match = route.match();
            testsScheme = match.scheme() != null;
            testsHost = match.withExclusions()
                    .anyMatch(each ->
                            !each.hosts().isEmpty() || !each.hostRegexes().isEmpty());
            testsMethod =
                    match.withExclusions().anyMatch(each -> !each.methods().isEmpty());

            boolean fileOrder = listener.routeOrder() == RouteOrder.FILE;
            boolean guarded = route.isProtected(listener.policies());
            Predicate<RouteRequest> aliases = aliasCondition(match, guarded, listener.routeOrder(), files);
            Set<Object> checks = route.checks(listener.policies());
            Set<Object> pageChecks = route.pageChecks();
            for (String host : orAny(match.hosts())) {
                for (Pattern regex : orAny(fileOrder ? List.of() : match.pathRegexes())) {
                    for (String path : orAny(fileOrder ? List.of() : match.paths())) {
                        ways.add(new Route<>(
                                host, path, regex, condition, aliases, 0, guarded, checks, pageChecks, target));
                    }
                }
            }
        }

        RouteConfig route() {
            return route;
        }
    }

    static <T> RouteTable<T> of(RouteOrder order, List<Entry<T>> entries) {
        boolean fileOrder = order == RouteOrder.FILE;
        boolean anyScheme = !fileOrder && entries.stream().anyMatch(entry -> entry.testsScheme);
        boolean anyHost = false;
        boolean anyMethod = false;
        List<Route<T>> routes = new ArrayList<>(entries.size());
        for (int position = 0; position < entries.size(); position++) {
            Entry<T> entry = entries.get(position);
            anyHost |= entry.testsHost;
            anyMethod |= entry.testsMethod;
            int rank = fileOrder ? position : anyScheme && !entry.testsScheme ? 1 : 0;
            entry.ways.replaceAll(way -> way.withRank(rank));
            entry.ways.forEach(routes::add);
        }
        // All routes have the path form of their listener.
        PathView form = entries.isEmpty()
                ? PathView.NORMALIZED
                : TargetConditions.view(entries.get(0).route.match());
        return new RouteTable<>(routes, new RouteRules(fileOrder, form, anyHost, fileOrder && anyMethod));
    }

    private static @Nullable Predicate<RouteRequest> aliasCondition(
            MatchConfig match, boolean guarded, RouteOrder order, FilePresence files) {
        if (guarded && order != RouteOrder.FILE) {
            // The table has its paths, and finds their aliases itself.
            return null;
        }
        MatchConfig withAliases = guarded
                ? TargetConditions.withAliases(match)
                : match.withNot(
                        match.not().stream().map(TargetConditions::withAliases).toList());
        return withAliases.equals(match) ? null : RequestConditions.of(withAliases, order, files);
    }

    /** The limits under which the listener parses a request before it is routed. */
    public static HeadRules headRules(ListenerConfig listener) {
        ListenerLimits limits = listener.limits();
        return new HeadRules(
                limits.headBytes(),
                limits.targetBytes(),
                limits.fields(),
                underscoreNames(listener),
                listener.strictHost());
    }

    private static UnderscoreNames underscoreNames(ListenerConfig listener) {
        return switch (listener.underscoreNames()) {
            case DROP -> UnderscoreNames.DROP;
            case REFUSE -> UnderscoreNames.REFUSE;
            case ALLOW -> UnderscoreNames.ALLOW;
        };
    }

    /** In a {@link Route}, null stands for any. */
    private static <V> List<V> orAny(List<V> values) {
        return values.isEmpty() ? Collections.singletonList(null) : values;
    }
}
