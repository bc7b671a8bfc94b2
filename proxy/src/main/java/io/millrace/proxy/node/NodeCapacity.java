package io.millrace.proxy.node;

import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.proxy.capacity.Demand;
import io.millrace.proxy.capacity.Situation;
import io.millrace.proxy.capacity.WhatIf;
import io.millrace.proxy.config.CapacityConfig;
import io.millrace.proxy.pool.Pool;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The capacity check of a node. Threading: any thread but a worker or the health loop. */
@NullMarked
public final class NodeCapacity {
    private final Node node;

    NodeCapacity(Node node) {
        this.node = node;
    }

    /** Predicts from the health, overrides and peak demand of this moment. */
    public WhatIf whatIf() {
        return new WhatIf(situation());
    }

    private Situation situation() {
        InForce running = node.inForce();
        Map<String, PoolStatus> statuses = new HashMap<>();
        node.health().pools().forEach(status -> statuses.put(status.name(), status));
        List<Situation.PoolState> pools = new ArrayList<>();
        for (Pool pool : running.pools()) {
            PoolStatus status = statuses.get(pool.name());
            if (status == null || !sameMembers(pool, status)) {
                return situationAfterReload();
            }
            pools.add(new Situation.PoolState(pool.config(), pool.plan(), status));
        }
        ActiveGtm gtm = node.gtmOrNull();
        CapacityConfig capacity = running.config().capacity();
        return new Situation(pools, gtm == null ? null : gtm.manager().status().table(), capacity, Demand.NONE);
    }

    /** A reload has changed the pools between the two reads. The node's lock waits for its end. */
    private Situation situationAfterReload() {
        if (Thread.holdsLock(node) || node.stage() == Node.Stage.STOPPING) {
            return new Situation(List.of(), null, node.inForce().config().capacity(), Demand.NONE);
        }
        synchronized (node) {
            return situation();
        }
    }

    private static boolean sameMembers(Pool pool, PoolStatus status) {
        return pool.plan().members().stream()
                .map(MemberPlan::name)
                .toList()
                .equals(status.members().stream()
                        .map(member -> member.plan().name())
                        .toList());
    }
}
