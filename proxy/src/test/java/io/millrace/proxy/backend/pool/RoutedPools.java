package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.pool.PoolHealth;
import org.jspecify.annotations.NullMarked;

/** Stands in for the health thread, in tests that pick from a pool. */
@NullMarked
public final class RoutedPools {

    private RoutedPools() {}

    /** Gives each new version the routing that it has before any check result. */
    public static Pools of(Pools pools) {
        pools.created().forEach(pool -> pool.route(PoolHealth.initial(pool.plan())));
        return pools;
    }
}
