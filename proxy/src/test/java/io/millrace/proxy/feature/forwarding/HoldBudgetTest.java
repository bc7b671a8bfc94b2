package io.millrace.proxy.feature.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class HoldBudgetTest {
    @Test
    void eachEndpointHasItsOwnLimitInEachPeriod() {
        HoldBudget budget = new HoldBudget();
        InetSocketAddress busy = new InetSocketAddress(1);
        assertThat(IntStream.range(0, 65_000).filter(millis -> budget.take(busy, millis)))
                .hasSize(HoldBudget.PER_PERIOD);
        assertThat(budget.take(new InetSocketAddress(2), 64_999)).isTrue();
        assertThat(budget.take(busy, 65_000)).isTrue();
    }
}
