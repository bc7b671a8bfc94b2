package io.millrace.proxy.node;

import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.policy.PolicyConfig.Protection;
import io.millrace.proxy.config.policy.PolicyKey;
import io.millrace.proxy.config.policy.PolicyKey.Merge;
import io.millrace.proxy.config.policy.PolicyKey.Phase;
import io.millrace.proxy.config.spec.PolicySpec;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.node.CompiledRoutes.Reuse;
import io.millrace.proxy.node.metrics.RouteTallies;
import io.millrace.proxy.traffic.policy.AltSvc;
import io.millrace.proxy.traffic.policy.DeniedClients;
import io.millrace.proxy.traffic.policy.FilePresence;
import io.millrace.proxy.traffic.policy.Forward;
import io.millrace.proxy.traffic.policy.Hsts;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.PolicyType;
import io.millrace.proxy.traffic.policy.RequestFilter;
import io.millrace.proxy.traffic.policy.ResponseFilter;
import io.millrace.proxy.traffic.policy.RoutePlan;
import io.millrace.proxy.traffic.route.RouteTable;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Compiles the routes of one HTTP listener into plans, for one configuration after another. Policies that add to a
 * route's are compiled once and shared.
 */
@NullMarked
final class PlanCompiler {

    private static final Map<Phase, List<PolicyKey<?, ?>>> TYPES_BY_PHASE =
            PolicySpec.TYPES.stream().collect(Collectors.groupingBy(PolicyKey::phase));

    /** What all plans of a listener depend on. */
    private record Basis(
            Policies policies,
            List<PoolRef> pools,
            RouteOrder order,
            @Nullable Object hsts,
            boolean quic,
            @Nullable AccessConfig deniedClients,
            List<RequestFilter> firstFilters,
            List<ResponseFilter> firstResponseFilters) {}

    /** {@code unrouted} serves the requests that match no route or cannot be parsed. */
    record Plans(RouteTable<RoutePlan> routes, RoutePlan unrouted) {}

    private final List<FeaturePart> parts;
    private final FilePresence files;
    private final CompiledRoutes<RoutePlan> routes;
    private final Map<PolicyKey<?, ?>, PlanBuilder> shared = new HashMap<>();
    private ListenerConfig listener;

    /** Null between updates, so that no plan keeps old versions of all pools alive. */
    private @Nullable Pools pools;

    private PolicyScope listenerScope = new PolicyScope();
    private @Nullable Basis basis;
    private @Nullable RequestFilter deniedClients;
    private @Nullable RoutePlan unrouted;

    PlanCompiler(ListenerConfig listener, Told told) {
        this.listener = listener;
        this.parts = told.parts();
        this.files = told.files();
        this.routes = new CompiledRoutes<>(files);
    }

    Plans update(Config config, ListenerConfig next, Pools nextPools, RouteTallies tallies, boolean reload) {
        listener = next;
        pools = nextPools;
        Basis before = basis;
        basis = new Basis(
                next.policies(),
                next.policies().pools().stream().map(this::pool).toList(),
                next.routeOrder(),
                next.tls() == null ? null : next.tls().hsts(),
                NodeQuic.serves(next),
                DeniedClients.listOf(next),
                parts.stream()
                        .map(part -> part.firstFilter(config))
                        .filter(Objects::nonNull)
                        .toList(),
                parts.stream()
                        .map(part -> part.firstResponseFilter(config))
                        .filter(Objects::nonNull)
                        .toList());
        Reuse reuse = reload ? Reuse.CURRENT : Reuse.ALL;
        if (!basis.equals(before) || (reload && !listenerScope.isCurrent())) {
            reuse = Reuse.NONE;
            listenerScope = listenerScope.next();
            AccessConfig access = basis.deniedClients();
            deniedClients = access == null ? null : new DeniedClients(access, listenerScope);
            shared.clear();
            next.policies().byType().keySet().forEach(type -> share((PolicyType<?, ?>) type));
            unrouted = unrouted(tallies);
        }
        Plans plans = new Plans(
                routes.update(next, nextPools, reuse, (route, scope) -> compile(route, scope, tallies)),
                Objects.requireNonNull(unrouted));
        pools = null;
        return plans;
    }

    private PoolRef pool(String name) {
        return Objects.requireNonNull(pools).ref(name);
    }

    /** The policy counters by route label, which is empty for the listener's own. */
    Map<String, List<PolicyCounter>> counters() {
        routes.counters.put("", listenerScope.counters());
        return routes.counters;
    }

    private PolicyContext context(@Nullable RouteConfig route, PolicyScope scope) {
        return new PolicyContext(listener.name(), listener.policies(), route, scope, this::pool, parts, files);
    }

    private <C extends PolicyConfig> void share(PolicyType<?, C> type) {
        C config = listener.policies().of(type);
        if (config != null && type.merge() == Merge.ADD) {
            type.compile(
                    config, context(null, listenerScope), shared.computeIfAbsent(type, unused -> new PlanBuilder()));
        }
    }

    private RoutePlan compile(RouteConfig route, PolicyScope scope, RouteTallies tallies) {
        String label = route.label();
        PolicyContext context = context(route, scope);
        PlanBuilder plan = compile(EnumSet.allOf(Phase.class), route.policies(), context);
        if (route.pool() != null) {
            plan.action(new Forward(pool(route.pool())));
        }
        return plan.build(label, tallies.of(listener, label));
    }

    private RoutePlan unrouted(RouteTallies tallies) {
        return compile(
                        EnumSet.of(Phase.GUARD, Phase.CONTENT, Phase.RESPONSE),
                        Policies.NONE,
                        context(null, listenerScope))
                .build(RouteTallies.UNROUTED, tallies.ofUnrouted(listener));
    }

    private PlanBuilder compile(Set<Phase> phases, Policies route, PolicyContext context) {
        PlanBuilder plan = new PlanBuilder();
        Basis common = Objects.requireNonNull(basis);
        if (deniedClients != null) {
            plan.filterRequests(deniedClients);
        }
        common.firstFilters().forEach(plan::filterRequests);
        common.firstResponseFilters().forEach(plan::filterResponses);
        for (Phase phase : phases) {
            if (phase == Phase.RESPONSE
                    && listener.tls() != null
                    && listener.tls().hsts() != null) {
                plan.filterResponses(new Hsts(listener.tls().hsts()));
            }
            if (phase == Phase.RESPONSE && NodeQuic.serves(listener)) {
                plan.filterResponses(new AltSvc());
            }
            List<PolicyKey<?, ?>> types =
                    route.byType().isEmpty() && listener.policies().byType().isEmpty()
                            ? List.of()
                            : TYPES_BY_PHASE.getOrDefault(phase, List.of());
            if (phase == Phase.GUARD) {
                types.forEach(type -> plan.addGuards(type, () -> addShared((PolicyType<?, ?>) type, route, plan)));
                // A feature can give its routes a guard that has no key in the file. That goes first.
                Stream.concat(
                                route.byType().keySet().stream()
                                        .filter(type -> type.phase() == phase && !types.contains(type)),
                                types.stream())
                        .forEach(type ->
                                plan.addGuards(type, () -> addOwn((PolicyType<?, ?>) type, route, context, plan)));
                plan.endGuards();
            } else {
                types.forEach(type -> addShared((PolicyType<?, ?>) type, route, plan));
                types.forEach(type -> addOwn((PolicyType<?, ?>) type, route, context, plan));
            }
        }
        return plan;
    }

    private <C extends PolicyConfig> void addShared(PolicyType<?, C> type, Policies route, PlanBuilder plan) {
        PlanBuilder steps = shared.get(type);
        if (steps != null && route.overrides(type)) {
            type.compileExemption(Objects.requireNonNull(listener.policies().of(type)), plan);
        } else if (steps != null) {
            plan.include(steps);
        }
    }

    private <C extends PolicyConfig> void addOwn(
            PolicyType<?, C> type, Policies route, PolicyContext context, PlanBuilder plan) {
        C config = type.effective(route, listener.policies());
        if (config != null) {
            if (config.protection() == Protection.AUTHENTICATION) {
                // Rate limits come first, so that they slow down password guessing.
                plan.endRateLimits();
            }
            type.compile(config, context, plan);
        }
    }
}
