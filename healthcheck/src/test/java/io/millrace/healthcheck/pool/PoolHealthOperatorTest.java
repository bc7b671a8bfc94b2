package io.millrace.healthcheck.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.PassOver;
import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.outlier.OutlierPolicy;
import io.millrace.healthcheck.outlier.Passage;
import io.millrace.healthcheck.outlier.Traffic;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Endpoints that an operator takes out for a while and nobody probes. */
class PoolHealthOperatorTest {

    private static final long START = Long.MAX_VALUE - 5;
    private static final int LIMIT = 5;
    private static final OutlierPolicy EJECTION = new OutlierPolicy(
            LIMIT, 0, 0, 1, 0, 1, 1, 1, Duration.ofSeconds(10), Duration.ofSeconds(30), Duration.ofSeconds(300), 50);

    private final Traffic traffic = new Traffic(1);
    private final List<MemberPlan> members = List.of(member("mended", traffic), member("other", new Traffic(1)));
    private final PoolHealth pool = new PoolHealth(
            plan(members),
            new PoolHealth.Surroundings(new Journal(() -> Instant.EPOCH), null, check -> {}, new HoldTable(), 1),
            START);

    private static MemberPlan member(String name, Traffic traffic) {
        return new MemberPlan(name, "a", 0, 1, AdminState.READY, null, new PassOver(), traffic);
    }

    private static PoolPlan plan(List<MemberPlan> members) {
        return new PoolPlan("web", null, MonitorRig.TIERS, Duration.ZERO, EJECTION, members);
    }

    private void fail(int times) {
        Passage passage = new Passage();
        for (int i = 0; i < times; i++) {
            passage.begin(traffic, 0, START);
            passage.failed(START);
        }
        pool.failuresInARow(pool.members().get(0), START);
    }

    @ParameterizedTest
    @CsvSource({"DRAINING, 1", "MAINTENANCE, 1", "READY, 0"})
    void whoGetsTrafficAgainIsNotJudgedByWhatItFailedBefore(AdminState state, int weight) {
        fail(LIMIT - 1);
        pool.apply(plan(List.of(members.get(0).with(state, weight), members.get(1))), List.of(), START);
        pool.apply(plan(members), List.of(), START);
        fail(LIMIT - 1);
        assertEquals(Ejection.NONE, pool.members().get(0).ejection());
        fail(1);
        assertEquals(Ejection.ENDPOINT, pool.members().get(0).ejection());
    }

    @Test
    void anyOtherChangeLeavesTheFailuresInARowAsTheyAre() {
        fail(LIMIT - 1);
        pool.apply(plan(List.of(members.get(0).with(AdminState.READY, 2), members.get(1))), List.of(), START);
        fail(1);
        assertEquals(Ejection.ENDPOINT, pool.members().get(0).ejection());
    }
}
