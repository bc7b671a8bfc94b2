package io.millrace.proxy.capacity;

import io.millrace.gtm.answer.AnswerTable;
import io.millrace.proxy.config.DrillTarget;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Predicts the effect of losses on one {@link Situation}, with the routing functions that the node itself uses. Pure. */
@NullMarked
public final class WhatIf {
    /** Which pools and policies a prediction lists, and which of them it judges. */
    enum Scope {
        /** Lists all, and judges those that lose something. */
        ALL,
        /** Lists and judges those that lose something. */
        AFFECTED,
        /** Lists and judges all. */
        PRESENT
    }

    private final List<PoolForecast> pools;
    private final @Nullable DnsForecast dns;

    public WhatIf(Situation situation) {
        pools = situation.pools().stream()
                .map(pool -> new PoolForecast(pool, situation.capacity(), situation.demand()))
                .toList();
        AnswerTable table = situation.dns();
        dns = table == null ? null : new DnsForecast(table, situation.capacity(), situation.demand());
    }

    /** Lists every pool and policy. Only those that lose something can have findings. */
    public Prediction without(Collection<? extends DrillTarget> losses) {
        return predict(losses, Scope.ALL);
    }

    /** Lists and judges every pool and policy as it is, at peak demand. */
    public Prediction present() {
        return predict(List.of(), Scope.PRESENT);
    }

    Prediction predict(Collection<? extends DrillTarget> losses, Scope scope) {
        Outcome outcome = new Outcome();
        Set<String> addressPools = new LinkedHashSet<>();
        for (DrillTarget loss : losses) {
            if (loss instanceof DrillTarget.AddressPool pool) {
                addressPools.add(pool.name());
            }
        }
        for (PoolForecast pool : pools) {
            Set<String> lost = pool.lostMembers(losses);
            if (scope != Scope.AFFECTED || !lost.isEmpty()) {
                pool.predict(lost, scope == Scope.PRESENT || !lost.isEmpty(), outcome);
            }
        }
        if (dns != null) {
            dns.predict(addressPools, scope, outcome);
        }
        return outcome.prediction(losses);
    }
}
