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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** All places of a node at which clients can go unserved. Threading: one thread, but any for {@link #place}. */
@NullMarked
final class UnservedClients {

    private final Episode node = new Episode(Scope.NODE, 0);
    private final List<ListenerPlace> listeners = new ArrayList<>();
    private final Map<String, PoolPlace> pools = new LinkedHashMap<>();
    private final Map<OutcomeCounts, Place> places = new ConcurrentHashMap<>();
    private long version;

    /** Places that stay keep their history. */
    void configure(InForce active, RouteTallies tallies) {
        version++;
        active.pools().forEach(this::configure);
        if (pools.size() > active.pools().size()) {
            pools.values().removeIf(place -> place.version != version);
        }
        listeners.clear();
        for (BoundListener bound : active.listeners()) {
            Listener listener = bound.listener();
            ListenerPlace place = (ListenerPlace) keep(listener.outcomes(), counts -> new ListenerPlace(listener));
            listeners.add(place);
            place.routes.clear();
            ListenerConfig config = bound.config();
            use(config.pool(), config, null);
            for (RouteConfig route : config.routes()) {
                OutcomeCounts ofRoute = tallies.of(config, route.label()).outcomes();
                Place known = places.get(ofRoute);
                if (known == null || known.version != version) {
                    RoutePlace part = (RoutePlace) keep(ofRoute, counts -> new RoutePlace(route.label(), counts));
                    place.routes.add(part);
                    route.action().pools().forEach(pool -> use(pool, config, part));
                }
            }
        }
        places.values().removeIf(place -> place.version != version);
    }

    private void configure(Pool pool) {
        PoolPlace place = pools.get(pool.name());
        if (place == null || !place.isOf(pool)) {
            place = (PoolPlace) keep(pool.counters().outcomes(), counts -> new PoolPlace(pool));
            place.configure(
                    pool,
                    pool.endpoints().stream()
                            .distinct()
                            .map(each ->
                                    (EndpointPlace) keep(each.tally().outcomes(), counts -> new EndpointPlace(each)))
                            .toList());
            pools.put(pool.name(), place);
        }
        place.keep(version);
    }

    private Place keep(OutcomeCounts counts, Function<OutcomeCounts, Place> create) {
        Place place = places.computeIfAbsent(counts, create);
        place.version = version;
        return place;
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
