package io.millrace.proxy.node;

import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.policy.PolicyConfig.Protection;
import io.millrace.proxy.config.policy.PolicyKey;
import io.millrace.proxy.config.policy.PolicyKey.Merge;
import io.millrace.proxy.config.policy.PolicyKey.Phase;
import io.millrace.proxy.config.spec.PolicySpec;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.node.metrics.RouteTallies;
import io.millrace.proxy.traffic.policy.AltSvc;
import io.millrace.proxy.traffic.policy.FilePresence;
import io.millrace.proxy.traffic.policy.Forward;
import io.millrace.proxy.traffic.policy.Hsts;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.PolicyType;
import io.millrace.proxy.traffic.policy.RequestFilter;
import io.millrace.proxy.traffic.policy.ResponseFilter;
import io.millrace.proxy.traffic.policy.RoutePlan;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Compiles the routes of one HTTP listener into plans. Policies that add to a route's are compiled once and shared. */
@NullMarked
final class PlanCompiler {

    private static final Map<Phase, List<PolicyKey<?, ?>>> TYPES_BY_PHASE =
            PolicySpec.TYPES.stream().collect(Collectors.groupingBy(PolicyKey::phase));

    private final ListenerConfig listener;
    private final Pools pools;
    private final RouteTallies tallies;
    private final List<FeaturePart> parts;
    private final FilePresence files;
    private final List<RequestFilter> firstFilters;
    private final List<ResponseFilter> firstResponseFilters;
    private final PolicyContext listenerContext;
    private final Map<PolicyKey<?, ?>, PlanBuilder> shared = new HashMap<>();

    PlanCompiler(Config config, ListenerConfig listener, Pools pools, Told told) {
        this.listener = listener;
        this.pools = pools;
        this.tallies = told.tallies();
        this.parts = told.parts();
        this.files = told.files();
        this.firstFilters = parts.stream()
                .map(part -> part.firstFilter(config))
                .filter(Objects::nonNull)
                .toList();
        this.firstResponseFilters = parts.stream()
                .map(part -> part.firstResponseFilter(config))
                .filter(Objects::nonNull)
                .toList();
        this.listenerContext = context(null, tallies.scope(listener));
        listener.policies().byType().keySet().forEach(type -> share((PolicyType<?, ?>) type));
    }

    private PolicyContext context(@Nullable RouteConfig route, PolicyScope scope) {
        return new PolicyContext(listener.name(), listener.policies(), route, scope, pools::named, parts, files);
    }

    private <C extends PolicyConfig> void share(PolicyType<?, C> type) {
        C config = listener.policies().of(type);
        if (config != null && type.merge() == Merge.ADD) {
            type.compile(config, listenerContext, shared.computeIfAbsent(type, unused -> new PlanBuilder()));
        }
    }

    RoutePlan compile(RouteConfig route) {
        String label = route.label();
        PolicyContext context = context(route, tallies.scope(listener, label));
        PlanBuilder plan = compile(EnumSet.allOf(Phase.class), route.policies(), context);
        if (route.pool() != null) {
            plan.action(new Forward(pools.named(route.pool())));
        }
        return plan.build(label, tallies.of(listener, label));
    }

    /** The plan for requests that match no route or cannot be parsed. */
    RoutePlan unrouted() {
        return compile(EnumSet.of(Phase.GUARD, Phase.CONTENT, Phase.RESPONSE), Policies.NONE, listenerContext)
                .build(RouteTallies.UNROUTED, tallies.ofUnrouted(listener));
    }

    private PlanBuilder compile(Set<Phase> phases, Policies route, PolicyContext context) {
        PlanBuilder plan = new PlanBuilder();
        firstFilters.forEach(plan::filterRequests);
        firstResponseFilters.forEach(plan::filterResponses);
        for (Phase phase : phases) {
            if (phase == Phase.RESPONSE
                    && listener.tls() != null
                    && listener.tls().hsts() != null) {
                plan.filterResponses(new Hsts(listener.tls().hsts()));
            }
            if (phase == Phase.RESPONSE && NodeQuic.serves(listener)) {
                plan.filterResponses(new AltSvc());
            }
            List<PolicyKey<?, ?>> types = TYPES_BY_PHASE.getOrDefault(phase, List.of());
            types.forEach(type -> addShared((PolicyType<?, ?>) type, route, plan));
            types.forEach(type -> addOwn((PolicyType<?, ?>) type, route, context, plan));
            if (phase == Phase.GUARD) {
                plan.endGuards();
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
        C config = route.mergedWith(listener.policies(), type);
        if (config != null) {
            if (config.protection() == Protection.AUTHENTICATION) {
                // Rate limits come first, so that they slow down password guessing.
                plan.endRateLimits();
            }
            type.compile(config, context, plan);
        }
    }
}
