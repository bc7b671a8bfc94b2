package io.millrace.proxy.feature.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.AdminState;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.ViaConfig;
import io.millrace.proxy.testing.TestNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class ReportTest {

    private static final PoolConfig POOL = TestNode.config(1, """
                    listeners: [ { name: web, bind: "127.0.0.1:8080", protocol: http, pool: p } ]
                    pools: [ { name: p, zones: [ { name: z0, endpoints: [ "10.0.0.3:80" ] } ] } ]
                    """).pools().getFirst();

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void changesGiveTheSetAndThePoolOfAFreshComputation(int seed) {
        Random random = new Random(seed);
        Report report = new Report();
        FilledPool pool = emptyPool();
        List<Instance> reported = new ArrayList<>();
        List<Instance> set = List.of();
        for (int step = 0; step < 600; step++) {
            for (int change = random.nextInt(3); change >= 0; change--) {
                edit(reported, random);
                var unused = report.replace(List.copyOf(reported));
            }

            List<Instance> next = report.sortedSetAfter(set);

            assertThat(next).as("step %d", step).isEqualTo(EndpointSets.next(set, reported, true));
            assertThat(pool.with(next))
                    .as("step %d", step)
                    .isEqualTo(emptyPool().with(next));
            // A set can be refused.
            set = random.nextInt(20) == 0 ? set : next;
        }
    }

    @Test
    void aPoolKeepsTheObjectsOfUnchangedEndpoints() {
        List<Instance> set = IntStream.range(10, 20)
                .mapToObj(host -> instance(host, 1, "z1", Instance.State.READY))
                .toList();
        FilledPool pool = emptyPool();
        PoolConfig before = pool.with(set);

        assertThat(pool.with(set)).isSameAs(before);
        assertThat(pool.with(set.subList(1, 10)).zones().get(1).endpoints().getLast())
                .isSameAs(before.zones().get(1).endpoints().getLast());
    }

    private static FilledPool emptyPool() {
        return new FilledPool(
                POOL, Map.of("z0", new DiscoveryConfig.ListedZone(false, AdminState.DRAINING)), ViaConfig.NONE);
    }

    /** Duplicate addresses and heavy weights come now and then, and do not last. */
    private static void edit(List<Instance> reported, Random random) {
        Instance next = instance(
                1 + random.nextInt(60),
                random.nextInt(150) == 0 ? 1_000 : 1 + random.nextInt(3),
                "z" + random.nextInt(3),
                List.of(Instance.State.values())
                        .get(random.nextBoolean() ? 0 : random.nextInt(Instance.State.values().length)));
        if (random.nextInt(150) > 0) {
            reported.removeIf(each -> each.address().equals(next.address()));
        }
        if (random.nextInt(4) > 0) {
            reported.add(random.nextInt(reported.size() + 1), next);
        }
    }

    private static Instance instance(int host, int weight, String zone, Instance.State state) {
        return Instance.of(Objects.requireNonNull(Instance.address("10.0.0." + host, 80)), weight, zone, state);
    }
}
