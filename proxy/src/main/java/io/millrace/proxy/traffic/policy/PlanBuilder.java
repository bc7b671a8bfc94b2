package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.config.Priority;
import io.millrace.proxy.config.policy.PolicyKey;
import io.millrace.proxy.stats.tally.Tally;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Collects the steps of a {@link RoutePlan}. Steps of one kind run in the order in which they were added. */
@NullMarked
public final class PlanBuilder {

    private final List<RequestFilter> requestFilters = new ArrayList<>();
    private final List<RequestEdit> requestEdits = new ArrayList<>();
    private final List<ResponseFilter> responseFilters = new ArrayList<>();
    private final List<RequestBodyStage.Factory> bodyStages = new ArrayList<>();
    private final Map<RequestFilter, PolicyKey<?, ?>> guardTypes = new HashMap<>();
    private int rateLimitsEnd = -1;
    private boolean keepsBackendHead;
    private @Nullable Action action;
    private RouteTimeouts timeouts = RouteTimeouts.INHERITED;
    private @Nullable Retries retries;
    private @Nullable Buffering buffering;
    private @Nullable Interceptor interceptor;
    private @Nullable InternalRedirect internalRedirect;
    private Priority priority = Priority.NORMAL;

    public void filterRequests(RequestFilter filter) {
        requestFilters.add(filter);
    }

    /** Adds a filter before all others, the listener's included. */
    public void filterRequestsFirst(RequestFilter filter) {
        requestFilters.add(0, filter);
        if (rateLimitsEnd >= 0) {
            rateLimitsEnd++;
        }
    }

    public void editRequests(RequestEdit edit) {
        requestEdits.add(edit);
    }

    /** See {@link RequestEdit#KEEP_BACKEND_HEAD}. */
    public void keepBackendHeadIf(boolean needed) {
        keepsBackendHead |= needed;
    }

    public void filterResponses(ResponseFilter filter) {
        responseFilters.add(filter);
    }

    public void action(Action action) {
        this.action = action;
    }

    public void bodyStage(RequestBodyStage.Factory stage) {
        bodyStages.add(stage);
    }

    public void timeouts(RouteTimeouts timeouts) {
        this.timeouts = timeouts;
    }

    public void retries(Retries retries) {
        this.retries = retries;
    }

    public void buffering(Buffering buffering) {
        this.buffering = buffering;
    }

    public void priority(Priority priority) {
        this.priority = priority;
    }

    public void intercept(Interceptor interceptor) {
        this.interceptor = interceptor;
    }

    public void internalRedirect(InternalRedirect internalRedirect) {
        this.internalRedirect = internalRedirect;
    }

    /** Adds the filters and edits of a listener's policy, which can have no other steps. */
    public void include(PlanBuilder shared) {
        if (shared.action != null || !shared.forwarding(List.of()).equals(Forwarding.PLAIN)) {
            throw new IllegalArgumentException("a policy that merges by ADD can only add filters and edits");
        }
        requestFilters.addAll(shared.requestFilters);
        requestEdits.addAll(shared.requestEdits);
        keepsBackendHead |= shared.keepsBackendHead;
        responseFilters.addAll(shared.responseFilters);
    }

    /** Notes the filters that {@code compile} appends as guards of this type, which other routes may have to run. */
    public void addGuards(PolicyKey<?, ?> type, Runnable compile) {
        int before = requestFilters.size();
        compile.run();
        requestFilters.subList(before, requestFilters.size()).forEach(filter -> guardTypes.put(filter, type));
    }

    /** Marks the place for the rate limits of other routes. The first call counts. */
    public void endRateLimits() {
        if (rateLimitsEnd < 0) {
            rateLimitsEnd = requestFilters.size();
        }
    }

    /** Called after the guards of listener and route. Moves those that need the user behind authentication. */
    public void endGuards() {
        endRateLimits();
        rateLimitsEnd -= (int) requestFilters.stream()
                .limit(rateLimitsEnd)
                .filter(RequestFilter::needsUser)
                .count();
        requestFilters.sort(Comparator.comparing(RequestFilter::needsUser));
    }

    public RoutePlan build(String label, Tally tally) {
        if (keepsBackendHead) {
            requestEdits.add(0, RequestEdit.KEEP_BACKEND_HEAD);
        }
        return new RoutePlan(
                label,
                tally,
                requestFilters,
                rateLimitsEnd,
                action,
                forwarding(requestEdits),
                responseFilters,
                Map.copyOf(guardTypes));
    }

    private Forwarding forwarding(List<RequestEdit> edits) {
        return new Forwarding(edits, bodyStages, timeouts, retries, interceptor, internalRedirect, priority, buffering);
    }
}
