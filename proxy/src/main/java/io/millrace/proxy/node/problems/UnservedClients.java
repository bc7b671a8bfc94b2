package io.millrace.proxy.node.problems;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.control.report.InForce.BoundListener;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.node.metrics.RouteTallies;
import io.millrace.proxy.node.problems.ProblemAlarms.Subject;
import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import io.millrace.proxy.traffic.listener.Listener;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** All places of a node at which clients can go unserved. Threading: one thread, but any for {@link #place}. */
@NullMarked
final class UnservedClients {

    private final Episode node = new Episode(Scope.NODE, 0);
    private final List<ListenerPlace> listeners = new ArrayList<>();
    private final Map<String, PoolPlace> pools = new LinkedHashMap<>();
    private volatile Map<OutcomeCounts, Place> places = Map.of();

    /** Places that stay keep their history. */
    void configure(InForce active, RouteTallies tallies) {
        Map<OutcomeCounts, Place> next = new HashMap<>();
        pools.clear();
        for (Pool pool : active.pools()) {
            PoolPlace place = (PoolPlace) keep(next, pool.counters().outcomes(), counts -> new PoolPlace(pool));
            place.configure(
                    pool,
                    pool.endpoints().stream()
                            .distinct()
                            .map(each -> (EndpointPlace)
                                    keep(next, each.tally().outcomes(), counts -> new EndpointPlace(each)))
                            .toList());
            pools.put(pool.name(), place);
        }
        listeners.clear();
        for (BoundListener bound : active.listeners()) {
            Listener listener = bound.listener();
            ListenerPlace place =
                    (ListenerPlace) keep(next, listener.outcomes(), counts -> new ListenerPlace(listener));
            listeners.add(place);
            place.routes.clear();
            ListenerConfig config = bound.config();
            use(config.pool(), config, null);
            for (RouteConfig route : config.routes()) {
                OutcomeCounts ofRoute = tallies.of(config, route.label()).outcomes();
                if (!next.containsKey(ofRoute)) {
                    RoutePlace part = (RoutePlace) keep(next, ofRoute, counts -> new RoutePlace(route.label(), counts));
                    place.routes.add(part);
                    route.action().pools().forEach(pool -> use(pool, config, part));
                }
            }
        }
        places = next;
    }

    private Place keep(Map<OutcomeCounts, Place> next, OutcomeCounts counts, Function<OutcomeCounts, Place> create) {
        return next.computeIfAbsent(
                counts, key -> Objects.requireNonNullElseGet(places.get(key), () -> create.apply(key)));
    }

    private void use(@Nullable String pool, ListenerConfig listener, @Nullable RoutePlace route) {
        PoolPlace place = pools.get(pool);
        if (place != null) {
            place.layer4 |= !listener.protocol().speaksHttp();
            if (route != null) {
                place.routes.add(route);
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
        for (PoolPlace pool : pools.values()) {
            Finding finding = pool.sample(nowNanos);
            if (finding != null) {
                found.add(finding);
            }
        }
        return found;
    }
}
