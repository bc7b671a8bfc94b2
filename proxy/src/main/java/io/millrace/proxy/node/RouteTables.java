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
        boolean fileOrder = listener.routeOrder() == RouteOrder.FILE;
        List<RouteConfig> routes = listener.routes();
        boolean anyScheme = routes.stream().anyMatch(route -> route.match().scheme() != null);
        List<Route<T>> entries = new ArrayList<>();
        for (int position = 0; position < routes.size(); position++) {
            RouteConfig route = routes.get(position);
            MatchConfig match = route.match();
            T target = compile.apply(route);
            Predicate<RouteRequest> condition = conditions.apply(route);
            boolean guarded = route.isProtected(listener.policies());
            Predicate<RouteRequest> aliases = aliasCondition(match, guarded, listener.routeOrder(), files);
            Set<Object> checks = route.checks(listener.policies());
            Set<Object> pageChecks = route.pageChecks();
            int rank = fileOrder ? position : anyScheme && match.scheme() == null ? 1 : 0;
            for (String host : orAny(match.hosts())) {
                for (Pattern regex : orAny(fileOrder ? List.of() : match.pathRegexes())) {
                    for (String path : orAny(fileOrder ? List.of() : match.paths())) {
                        entries.add(new Route<>(
                                host, path, regex, condition, aliases, rank, guarded, checks, pageChecks, target));
                    }
                }
            }
        }
        boolean hostConditions = routes.stream()
                .flatMap(route -> route.match().withExclusions())
                .anyMatch(match ->
                        !match.hosts().isEmpty() || !match.hostRegexes().isEmpty());
        // All routes have the path form of their listener.
        PathView form = routes.isEmpty()
                ? PathView.NORMALIZED
                : TargetConditions.view(routes.get(0).match());
        boolean upperCaseMethods = fileOrder
                && routes.stream()
                        .flatMap(route -> route.match().withExclusions())
                        .anyMatch(match -> !match.methods().isEmpty());
        return new RouteTable<>(entries, new RouteRules(fileOrder, form, hostConditions, upperCaseMethods));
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
