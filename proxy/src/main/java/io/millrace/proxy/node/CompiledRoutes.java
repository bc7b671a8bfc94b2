package io.millrace.proxy.node;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.traffic.policy.FilePresence;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.route.RouteTable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The compiled routes of one listener, kept from one configuration to the next. Routes with the same label share their
 * policy state, so they are reused or compiled together.
 *
 * <p>Threading: the thread that applies a configuration. The tables that it returns are immutable.
 */
@NullMarked
final class CompiledRoutes<T> {

    /** Which unchanged routes keep their compiled form. */
    enum Reuse {
        ALL,
        /** Equal settings of a policy can stand for a changed file or plug-in after a reload. */
        WITHOUT_POLICIES,
        NONE
    }

    private final FilePresence files;
    private final Map<String, Group> groups = new HashMap<>();
    private List<RouteTables.Entry<T>> entries = List.of();
    private @Nullable RouteTable<T> table;

    /** The routes with one label. */
    private final class Group {
        PolicyScope scope = new PolicyScope();
        List<PolicyCounter> counters = List.of();
        final List<RouteTables.Entry<T>> compiled = new ArrayList<>(1);
        final List<Pool> pools = new ArrayList<>(1);

        /** During an update, how many of its routes have been passed. */
        int seen;

        boolean stale;

        void compare(RouteConfig route, Reuse reuse) {
            stale |= reuse == Reuse.NONE
                    || (reuse == Reuse.WITHOUT_POLICIES
                            && !route.policies().byType().isEmpty())
                    || seen >= compiled.size()
                    || !compiled.get(seen).route().equals(route);
            seen++;
        }

        /** Drops what must be compiled again. Returns false if it has no routes any more. */
        boolean endComparison(Pools next) {
            boolean used = seen > 0;
            stale |= seen != compiled.size() || !next.hasAll(pools);
            if (stale) {
                scope = scope.next();
                compiled.clear();
                pools.clear();
            }
            seen = 0;
            return used;
        }
    }

    CompiledRoutes(FilePresence files) {
        this.files = files;
    }

    RouteTable<T> update(
            ListenerConfig listener, Pools pools, Reuse reuse, BiFunction<RouteConfig, PolicyScope, T> compile) {
        List<RouteConfig> routes = listener.routes();
        List<Group> owners = new ArrayList<>(routes.size());
        for (RouteConfig route : routes) {
            Group group = groups.computeIfAbsent(route.label(), label -> new Group());
            group.compare(route, reuse);
            owners.add(group);
        }
        groups.values().removeIf(group -> !group.endComparison(pools));

        List<RouteTables.Entry<T>> next = new ArrayList<>(routes.size());
        for (RouteConfig route : routes) {
            Group group = owners.get(next.size());
            if (group.stale) {
                group.compiled.add(RouteTables.entry(listener, route, files, compile.apply(route, group.scope)));
                Stream.concat(route.action().pools().stream(), route.policies().pools().stream())
                        .forEach(name -> group.pools.add(pools.named(name)));
            }
            next.add(group.compiled.get(group.seen++));
        }
        for (Group group : owners) {
            if (group.stale) {
                group.counters = group.scope.counters();
            }
            group.seen = 0;
            group.stale = false;
        }
        if (table == null || reuse == Reuse.NONE || !next.equals(entries)) {
            entries = next;
            table = RouteTables.of(listener.routeOrder(), next);
        }
        return table;
    }

    /** Passes each route label that has policy counters. */
    void forEachCounters(BiConsumer<String, List<PolicyCounter>> action) {
        groups.forEach((label, group) -> {
            if (!group.counters.isEmpty()) {
                action.accept(label, group.counters);
            }
        });
    }
}
