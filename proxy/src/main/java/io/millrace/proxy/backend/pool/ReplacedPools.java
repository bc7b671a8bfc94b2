package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.pool.Routing;
import io.millrace.healthcheck.pool.Routing.Lane;
import io.millrace.proxy.backend.upstream.Endpoint;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Earlier versions of a pool that were replaced while clients waited for first health check results. Those clients
 * keep the version they began with, which gets no more routings, so its successor passes the results on.
 *
 * <p>Threading: immutable. Limits: the newest {@value #LIMIT} versions.
 */
@NullMarked
record ReplacedPools(List<Pool> pools) {

    static final ReplacedPools NONE = new ReplacedPools(List.of());

    private static final int LIMIT = 8;

    ReplacedPools plus(Pool newest) {
        return new ReplacedPools(
                Stream.concat(Stream.of(newest), pools.stream()).limit(LIMIT).toList());
    }

    /** Routes each earlier version as far as it shares endpoints with the routing's own {@code endpoints}. */
    void route(Routing routing, List<Endpoint> endpoints) {
        pools.forEach(pool -> pool.routeThisVersion(translate(routing, endpoints, pool.endpoints())));
    }

    private static Routing translate(Routing routing, List<Endpoint> from, List<Endpoint> to) {
        Map<Endpoint, Integer> places = new HashMap<>();
        for (int place = 0; place < to.size(); place++) {
            places.put(to.get(place), place);
        }
        int[] placeOf = from.stream()
                .mapToInt(endpoint -> places.getOrDefault(endpoint, -1))
                .toArray();
        List<Lane> lanes = new ArrayList<>();
        for (Lane lane : routing.lanes()) {
            Map<Integer, Integer> weights = new TreeMap<>();
            for (int i = 0; i < lane.members().length; i++) {
                weights.put(placeOf[lane.members()[i]], lane.weights()[i]);
            }
            weights.remove(-1);
            // Without a serving lane before it, a spare lane would get all the traffic.
            if (!weights.isEmpty() && (lane.share() > 0 || !lanes.isEmpty())) {
                lanes.add(new Lane(
                        lane.tier(),
                        lane.share(),
                        toArray(weights.keySet().stream()),
                        toArray(weights.values().stream())));
            }
        }
        BitSet keepers = new BitSet();
        routing.keepers().stream()
                .map(member -> placeOf[member])
                .filter(place -> place >= 0)
                .forEach(keepers::set);
        return new Routing(routing.mode(), lanes, keepers);
    }

    private static int[] toArray(Stream<Integer> numbers) {
        return numbers.mapToInt(Integer::intValue).toArray();
    }
}
