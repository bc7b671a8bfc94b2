package io.millrace.proxy.node;

import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.traffic.policy.FilePresence;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.route.RouteTable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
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
        /** Those whose scope {@linkplain PolicyScope#isCurrent is current}. */
        CURRENT,
        NONE
    }

    /** By route label. Threading: any thread. */
    final Map<String, List<PolicyCounter>> counters = new ConcurrentHashMap<>();

    private final FilePresence files;
    private final Map<String, Group> groups = new HashMap<>();
    private final Map<String, List<Group>> byPool = new HashMap<>();
    private final Set<Group> conditional = new HashSet<>();
    private final RouteTables.Builder<T> tables = new RouteTables.Builder<>();

    /** What the table entries take from the listener. */
    private List<Object> basis = List.of();

    // These three are parallel. The lists are changed in place, since each new one would end up in the old generation.
    private List<RouteConfig> routes = List.of();
    private final List<Group> owners = new ArrayList<>();
    private final List<RouteTables.@Nullable Entry<T>> entries = new ArrayList<>();

    /** The routes with one label. */
    private final class Group {
        final String label;
        PolicyScope scope = new PolicyScope();
        List<RouteTables.Entry<T>> compiled = List.of();

        /** During an update that touches it, the positions of its routes. */
        @Nullable
        List<Integer> positions;

        Group(String label) {
            this.label = label;
        }

        List<RouteConfig> routes() {
            return compiled.stream().map(RouteTables.Entry::route).toList();
        }

        void forEachPool(Consumer<String> action) {
            for (RouteTables.Entry<T> entry : compiled) {
                entry.route().action().pools().forEach(action);
                entry.route().policies().pools().forEach(action);
            }
        }

        void compile(List<RouteConfig> next, Function<RouteConfig, RouteTables.Entry<T>> compiler) {
            forEachPool(pool -> byPool.computeIfPresent(
                    pool, (unused, users) -> users.remove(this) && users.isEmpty() ? null : users));
            scope = scope.next();
            compiled = List.copyOf(next.stream().map(compiler).toList());
            forEachPool(pool ->
                    byPool.computeIfAbsent(pool, first -> new ArrayList<>(1)).add(this));
            List<PolicyCounter> own = scope.counters();
            counters.compute(label, (unused, old) -> own.isEmpty() ? null : own);
            if (scope.hasConditions()) {
                conditional.add(this);
            } else if (!conditional.isEmpty()) {
                conditional.remove(this);
            }
            if (next.isEmpty()) {
                groups.remove(label);
            }
        }
    }

    CompiledRoutes(FilePresence files) {
        this.files = files;
    }

    /** Call it for every configuration, because it learns from its pools which ones were replaced. */
    RouteTable<T> update(
            ListenerConfig listener, Pools pools, Reuse reuse, BiFunction<RouteConfig, PolicyScope, T> compile) {
        List<Object> before = basis;
        basis = List.of(listener.routeOrder(), listener.policies());
        boolean all = reuse == Reuse.NONE || !basis.equals(before);
        Set<Group> lostPool = new HashSet<>();
        pools.replaced().forEach(pool -> lostPool.addAll(byPool.getOrDefault(pool.name(), List.of())));

        ListDiff edit = ListDiff.byIdentity(routes, listener.routes());
        routes = listener.routes();
        Set<Group> touched = new LinkedHashSet<>();
        touched.addAll(edit.removed(owners));
        edit.carryInPlace(
                owners, position -> groups.computeIfAbsent(routes.get(position).label(), Group::new));
        edit.carryInPlace(entries, position -> null);
        touched.addAll(edit.added(owners));
        touched.addAll(all ? owners : lostPool);
        if (reuse == Reuse.CURRENT) {
            // A condition may ask only about what the new configuration still has.
            List<Group> outdated = conditional.stream()
                    .filter(group -> !touched.contains(group) && !group.scope.isCurrent())
                    .toList();
            touched.addAll(outdated);
        }
        findPositions(touched);
        for (Group group : touched) {
            List<Integer> positions = Objects.requireNonNull(group.positions);
            group.positions = null;
            List<RouteConfig> own = positions.stream().map(routes::get).toList();
            if (all
                    || lostPool.contains(group)
                    || own.size() != group.compiled.size()
                    || !own.equals(group.routes())
                    || (reuse == Reuse.CURRENT && !group.scope.isCurrent())) {
                group.compile(
                        own, route -> RouteTables.entry(listener, route, files, compile.apply(route, group.scope)));
            }
            for (int i = 0; i < positions.size(); i++) {
                entries.set(positions.get(i), group.compiled.get(i));
            }
        }
        return tables.build(listener.routeOrder(), entries);
    }

    private void findPositions(Set<Group> touched) {
        touched.forEach(group -> group.positions = new ArrayList<>(1));
        for (int position = 0; position < owners.size() && !touched.isEmpty(); position++) {
            List<Integer> positions = owners.get(position).positions;
            if (positions != null) {
                positions.add(position);
            }
        }
    }
}
