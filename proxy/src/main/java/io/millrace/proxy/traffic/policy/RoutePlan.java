package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.config.policy.PolicyKey;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.route.GuardDemand;
import io.millrace.proxy.traffic.route.OtherGuard;
import io.millrace.proxy.traffic.route.OtherReadings;
import io.millrace.proxy.traffic.route.PreflightRule;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Everything that happens to the requests of one route, with the policies of its listener merged in. Immutable.
 *
 * <p>The phases are fixed: the request filters in order, the action, then the response filters in order.
 */
@NullMarked
public final class RoutePlan {

    private final String label;
    private final Tally tally;
    private final RequestFilter[] requestFilters;
    private final int rateLimitsEnd;
    private final @Nullable ProxyAction proxyAction;
    private final Forwarding forwarding;
    private final ResponseFilter[] responseFilters;
    private final boolean needsRecord;
    private final Map<RequestFilter, PolicyKey<?, ?>> guardTypes;

    /** A plan without policies on the way to the backend. */
    public RoutePlan(
            String label,
            Tally tally,
            List<RequestFilter> requestFilters,
            @Nullable Action action,
            List<ResponseFilter> responseFilters) {
        this(label, tally, requestFilters, 0, action, Forwarding.PLAIN, responseFilters);
    }

    /**
     * A plan without an action serves the requests that match no route.
     *
     * @param rateLimitsEnd the index in {@code requestFilters} at which the rate limits of other routes would apply
     */
    public RoutePlan(
            String label,
            Tally tally,
            List<RequestFilter> requestFilters,
            int rateLimitsEnd,
            @Nullable Action action,
            Forwarding forwarding,
            List<ResponseFilter> responseFilters) {
        this(label, tally, requestFilters, rateLimitsEnd, action, forwarding, responseFilters, Map.of());
    }

    /** {@code guardTypes} has the policy of each filter that is a guard. */
    RoutePlan(
            String label,
            Tally tally,
            List<RequestFilter> requestFilters,
            int rateLimitsEnd,
            @Nullable Action action,
            Forwarding forwarding,
            List<ResponseFilter> responseFilters,
            Map<RequestFilter, PolicyKey<?, ?>> guardTypes) {
        this.guardTypes = guardTypes;
        List<RequestFilter> steps = new ArrayList<>(requestFilters);
        if (action instanceof LocalAction local) {
            steps.add(local);
        }
        this.label = label;
        this.tally = tally;
        this.requestFilters = steps.toArray(RequestFilter[]::new);
        this.rateLimitsEnd = rateLimitsEnd;
        this.proxyAction = action instanceof LocalAction local ? local.otherwise() : (ProxyAction) action;
        this.responseFilters = responseFilters.toArray(ResponseFilter[]::new);
        this.forwarding = forwarding;
        this.needsRecord = steps.stream().anyMatch(RequestFilter::needsRecord)
                || forwarding.edits().stream().anyMatch(RequestEdit::needsRecord)
                || responseFilters.stream().anyMatch(ResponseFilter::needsRecord);
    }

    /** A plan for one request that also passes the guards and counts against the limits of other routes, each once. */
    public RoutePlan with(OtherReadings<RoutePlan> others) {
        List<RequestFilter> filters = new ArrayList<>(List.of(requestFilters));
        addGuards(others.guards(), filters);
        int end = addRateLimits(others.targets(), filters);
        // A local action is among the filters already.
        return new RoutePlan(label, tally, filters, end, proxyAction, forwarding, List.of(responseFilters));
    }

    /** A plan for one request that has passed all filters, and now counts against the limits of other routes. */
    RoutePlan withFinalLimits(Collection<RoutePlan> others) {
        List<RequestFilter> filters = new ArrayList<>(List.of(requestFilters));
        for (RoutePlan other : others) {
            for (RequestFilter filter : other.requestFilters) {
                if (filter.limitsRate()
                        && filters.stream().noneMatch(own -> own.covers(filter) || filter.covers(own))) {
                    filters.add(filter);
                }
            }
        }
        return new RoutePlan(label, tally, filters, rateLimitsEnd, proxyAction, forwarding, List.of(responseFilters));
    }

    /** They follow the route's own guards, except for those that need the user. */
    private void addGuards(List<OtherGuard<RoutePlan>> guards, List<RequestFilter> filters) {
        int at = rateLimitsEnd;
        for (int i = at; i < requestFilters.length; i++) {
            if (guardTypes.containsKey(requestFilters[i]) && !requestFilters[i].needsUser()) {
                at = i + 1;
            }
        }
        for (OtherGuard<RoutePlan> other : guards) {
            GuardDemand demand = other.demand();
            for (RequestFilter filter : other.target().requestFilters) {
                PolicyKey<?, ?> type = other.target().guardTypes.get(filter);
                boolean wanted = type == null
                        ? demand.refuses() && filter instanceof LocalAction
                        : demand.types().contains(type);
                if (!wanted || filters.stream().anyMatch(own -> own.covers(filter))) {
                    continue;
                }
                if (filters.stream().anyMatch(filter::covers)) {
                    filters.replaceAll(own -> filter.covers(own) ? filter : own);
                } else {
                    filters.add(at++, filter);
                }
            }
        }
    }

    /** Returns the new end of the rate limits. */
    private int addRateLimits(List<RoutePlan> others, List<RequestFilter> filters) {
        int end = rateLimitsEnd;
        for (RoutePlan other : others) {
            for (RequestFilter filter : other.requestFilters) {
                if (!filter.limitsRate() || filters.stream().anyMatch(own -> own.covers(filter))) {
                    continue;
                }
                if (filters.stream().anyMatch(filter::covers)) {
                    filters.replaceAll(own -> filter.covers(own) ? filter : own);
                } else {
                    int last = filters.size() - (hasLocalAction() ? 1 : 0);
                    filters.add(filter.needsUser() ? last : end++, filter);
                }
            }
        }
        return end;
    }

    private boolean hasLocalAction() {
        return requestFilters.length > 0 && requestFilters[requestFilters.length - 1] instanceof LocalAction;
    }

    /** Whether its requests need a log record even without an access log. */
    public boolean needsRecord() {
        return needsRecord;
    }

    public Forwarding forwarding() {
        return forwarding;
    }

    /** The route's name in logs and metrics. */
    public String label() {
        return label;
    }

    public Tally tally() {
        return tally;
    }

    /** Runs the request filters that have not run yet, and a local action, until one does not continue. */
    public Decision filter(Request request) {
        while (request.nextFilter < requestFilters.length) {
            RequestFilter filter = requestFilters[request.nextFilter++];
            if (request.anonymousResponse != null && !filter.guardsAnonymous()) {
                continue;
            }
            Decision decision = filter.apply(request);
            if (decision != Decision.CONTINUE) {
                return decision;
            }
        }
        return request.anonymousResponse == null ? Decision.CONTINUE : request.anonymousResponse;
    }

    /** The pool for a request that passed all filters; null if the route has none. */
    public @Nullable Pool pool(Request request) {
        return proxyAction == null ? null : proxyAction.pool(request);
    }

    /** The pools that {@link #pool} may return. */
    public List<PoolRef> pools() {
        return proxyAction == null ? List.of() : proxyAction.pools();
    }

    /** Whether a request can reach an {@link Interceptor}. */
    public boolean intercepts() {
        return forwarding.interceptor() != null && proxyAction != null;
    }

    /** That of its first filter, since no other can come before CORS. */
    public @Nullable PreflightRule preflightRule() {
        return requestFilters.length == 0 ? null : requestFilters[0].preflightRule();
    }

    public boolean filtersResponses() {
        return responseFilters.length > 0;
    }

    public void filter(Request request, Response response) {
        for (ResponseFilter filter : responseFilters) {
            filter.apply(request, response);
        }
    }
}
