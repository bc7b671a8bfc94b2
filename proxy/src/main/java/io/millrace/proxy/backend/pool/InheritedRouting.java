package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.pool.Routing;
import io.millrace.healthcheck.pool.Routing.Lane;
import io.millrace.proxy.backend.upstream.Endpoint;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * The routing of a pool version that a reload has replaced, for the clients that stay with it. It gets no more health
 * decisions, so an endpoint that it shares with its successor is usable only while it is usable there.
 */
@NullMarked
final class InheritedRouting {

    private InheritedRouting() {}

    static Routing of(Pool replaced, Routing last, Pool successor, Lanes decided) {
        // With manual failback, nothing would record a failover, so its clients stay with the tier that served last.
        boolean widens = !replaced.config().tiers().manualFailback();
        BitSet keepers = (BitSet) last.keepers().clone();
        // A sticky client must not take an endpoint whose first result may never come.
        keepers.andNot(last.pending());
        BitSet pending = new BitSet();
        BitSet down = (BitSet) last.down().clone();
        BitSet fallback = widens ? (BitSet) last.fallback().clone() : new BitSet();
        BitSet closed = new BitSet();
        for (int member = 0;
                member < replaced.endpoints().size() && !successor.ref().replaced();
                member++) {
            Endpoint endpoint = replaced.endpoints().get(member);
            if (!successor.has(endpoint)) {
                continue;
            }
            int place = successor.placeOf(endpoint);
            boolean mayAdd = widens && replaced.plan().members().get(member).open();
            pending.set(member, mayAdd && decided.pending(place));
            if (!decided.keeps(place) || !decided.offers(place)) {
                closed.set(member);
                fallback.clear(member);
                keepers.set(member, keepers.get(member) && decided.keeps(place));
            } else if (mayAdd && !decided.usesDown(place)) {
                keepers.set(member);
                fallback.set(member);
                down.clear(member);
            }
        }
        List<Lane> lanes = last.lanes().stream()
                .filter(lane -> widens || lane.share() > 0)
                .map(lane -> without(lane, closed))
                .filter(lane -> lane.members().length > 0)
                .toList();
        // Spare lanes need a serving one before them.
        boolean serves = lanes.stream().anyMatch(lane -> lane.share() > 0);
        return new Routing(last.mode(), serves ? lanes : List.of(), keepers, pending, down, fallback, last.held());
    }

    private static Lane without(Lane lane, BitSet closed) {
        int[] kept = IntStream.range(0, lane.members().length)
                .filter(i -> !closed.get(lane.members()[i]))
                .toArray();
        return new Lane(
                lane.tier(),
                lane.share(),
                IntStream.of(kept).map(i -> lane.members()[i]).toArray(),
                IntStream.of(kept).map(i -> lane.weights()[i]).toArray());
    }
}
