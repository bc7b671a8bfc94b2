package io.millrace.proxy.backend.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.pool.PoolHealth;
import io.millrace.proxy.testing.TestNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReplacedPoolsTest {
    private static Pools withWeight(Pools before, int weight) {
        String text = """
                listeners: [ { name: db, bind: "127.0.0.1:0", protocol: tcp, pool: app } ]
                pools: [ { name: app, endpoints: [ { address: "127.0.0.1:5432", weight: %d } ] } ]
                """.formatted(weight);
        return before.next(TestNode.config(1, text).pools(), null, Map.of());
    }

    /** If each version passed a routing on to its own predecessors, every reload would double the work. */
    @Test
    void aRoutingReachesOnlyTheNewestVersionsWhileClientsWait() {
        Pools pools = withWeight(Pools.none(1, 1), 1);
        pools.named("app").counters().connectsWaiting().incrementAndGet();
        List<Pool> versions = new ArrayList<>();
        for (int weight = 2; weight <= 13; weight++) {
            versions.add(pools.named("app"));
            pools = withWeight(pools, weight);
        }
        List<Lanes> before = versions.stream().map(Pool::lanes).toList();

        Pool current = pools.named("app");
        current.route(PoolHealth.initial(current.plan()));

        List<Lanes> after = versions.stream().map(Pool::lanes).toList();
        assertThat(after.subList(0, 4)).isEqualTo(before.subList(0, 4));
        assertThat(after.subList(4, 12)).doesNotContainAnyElementsOf(before);
    }
}
