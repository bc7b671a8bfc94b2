package io.millrace.bench.compare.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CostsTest {
    private final Costs costs = new Costs();

    @Test
    void addedCostsAreComparedWithTheBetterPeerWithinEachRound() {
        add(Route.BASELINE, 0, 10, 20, 30);
        add(Route.HAPROXY, 0, 40, 50, 60);
        add(Route.NGINX, 0, 22, 32, 42);
        add(Route.NAT, 1, 14, 26, 29);

        assertThat(costs.table().toString().replaceAll(" +", " "))
                .contains("ratio to nginx", "| nat | 26.00 | 4.00 | 1.00 | 0.00 | 3.00 | 2.00 to Infinity | 4.00 |");
    }

    /** Each round has two turns, of which only the second has time in processes. */
    private void add(Route route, long processMicros, long... totalMicros) {
        for (int round = 0; round < totalMicros.length; round++) {
            costs.add(route, round, new Costs.Sample(1, totalMicros[round] * 1000, 0, 0));
            costs.add(route, round, new Costs.Sample(3, totalMicros[round] * 3000, processMicros * 4000, 0));
        }
    }
}
