package io.millrace.proxy.node.problems;

import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.node.problems.ProblemAlarms.Subject;
import io.millrace.proxy.stats.outcome.Cause;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A pool. It has at most one problem, which names the endpoint, zone or route if the trouble is only there. */
@NullMarked
final class PoolPlace extends Place {

    /** Has a place once for each route that shares it. */
    final List<RoutePlace> routes = new ArrayList<>(1);

    /** How many TCP or UDP listeners and routes use it. */
    int layer4Uses;

    final ServiceOutage outage;

    private Pool pool;
    private List<EndpointPlace> endpoints = List.of();

    PoolPlace(Pool pool) {
        super(pool.counters().outcomes(), Scope.POOL, 0.01);
        this.pool = pool;
        this.outage = new ServiceOutage(pool.counters().census());
    }

    /** Follows a version of the pool. Returns the places of the endpoints that {@code placeOf} replaces or that are gone. */
    List<EndpointPlace> configure(Pool next, Function<Endpoint, EndpointPlace> placeOf) {
        ListDiff diff = ListDiff.of(endpoints.isEmpty() ? List.of() : pool.endpoints(), next.endpoints());
        List<EndpointPlace> removed = diff.removed(endpoints);
        pool = next;
        endpoints =
                diff.carry(endpoints, index -> placeOf.apply(next.endpoints().get(index)));
        return removed;
    }

    List<EndpointPlace> endpoints() {
        return endpoints;
    }

    @Nullable
    Finding sample(long nowNanos) {
        Finding found = find(nowNanos);
        outage.sample(found != null, recent());
        return found;
    }

    @Override
    boolean atRest() {
        return super.atRest()
                && mark == null
                && !outage.active()
                && endpoints.stream().allMatch(Place::atRest);
    }

    private @Nullable Finding find(long nowNanos) {
        boolean wasActive = episode.active();
        episode.add(advance());
        boolean hangs = false;
        for (EndpointPlace each : endpoints) {
            each.sample(nowNanos);
            hangs |= each.hangs();
        }
        if (wasActive && !episode.active()) {
            // A part that has lost its traffic cannot show its own recovery.
            parts().forEach(part -> part.episode.endIfQuiet());
        }
        if (episode.active()) {
            return unserved(episode, false);
        }
        if (!idle() && Scope.POOL.count(recent()) > 0) {
            Place part =
                    parts().filter(each -> each.episode.active()).findFirst().orElse(null);
            if (part != null) {
                return unserved(part.episode, true);
            }
        }
        if (hangs && recent().count(Cause.CANCELLED) <= recent().count(Cause.SERVED)) {
            mark(new Mark("requests hang", Severity.CRITICAL), EndpointPlace::hangs);
            String what = where(each -> each.hangs() ? 1 : 0) + ": requests pile up without a response for over 10 s";
            return finding("failures ", Severity.CRITICAL, what, explain(Cause.SLOW_RESPONSE));
        }
        if (mark != null) {
            mark(null, each -> false);
        }
        return null;
    }

    private Stream<Place> parts() {
        return Stream.concat(endpoints.stream(), routes.stream());
    }

    /** @param partial whether the episode is that of an endpoint or a route */
    private Finding unserved(Episode of, boolean partial) {
        Cause cause = of.cause();
        if (cause.equals(Cause.STALE)) {
            mark(new Mark("served stale", Severity.WARNING), each -> false);
            return finding("cache of ", Severity.WARNING, "", explain(cause));
        }
        String words = cause.word().equals("overloaded") ? "overloaded" : "clients unserved";
        mark(new Mark(words, Severity.CRITICAL), each -> each.episode.active());
        ToLongFunction<Place> blame =
                each -> partial ? (each.episode == of ? 1 : 0) : each.recent().count(cause);
        String route = only(routes, each -> ", route " + each.name, blame);
        // A route is not to blame for being the only one in use.
        boolean othersServe = routes.stream().anyMatch(each -> !each.idle() && blame.applyAsLong(each) == 0);
        String what = where(blame) + (othersServe ? route : "") + ": " + of.percent()
                + (partial ? " of its" : " of the pool's") + " clients go unserved";
        return finding("failures ", Severity.CRITICAL, what, explain(cause));
    }

    private void mark(@Nullable Mark next, Predicate<EndpointPlace> affected) {
        mark = next;
        endpoints.forEach(each -> each.mark = affected.test(each) ? next : null);
    }

    private String where(ToLongFunction<? super EndpointPlace> blame) {
        return only(endpoints, each -> ", zone " + each.endpoint.identity().zone(), blame)
                + only(
                        endpoints,
                        each -> ", endpoint " + each.endpoint.identity().hostAndPort(),
                        blame);
    }

    /** The one name of several that has over nine tenths of the blame, or an empty string. */
    private static <T> String only(List<T> parts, Function<T, String> name, ToLongFunction<? super T> blame) {
        Map<String, Long> sums = parts.stream().collect(Collectors.groupingBy(name, Collectors.summingLong(blame)));
        long total = parts.stream().mapToLong(blame).sum();
        return sums.entrySet().stream()
                .filter(entry -> sums.size() > 1 && 10 * entry.getValue() > 9 * total)
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse("");
    }

    private Explanation explain(Cause cause) {
        return Explanation.ofPool(cause, pool.config(), layer4Uses > 0, hasIdleBackup());
    }

    private boolean hasIdleBackup() {
        int lastUsed = endpoints.stream()
                .filter(each -> !each.idle())
                .mapToInt(each -> pool.tierOf(each.endpoint))
                .max()
                .orElse(0);
        return pool.endpoints().stream().anyMatch(each -> pool.tierOf(each) > lastUsed && pool.keeps(each));
    }

    private Finding finding(String kind, Severity severity, String what, Explanation why) {
        String name = pool.name();
        return new Finding(
                kind + name,
                new Subject(name, name),
                severity,
                name,
                "pool " + name + what + ": " + why.cause(),
                why.advice());
    }
}
