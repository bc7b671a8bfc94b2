package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.pool.Routing;
import io.millrace.proxy.backend.upstream.Endpoint;
import java.util.BitSet;
import org.jspecify.annotations.NullMarked;

/**
 * The routing of a pool version that a reload has replaced, for the clients that stay with it. It gets no more health
 * decisions, so it adds to its last one what its successor knows of the endpoints that both have.
 */
@NullMarked
final class InheritedRouting {

    private InheritedRouting() {}

    /** With manual failback it adds nothing, because the tier that may serve is now decided elsewhere. */
    static Routing of(Pool replaced, Routing last, Pool successor, Lanes decided) {
        BitSet keepers = (BitSet) last.keepers().clone();
        BitSet down = (BitSet) last.down().clone();
        BitSet fallback = (BitSet) last.fallback().clone();
        BitSet pending = new BitSet();
        boolean follows =
                !successor.ref().replaced() && !replaced.config().tiers().manualFailback();
        for (int member = 0; follows && member < replaced.endpoints().size(); member++) {
            Endpoint endpoint = replaced.endpoints().get(member);
            if (!successor.has(endpoint)
                    || !replaced.plan().members().get(member).open()) {
                continue;
            }
            int place = successor.placeOf(endpoint);
            pending.set(member, decided.pending(place));
            if (decided.keeps(place) && decided.contain(place)) {
                keepers.set(member);
                fallback.set(member);
                down.set(member, decided.usesDown(place));
            }
        }
        // A sticky client must not take an endpoint whose first result will never come.
        last.pending().stream()
                .filter(member -> !pending.get(member) && !fallback.get(member))
                .forEach(keepers::clear);
        return new Routing(last.mode(), last.lanes(), keepers, pending, down, fallback, last.held());
    }
}
