package io.millrace.proxy.node;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.ListenerLimits;
import io.millrace.proxy.config.MatchConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.traffic.policy.RequestConditions;
import io.millrace.proxy.traffic.route.Route;
import io.millrace.proxy.traffic.route.RouteTable;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.HeadRules.UnderscoreNames;
import io.millrace.proxy.traffic.wire.RequestHead;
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
    public static <T> RouteTable<T> of(ListenerConfig listener, Function<RouteConfig, T> compile) {
        return of(listener, compile, route -> RequestConditions.of(route.match()));
    }

    /** The same with other conditions; {@code conditions} returns null for a route that has none. */
    public static <T> RouteTable<T> of(
            ListenerConfig listener,
            Function<RouteConfig, T> compile,
            Function<RouteConfig, @Nullable Predicate<RequestHead>> conditions) {
        List<Route<T>> entries = new ArrayList<>();
        for (RouteConfig route : listener.routes()) {
            MatchConfig match = route.match();
            T target = compile.apply(route);
            Predicate<RequestHead> condition = conditions.apply(route);
            boolean guarded = route.isProtected(listener.policies());
            Set<Object> checks = route.checks(listener.policies());
            for (String host : orAny(match.hosts())) {
                for (Pattern regex : orAny(match.pathRegexes())) {
                    for (String path : orAny(match.paths())) {
                        entries.add(new Route<>(host, path, regex, condition, guarded, checks, target));
                    }
                }
            }
        }
        return new RouteTable<>(entries);
    }

    /** The limits under which the listener parses a request before it is routed. */
    public static HeadRules headRules(ListenerConfig listener) {
        ListenerLimits limits = listener.limits();
        return new HeadRules(limits.headBytes(), limits.targetBytes(), limits.fields(), underscoreNames(listener));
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
