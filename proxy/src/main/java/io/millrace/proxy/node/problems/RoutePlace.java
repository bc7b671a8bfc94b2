package io.millrace.proxy.node.problems;

import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import org.jspecify.annotations.NullMarked;

/** A route. Its {@link #episode} finds the failure of a route that is too small to show in its pool's figures. */
@NullMarked
final class RoutePlace extends Place {

    final String name;
    final Episode local = new Episode(Scope.ROUTE, 0.01);
    final Refusals refusals = new Refusals();

    RoutePlace(String name, OutcomeCounts counts) {
        super(counts, Scope.POOL, 0.8);
        this.name = name;
    }

    @Override
    boolean atRest() {
        return super.atRest() && local.atRest() && refusals.atRest();
    }

    void sample() {
        OutcomeSnapshot second = advance();
        episode.add(second);
        local.add(second);
        refusals.add(second, recent());
    }
}
