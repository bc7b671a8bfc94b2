package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.pool.Routing;
import io.millrace.healthcheck.pool.Routing.Lane;
import io.millrace.proxy.backend.upstream.Endpoint;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The routing of a pool version that a reload has replaced, for the clients that stay with it. It gets no more health
 * decisions, so it adds to its last one what its successor knows of the endpoints that both have.
 */
@NullMarked
final class InheritedRouting {

    private InheritedRouting() {}

    static Routing of(Pool replaced, Routing last, Pool successor, Lanes decided) {
        BitSet keepers = (BitSet) last.keepers().clone();
        // A sticky client must not take an endpoint whose first result may never come.
        keepers.andNot(last.pending());
        if (replaced.config().tiers().manualFailback()) {
            // Nothing would record a failover, so its clients stay with the tier that served last.
            List<Lane> serving =
                    last.lanes().stream().filter(lane -> lane.share() > 0).toList();
            return new Routing(last.mode(), serving, keepers, new BitSet(), last.down(), new BitSet(), last.held());
        }
        BitSet pending = new BitSet();
        BitSet down = (BitSet) last.down().clone();
        BitSet fallback = (BitSet) last.fallback().clone();
        for (int member = 0;
                member < replaced.endpoints().size() && !successor.ref().replaced();
                member++) {
            Endpoint endpoint = replaced.endpoints().get(member);
            if (successor.has(endpoint) && replaced.plan().members().get(member).open()) {
                int place = successor.placeOf(endpoint);
                pending.set(member, decided.pending(place));
                if (decided.keeps(place) && decided.contain(place) && !decided.usesDown(place)) {
                    keepers.set(member);
                    fallback.set(member);
                    down.clear(member);
                }
            }
        }
        return new Routing(last.mode(), last.lanes(), keepers, pending, down, fallback, last.held());
    }
}
