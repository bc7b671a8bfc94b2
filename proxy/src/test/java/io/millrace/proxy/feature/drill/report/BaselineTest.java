package io.millrace.proxy.feature.drill.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.testing.TestNode;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BaselineTest {
    private final Baseline baseline = new Baseline();

    private static List<Pool> pools(int count) {
        String text = "listeners: [ { name: web, bind: '127.0.0.1:8080', protocol: http, pool: p0 } ]\npools:\n"
                + IntStream.range(0, count)
                        .mapToObj(i -> "  - { name: p" + i + ", endpoints: [ '127.0.0.1:3000' ] }\n")
                        .collect(Collectors.joining());
        Pools pools = Pools.none(1, 3).next(TestNode.config(1, text).pools(), null, Map.of());
        return IntStream.range(0, count).mapToObj(i -> pools.named("p" + i)).toList();
    }

    private long cacheHitsInNextReading(List<Pool> pools) {
        baseline.read(pools, Map.of());
        List<Counters> readings = baseline.readings();
        return readings.get(readings.size() - 1).pools().values().stream()
                .mapToLong(pool -> pool.cache.served())
                .sum();
    }

    @Test
    void cacheHitsOfOtherwiseIdlePoolsAreInTheNextReading() {
        List<Pool> pools = pools(40);
        for (int second = 0; second < 3; second++) {
            assertThat(cacheHitsInNextReading(pools)).isZero();
        }

        pools.forEach(pool -> pool.counters().countCacheServed());

        assertThat(cacheHitsInNextReading(pools)).isEqualTo(40);
    }
}
