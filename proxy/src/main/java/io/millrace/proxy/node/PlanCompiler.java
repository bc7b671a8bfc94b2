package io.millrace.proxy.node;

import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.AuthConfig;
import io.millrace.proxy.config.BodyLimitConfig;
import io.millrace.proxy.config.ForwardConfig;
import io.millrace.proxy.config.HeaderEditsConfig;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Policies;
import io.millrace.proxy.config.PolicyConfig;
import io.millrace.proxy.config.PolicyOff;
import io.millrace.proxy.config.RedirectConfig;
import io.millrace.proxy.config.RespondConfig;
import io.millrace.proxy.config.RetriesConfig;
import io.millrace.proxy.config.RewriteConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.RouteTimeoutsConfig;
import io.millrace.proxy.config.SplitConfig;
import io.millrace.proxy.config.StaticConfig;
import io.millrace.proxy.traffic.policy.Action;
import io.millrace.proxy.traffic.policy.BodyLimit;
import io.millrace.proxy.traffic.policy.FixedResponse;
import io.millrace.proxy.traffic.policy.Forward;
import io.millrace.proxy.traffic.policy.Forwarding;
import io.millrace.proxy.traffic.policy.HeaderEdits;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Redirect;
import io.millrace.proxy.traffic.policy.RequestFilter;
import io.millrace.proxy.traffic.policy.ResponseFilter;
import io.millrace.proxy.traffic.policy.Retries;
import io.millrace.proxy.traffic.policy.Rewrite;
import io.millrace.proxy.traffic.policy.RoutePlan;
import io.millrace.proxy.traffic.policy.RouteTimeouts;
import io.millrace.proxy.traffic.policy.Split;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Compiles the routes of one HTTP listener into plans. The listener's policies are compiled once and shared. */
@NullMarked
final class PlanCompiler {

    private final ListenerConfig listener;
    private final Pools pools;
    private final RouteTallies tallies;
    private final List<RequestFilter> listenerFilters;
    private final List<HeaderEdits> listenerRequestEdits;
    private final List<HeaderEdits> listenerResponseEdits;

    PlanCompiler(ListenerConfig listener, Pools pools, RouteTallies tallies) {
        this.listener = listener;
        this.pools = pools;
        this.tallies = tallies;
        this.listenerFilters = requestFilters(listener.policies(), listener.name(), tallies.scope(listener));
        this.listenerRequestEdits = edits(listener.policies(), HeaderEditsConfig.REQUEST, tallies.scope(listener));
        this.listenerResponseEdits = edits(listener.policies(), HeaderEditsConfig.RESPONSE, tallies.scope(listener));
    }

    RoutePlan compile(RouteConfig route) {
        PolicyScope scope = tallies.scope(listener, route);
        List<RequestFilter> filters = new ArrayList<>(inheritedFilters(route));
        filters.addAll(requestFilters(route.policies(), route.name() == null ? route.match() : route.name(), scope));
        // A route's own authentication is its last guard, so that rate limits slow down password guessing.
        AuthConfig auth = route.policies().find(AuthConfig.class);
        int rateLimitsEnd = filters.size() - (auth != null && auth.protects() ? 1 : 0);
        BodyLimitConfig maxBody = effective(BodyLimitConfig.class, route);
        BodyLimit bodyLimit = maxBody == null || maxBody.bytes() == BodyLimitConfig.UNLIMITED
                ? null
                : new BodyLimit(maxBody.bytes(), scope);
        if (bodyLimit != null) {
            filters.add(bodyLimit);
        }
        RewriteConfig rewrite = effective(RewriteConfig.class, route);
        if (rewrite != null) {
            filters.add(new Rewrite(rewrite, route.match().paths(), listener.name(), scope));
        }
        return new RoutePlan(
                route.label(),
                tallies.of(listener, route),
                filters,
                rateLimitsEnd,
                action(route, scope),
                forwarding(route, bodyLimit, scope),
                responseFilters(route.policies(), scope));
    }

    /** The listener's request filters, without those that the route sets to {@code off}. */
    private List<RequestFilter> inheritedFilters(RouteConfig route) {
        List<RequestFilter> filters =
                route.skipsListenerAuth() ? GuardCompiler.withoutAuth(listenerFilters) : listenerFilters;
        return PolicyOff.RATE_LIMIT.isIn(route.policies()) ? GuardCompiler.withoutRateLimit(filters) : filters;
    }

    /** The route's policy of this type, or else the listener's. */
    private <T extends PolicyConfig> @Nullable T effective(Class<T> type, RouteConfig route) {
        T own = route.policies().find(type);
        return own != null ? own : listener.policies().find(type);
    }

    private Forwarding forwarding(RouteConfig route, @Nullable BodyLimit bodyLimit, PolicyScope scope) {
        RouteTimeoutsConfig timeouts = route.policies().find(RouteTimeoutsConfig.class);
        RetriesConfig retries = effective(RetriesConfig.class, route);
        List<HeaderEdits> inherited =
                PolicyOff.REQUEST_HEADERS.isIn(route.policies()) ? List.of() : listenerRequestEdits;
        return new Forwarding(
                Stream.concat(inherited.stream(), edits(route.policies(), HeaderEditsConfig.REQUEST, scope).stream())
                        .toList(),
                bodyLimit,
                timeouts == null ? RouteTimeouts.INHERITED : RouteTimeouts.of(timeouts, scope),
                retries == null ? null : new Retries(retries, scope));
    }

    private List<HeaderEdits> edits(Policies policies, String key, PolicyScope scope) {
        return HeaderEditsConfig.in(policies, key)
                .map(config -> HeaderEdits.of(config, listener.name(), scope))
                .toList();
    }

    /** The plan for requests that match no route or cannot be parsed. */
    RoutePlan unrouted() {
        return new RoutePlan(
                RouteTallies.UNROUTED,
                tallies.ofUnrouted(listener),
                listenerFilters,
                null,
                responseFilters(Policies.NONE, tallies.scope(listener)));
    }

    /** The filters of one listener or route that may turn a request away, in the order of the configuration's keys. */
    private List<RequestFilter> requestFilters(Policies policies, Object owner, PolicyScope scope) {
        return policies.all().stream()
                .flatMap(policy -> Stream.ofNullable(requestFilter(policy, owner, scope)))
                .toList();
    }

    /** Null for a policy of another phase. */
    private @Nullable RequestFilter requestFilter(PolicyConfig policy, Object owner, PolicyScope scope) {
        return GuardCompiler.filter(policy, owner, scope, pools);
    }

    private Action action(RouteConfig route, PolicyScope scope) {
        if (route.action() instanceof ForwardConfig forward) {
            return new Forward(pools.named(forward.pool()));
        }
        if (route.action() instanceof SplitConfig split) {
            return new Split(split, pools::named, scope);
        }
        if (route.action() instanceof RedirectConfig redirect) {
            return new Redirect(redirect, route.match().paths(), listener.name(), scope);
        }
        if (route.action() instanceof RespondConfig respond) {
            return new FixedResponse(respond, listener.name(), scope);
        }
        if (route.action() instanceof StaticConfig files) {
            return ContentCompiler.staticFiles(files, route, scope);
        }
        throw new IllegalArgumentException("unknown action: " + route.action().describe());
    }

    /** The filters of the listener and of a route with these policies. */
    private List<ResponseFilter> responseFilters(Policies route, PolicyScope scope) {
        List<ResponseFilter> filters = new ArrayList<>();
        ContentCompiler.errorPages(listener.policies(), route, scope).ifPresent(filters::add);
        if (listener.tls() != null && listener.tls().hsts() != null) {
            filters.add(HeaderEdits.hsts(listener.tls().hsts()));
        }
        if (!PolicyOff.RESPONSE_HEADERS.isIn(route)) {
            filters.addAll(listenerResponseEdits);
        }
        filters.addAll(edits(route, HeaderEditsConfig.RESPONSE, scope));
        ContentCompiler.compression(listener.policies(), route, scope).ifPresent(filters::add);
        return filters;
    }
}
