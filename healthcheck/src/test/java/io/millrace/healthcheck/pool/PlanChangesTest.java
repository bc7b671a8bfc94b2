package io.millrace.healthcheck.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.outlier.OutlierPolicy;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import io.millrace.healthcheck.tier.TierPolicy;
import io.millrace.healthcheck.tier.TierPolicy.MinAvailable;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A pool that was reached by changes settles where a pool that starts with its last plan does. */
@NullMarked
class PlanChangesTest {

    private static final int NAMES = 12;
    private static final Duration SETTLED = Duration.ofSeconds(8);
    private static final TierPolicy NO_HOLD_DOWN = new TierPolicy(
            1.4, new MinAvailable(1, false), Duration.ZERO, 100, Duration.ofMillis(100), false, 50, false);
    private static final OutlierPolicy EJECTION = new OutlierPolicy(
            5, 5, 50, 50, 3, 50, 3, 5, Duration.ofSeconds(1), Duration.ofSeconds(30), Duration.ofMinutes(5), 10);

    /** Members with one target share their check; there is none for a negative one. */
    private record Listed(String name, int tier, int weight, AdminState state, int target) {

        static Listed random(String name, Random random) {
            AdminState state = List.of(AdminState.values()).get(random.nextInt(4) == 0 ? random.nextInt(3) : 0);
            return new Listed(name, random.nextInt(2), random.nextInt(4), state, random.nextInt(-1, 8));
        }

        MemberPlan in(MonitorRig rig) {
            return rig.member(name, tier, target < 0 ? null : MonitorRig.check("t" + target))
                    .with(state, weight);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6})
    void changesEndWhereAFreshStartDoes(int seed) {
        Random random = new Random(seed);
        MonitorRig edited = rig(seed);
        List<Listed> listed = new ArrayList<>();
        for (int step = 0; step < 25; step++) {
            for (int change = random.nextInt(4); change >= 0; change--) {
                edit(listed, random);
                edited.apply(plan(edited, listed));
                edited.run(Duration.ofMillis(random.nextInt(3) * 200L));
            }
            MonitorRig fresh = rig(seed);
            fresh.apply(plan(fresh, listed));
            edited.run(SETTLED);
            fresh.run(SETTLED);

            assertThat(members(edited)).as("step %d", step).isEqualTo(members(fresh));
            assertThat(edited.routing).as("step %d", step).isEqualTo(fresh.routing);
            assertThat(edited.monitor.checks().checks())
                    .isEqualTo(fresh.monitor.checks().checks());
        }
    }

    private static MonitorRig rig(int seed) {
        MonitorRig rig = new MonitorRig(20);
        rig.kill("t0");
        rig.kill("t1");
        if (seed % 2 == 0) {
            Origin origin = new Origin("alice", "10.0.0.9", "", Instant.EPOCH);
            rig.monitor.setOverrides(
                    List.of(
                            new AdminOverride(Scope.ofMember("web", "m1"), AdminState.DRAINING, null, origin, null),
                            new AdminOverride(Scope.ofMember("web", "m2"), null, 7, origin, null)),
                    "a test");
        }
        return rig;
    }

    private static void edit(List<Listed> listed, Random random) {
        String name = "m" + random.nextInt(NAMES);
        int at = listed.stream().map(Listed::name).toList().indexOf(name);
        if (at < 0) {
            listed.add(random.nextInt(listed.size() + 1), Listed.random(name, random));
            return;
        }
        switch (random.nextInt(4)) {
            case 0 -> listed.remove(at);
            case 1 -> Collections.swap(listed, at, random.nextInt(listed.size()));
            default -> listed.set(at, Listed.random(name, random));
        }
    }

    private static PoolPlan plan(MonitorRig rig, List<Listed> listed) {
        List<MemberPlan> members = listed.stream().map(each -> each.in(rig)).toList();
        return new PoolPlan("web", null, NO_HOLD_DOWN, Duration.ZERO, EJECTION, members, FirstCheck.AWAIT, true, false);
    }

    private static List<String> members(MonitorRig rig) {
        return rig.monitor.status().getFirst().members().stream()
                .map(each -> each.plan().name() + " " + each.plan().admin() + " "
                        + each.plan().weight() + " " + each.health() + " " + each.availability())
                .toList();
    }
}
