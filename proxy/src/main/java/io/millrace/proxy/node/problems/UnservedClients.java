package io.millrace.proxy.node.problems;

import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.control.report.InForce.BoundListener;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.node.metrics.RouteTallies;
import io.millrace.proxy.node.problems.ProblemAlarms.Subject;
import io.millrace.proxy.stats.outcome.ActivityScan;
import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** All places of a node at which clients can go unserved. Threading: one thread, but any for {@link #place}. */
@NullMarked
final class UnservedClients {

    private final Episode node = new Episode(Scope.NODE, 0);
    private List<ListenerPlace> listeners = List.of();
    private final Map<String, PoolPlace> pools = new LinkedHashMap<>();
    private final Map<OutcomeCounts, Place> places = new ConcurrentHashMap<>();
    private List<Pool> activePools = List.of();
    private final ActivityScan<PoolPlace> scan = new ActivityScan<>(pool -> pool.counts);

    /** A copy of {@link #pools}' values; empty after a change. */
    private final List<PoolPlace> allPools = new ArrayList<>();

    /** Places that stay keep their history, because what is new is counted before what is gone. */
    void configure(InForce active, RouteTallies tallies) {
        ListDiff diff = ListDiff.byIdentity(activePools, active.pools());
        List<Pool> removed = diff.removed(activePools);
        List<Pool> added = diff.added(active.pools());
        activePools = active.pools();
        allPools.clear();
        if (added.stream().anyMatch(this::isRenamed)) {
            // Routes name their pools, so they leave the places before those change their names.
            listeners.forEach(place -> configure(place, null, tallies));
            removed.forEach(pool -> pools.remove(pool.name()));
        }
        added.forEach(this::add);
        List<ListenerPlace> before = listeners;
        listeners = new ArrayList<>();
        for (BoundListener bound : active.listeners()) {
            ListenerPlace place =
                    (ListenerPlace) keep(bound.listener().outcomes(), counts -> new ListenerPlace(bound.listener()));
            listeners.add(place);
            configure(place, bound.config(), tallies);
        }
        before.stream().filter(place -> release(place.counts)).forEach(place -> configure(place, null, tallies));
        for (Pool pool : removed) {
            PoolPlace place =
                    (PoolPlace) Objects.requireNonNull(place(pool.counters().outcomes()));
            if (release(place.counts)) {
                place.endpoints().forEach(each -> release(each.counts));
                pools.remove(pool.name(), place);
            }
        }
    }

    private boolean isRenamed(Pool pool) {
        return !Objects.equals(pools.get(pool.name()), place(pool.counters().outcomes()));
    }

    private void add(Pool pool) {
        PoolPlace place = (PoolPlace) keep(pool.counters().outcomes(), counts -> new PoolPlace(pool));
        place.configure(pool, each -> (EndpointPlace) keep(each.tally().outcomes(), counts -> new EndpointPlace(each)))
                .forEach(each -> release(each.counts));
        pools.put(pool.name(), place);
    }

    private void configure(ListenerPlace place, @Nullable ListenerConfig next, RouteTallies tallies) {
        ListenerConfig before = place.config;
        place.config = next;
        place.allRoutes.clear();
        ListDiff diff = ListDiff.byIdentity(
                before == null ? List.of() : before.routes(), next == null ? List.of() : next.routes());
        if (next != null) {
            use(next.pool(), next, null, 1);
            for (RouteConfig route : diff.added(next.routes())) {
                RoutePlace part = place.byLabel.computeIfAbsent(
                        route.label(),
                        label -> new RoutePlace(label, tallies.of(next, label).outcomes()));
                places.put(part.counts, part);
                part.uses++;
                route.action().pools().forEach(pool -> use(pool, next, part, 1));
            }
        }
        if (before != null) {
            use(before.pool(), before, null, -1);
            for (RouteConfig route : diff.removed(before.routes())) {
                RoutePlace part = Objects.requireNonNull(place.byLabel.get(route.label()));
                route.action().pools().forEach(pool -> use(pool, before, part, -1));
                if (--part.uses == 0) {
                    place.byLabel.remove(part.name);
                    places.remove(part.counts, part);
                }
            }
        }
    }

    private Place keep(OutcomeCounts counts, Function<OutcomeCounts, Place> create) {
        Place place = places.computeIfAbsent(counts, create);
        place.uses++;
        return place;
    }

    /** Returns whether that was its last use. */
    private boolean release(OutcomeCounts counts) {
        return places.computeIfPresent(counts, (unused, place) -> --place.uses == 0 ? null : place) == null;
    }

    private void use(@Nullable String pool, ListenerConfig listener, @Nullable RoutePlace route, int step) {
        PoolPlace place = pools.get(pool);
        if (place != null) {
            place.layer4Uses += listener.protocol().speaksHttp() ? 0 : step;
            if (route != null && step > 0) {
                place.routes.add(route);
            } else if (route != null) {
                place.routes.remove(route);
            }
        }
    }

    void onReload() {
        listeners.forEach(ListenerPlace::onReload);
    }

    @Nullable
    Place place(OutcomeCounts counts) {
        return places.get(counts);
    }

    /** Threading: any thread. */
    boolean servesNobody(Pool pool) {
        return place(pool.counters().outcomes()) instanceof PoolPlace place && place.outage.active();
    }

    /** To be called once a second. */
    List<Finding> sample(long nowNanos) {
        List<Finding> found = new ArrayList<>();
        OutcomeSnapshot all = OutcomeSnapshot.NONE;
        for (ListenerPlace listener : listeners) {
            OutcomeSnapshot second = listener.sample();
            all = second.counts().isEmpty() ? all : all.plus(second);
            listener.find(found);
        }
        node.add(all);
        if (node.active()) {
            Explanation why = Explanation.ofNode(node.cause());
            found.add(
                    0,
                    Finding.of(
                            new Subject("node:limits", "node"),
                            Severity.CRITICAL,
                            "this node turns clients away: " + why.cause(),
                            why.advice()));
        }
        if (allPools.isEmpty()) {
            allPools.addAll(pools.values());
            scan.restart();
        }
        scan.run(allPools, index -> {
            Finding finding = allPools.get(index).sample(nowNanos);
            if (finding != null) {
                found.add(finding);
            }
            return !allPools.get(index).atRest();
        });
        return found;
    }
}
