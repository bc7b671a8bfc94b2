package io.millrace.proxy.feature.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.overload.LearnedLimit;
import io.millrace.proxy.backend.overload.LimitState;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.node.InProcessUpgrade;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.UpgradedNode;
import io.millrace.proxy.testing.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Learned limits through the changes of a running node, as its status and metrics show them. */
class LearnedLimitsIT {
    private static final LimitState LEARNED = new LimitState(true, 6, 100_000_000, 40);
    private static final String FILE = """
            listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: web } ]
            pools: [ { name: web, overload: on, zones: [ { name: a, endpoints: [ 127.0.0.1:9 ] } ] } ]
            """;

    private static LearnedLimit limit(Node node) {
        return node.context().active().pools().get(0).endpoints().get(0).learnedLimit();
    }

    @Test
    void followTheirAddressThroughReloads() throws Exception {
        OverloadStatusMember status = new OverloadStatusMember();
        try (TestNode node = TestNode.start(FILE)) {
            limit(node.node()).restore(LEARNED, NanoClock.now());
            node.reload(FILE.replace("name: a", "name: b"));
            assertThat(node.meter("millrace.overload.limit", "zone", "b")).isEqualTo(6);
            node.reload(FILE.replace(":9", ":7"));
            assertThat(node.meter("millrace.overload.limit")).isZero();
            node.reload(FILE);
            assertThat(node.meter("millrace.overload.enforced")).isEqualTo(1);
            assertThat(status.table(status.read(node.node().context())).get(1).text())
                    .matches("web +1 endpoint limited +6( +0){5}");

            node.reload(FILE.replace("overload: on", "overload: off"));
            assertThat(status.read(node.node().context())).isNull();
            assertThat(node.node()
                            .context()
                            .metrics()
                            .find("millrace.overload.limit")
                            .meters())
                    .isEmpty();
        }
    }

    @Test
    void passToTheSuccessorAsTheyAreAtTheHandover(@TempDir Path directory) throws Exception {
        try (UpgradedNode node = new UpgradedNode(directory, "node: { name: test, workers: 1 }\n" + FILE)) {
            LimitState earlier = new LimitState(false, 3, 90_000_000, 30);
            limit(node.node()).restore(earlier, NanoClock.now());
            InProcessUpgrade upgrade = node.begin();
            assertThat(limit(upgrade.successor()).state(NanoClock.now())).isEqualTo(earlier);
            limit(node.node()).restore(LEARNED, NanoClock.now());
            node.finish(upgrade);
            assertThat(limit(node.node()).state(NanoClock.now())).isEqualTo(LEARNED);
        }
    }

    @ParameterizedTest
    @CsvSource({"5, true, 6", "60, false, 6", "901, false, 0"})
    void fadeWhileTheirEndpointIsAbsent(long seconds, boolean enforced, int limit) {
        LimitMemory memory = new LimitMemory();
        memory.inherit(List.of(new LimitMemory.Saved(new LimitMemory.Server("web", "127.0.0.1:9"), LEARNED)), 0);
        Pools pools = Pools.none(1, 0).next(TestNode.config(1, FILE).pools(), null, Map.of());
        long nowNanos = TimeUnit.SECONDS.toNanos(seconds);
        memory.follow(pools.retired(), pools.created(), nowNanos);
        assertThat(pools.endpoints().get(0).learnedLimit().state(nowNanos))
                .extracting(LimitState::enforced, LimitState::limit)
                .containsExactly(enforced, limit);
    }
}
