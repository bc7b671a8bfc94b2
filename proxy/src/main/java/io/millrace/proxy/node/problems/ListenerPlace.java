package io.millrace.proxy.node.problems;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.WhenFull;
import io.millrace.proxy.control.report.ListenerReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.node.problems.ProblemAlarms.Subject;
import io.millrace.proxy.stats.outcome.ActivityScan;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import io.millrace.proxy.traffic.listener.Listener;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A listener: its limits, and what its routes fail or refuse by themselves. */
@NullMarked
final class ListenerPlace extends Place {

    private static final OutcomeSnapshot WAITING = new OutcomeSnapshot(Map.of(Cause.LISTENER_FULL, 1L));
    private static final Cause ACCEPT_FAILED = new Cause(Outcome.SHED, "out_of_resources");

    final Map<String, RoutePlace> byLabel = new LinkedHashMap<>();

    /** Null before its first configuration and after its last. */
    @Nullable
    ListenerConfig config;

    /** A copy of {@link #byLabel}'s values; empty after a change. */
    final List<RoutePlace> allRoutes = new ArrayList<>();

    /** Those that are not at rest. */
    private final List<RoutePlace> routes = new ArrayList<>();

    private final ActivityScan<RoutePlace> scan = new ActivityScan<>(route -> route.counts);

    private final Listener listener;
    private final Refusals refusals = new Refusals();

    ListenerPlace(Listener listener) {
        super(listener.outcomes(), Scope.LISTENER, 0);
        this.listener = listener;
    }

    void onReload() {
        refusals.onReload();
        routes.forEach(route -> route.refusals.onReload());
    }

    /** Returns the last second's outcomes. Clients that wait in the kernel have none, so signs of them stand in. */
    OutcomeSnapshot sample() {
        OutcomeSnapshot second = advance();
        episode.add(listener.paused() ? second.plus(WAITING) : second);
        refusals.add(second, recent());
        if (allRoutes.isEmpty()) {
            allRoutes.addAll(byLabel.values());
            scan.restart();
        }
        routes.clear();
        scan.run(allRoutes, index -> {
            RoutePlace route = allRoutes.get(index);
            route.sample();
            if (!route.atRest()) {
                routes.add(route);
            }
            return !route.atRest();
        });
        long failedAccepts = listener.failedAccepts().sumThenReset();
        return failedAccepts == 0 ? second : second.plus(new OutcomeSnapshot(Map.of(ACCEPT_FAILED, failedAccepts)));
    }

    void find(List<Finding> found) {
        if (episode.active()) {
            Finding limit = finding("limit", ": ", Explanation.ofListener(episode.cause(), listener));
            boolean waits = episode.cause().equals(Cause.LISTENER_FULL)
                    && listener.settings().whenFull() == WhenFull.WAIT;
            found.add(waits ? limit.withId(ListenerReport.pausedProblem(listener.name())) : limit);
        }
        findInRoutes("failures", route -> route.local.active() ? route.local : null, found);
        Episode refusing = refusals.active();
        if (!findInRoutes("refusals", route -> route.refusals.active(), found) && refusing != null) {
            found.add(finding("refusals", "", refusing));
        }
    }

    /** Routes often share a policy, so one problem stands for all of them. */
    private boolean findInRoutes(String kind, Function<RoutePlace, @Nullable Episode> active, List<Finding> found) {
        for (RoutePlace route : routes) {
            Episode first = active.apply(route);
            if (first != null) {
                long more = routes.stream()
                                .filter(each -> active.apply(each) != null)
                                .count()
                        - 1;
                found.add(finding(kind, ", route " + route.name + (more == 0 ? "" : " and " + more + " more"), first));
                return true;
            }
        }
        return false;
    }

    private Finding finding(String kind, String where, Episode of) {
        String share = ": " + of.percent() + " of the clients go unserved: ";
        return finding(kind, where + share, Explanation.ofRoute(of.cause()));
    }

    private Finding finding(String kind, String detail, Explanation why) {
        return Finding.of(
                new Subject("listener:" + listener.name(), kind),
                Severity.CRITICAL,
                "listener " + listener.name() + detail + why.cause(),
                why.advice());
    }
}
