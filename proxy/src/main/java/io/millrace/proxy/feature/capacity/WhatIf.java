package io.millrace.proxy.feature.capacity;

import io.millrace.gtm.answer.AnswerTable;
import io.millrace.proxy.feature.links.LinkHeadroom;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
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
        /** Lists and judges those that a single loss affects. */
        AFFECTED,
        /** Lists and judges all. */
        PRESENT
    }

    private final List<PoolForecast> pools;
    private final Map<String, List<PoolForecast>> poolsByZone = new LinkedHashMap<>();
    private final @Nullable DnsForecast dns;
    private final LinkHeadroom links;

    public WhatIf(Situation situation) {
        pools = situation.pools().stream()
                .map(pool -> new PoolForecast(pool, situation.capacity(), situation.demand(), situation.learned()))
                .toList();
        for (PoolForecast pool : pools) {
            pool.zones()
                    .forEach(zone -> poolsByZone
                            .computeIfAbsent(zone, none -> new ArrayList<>())
                            .add(pool));
        }
        links = situation.links();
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

    /** For each address pool that gets more answers than in normal operation, the longest TTL among them in seconds. */
    public static Map<String, Integer> receivingFailover(AnswerTable table) {
        return DnsForecast.receivingFailover(table);
    }

    /** What the N-1 check takes away, one at a time: each zone in all its pools, and each address pool and link in use. */
    List<DrillTarget> singleLosses() {
        List<DrillTarget> losses = new ArrayList<>();
        poolsByZone.keySet().forEach(zone -> losses.add(new DrillTarget.Zone(null, zone)));
        if (dns != null) {
            dns.addressPools().forEach(pool -> losses.add(new DrillTarget.AddressPool(pool)));
        }
        links.activeLinks().forEach(link -> losses.add(new DrillTarget.Link(link)));
        return losses;
    }

    /** Lists only what the loss affects. */
    Prediction withoutOne(DrillTarget loss) {
        return predict(List.of(loss), Scope.AFFECTED);
    }

    /** Spares the N-1 check a search of all endpoints for each loss. */
    private List<PoolForecast> candidates(Collection<? extends DrillTarget> losses, Scope scope) {
        DrillTarget loss = scope == Scope.AFFECTED ? losses.iterator().next() : null;
        if (loss instanceof DrillTarget.Zone zone) {
            return poolsByZone.getOrDefault(zone.zone(), List.of());
        }
        return loss instanceof DrillTarget.AddressPool ? List.of() : pools;
    }

    private Prediction predict(Collection<? extends DrillTarget> losses, Scope scope) {
        Outcome outcome = new Outcome();
        Set<String> addressPools = new LinkedHashSet<>();
        for (DrillTarget loss : losses) {
            if (loss instanceof DrillTarget.AddressPool pool) {
                addressPools.add(pool.name());
            }
        }
        LinkForecast ofLinks = new LinkForecast(links, losses);
        if (scope == Scope.PRESENT) {
            ofLinks.present(outcome);
        } else {
            ofLinks.predict(outcome);
        }
        List<DrillTarget> withZones = new ArrayList<>(losses);
        withZones.addAll(ofLinks.cutOffZones());
        for (PoolForecast pool : candidates(losses, scope)) {
            Set<String> lost = pool.lostMembers(withZones);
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
