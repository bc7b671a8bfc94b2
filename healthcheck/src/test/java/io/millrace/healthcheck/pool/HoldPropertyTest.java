package io.millrace.healthcheck.pool;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.tier.LastResort;
import io.millrace.healthcheck.tier.TierPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Seeded sequences of failures, drills, reloads and restarts on a pool with manual failback and steady clients. */
@ExtendWith(QuietTransitions.class)
final class HoldPropertyTest {

    private static final int EVENTS = 25;
    private static final AdminOverride.Origin OPERATOR = new AdminOverride.Origin("ann", "", "", Instant.EPOCH);

    /** Longer than the slowest check of a DOWN endpoint, and than a ramp. */
    private static final Duration SETTLING = ofSeconds(13);

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Long.getLong("millrace.test.seeds", 24));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aHeldTierGainsOnlyWhatTheRulesAllowWithOrWithoutRestarts(long seed) {
        assertThat(new History(seed, true).run()).isEqualTo(new History(seed, false).run());
    }

    /** The server {@code a} is the primary, and {@code b} the backup. */
    private static final class History {
        private final Random random;
        private final boolean restarts;
        private final boolean standby;
        private final TierPolicy policy;
        private final Set<String> dead = new HashSet<>();
        private final List<String> log = new ArrayList<>();
        private MonitorRig rig = new MonitorRig(10);

        /** Whether clients have used the backup since the primary failed. */
        private boolean held;

        History(long seed, boolean restarts) {
            this.random = new Random(seed * 0x9E3779B97F4A7C15L);
            this.restarts = restarts;
            standby = seed % 2 == 0;
            LastResort lastResort = List.of(LastResort.values()).get(random.nextInt(3));
            policy = new TierPolicy(
                    standby ? 0 : 1.4,
                    new TierPolicy.MinAvailable(1, false),
                    ofSeconds(random.nextInt(2)),
                    50,
                    ofMillis(200),
                    true,
                    standby && lastResort == LastResort.NONE ? 50 : 0,
                    false,
                    lastResort);
            log.add("seed " + seed + ", " + policy);
        }

        List<String> run() {
            apply("a", "b");
            pass(ofSeconds(3), false);
            for (int event = 0; event < EVENTS; event++) {
                switch (random.nextInt(held ? 8 : 2)) {
                    case 0 -> failPrimary();
                    case 1 -> drill(random.nextInt(2));
                    case 2 -> failBackup();
                    case 3 -> failBoth();
                    case 4 -> mistypeBackup(random.nextBoolean());
                    case 5 -> promoteAndUndo();
                    case 6 -> restart(random.nextBoolean());
                    default -> failBack();
                }
                assertThat(rig.share(held ? 1 : 0)).as("%s", log).isEqualTo(1);
                log.add("held: " + held);
            }
            return log;
        }

        private void apply(String primary, String backup) {
            List<MemberPlan> members = List.of(
                    rig.member(primary, 0, MonitorRig.check(primary)), rig.member(backup, 1, MonitorRig.check(backup)));
            rig.apply(new PoolPlan("db", null, policy, ofSeconds(1), null, members, FirstCheck.AWAIT));
        }

        /** Sends clients, and fails if a routing offers the held primary in any way while it must not. */
        private void pass(Duration time, boolean backupIsOut) {
            for (long millis = 0; millis < time.toMillis(); millis += 50) {
                if (held && (standby || !backupIsOut)) {
                    assertThat(standby ? rig.offers("a") : rig.serves("a") && !dead.contains("a"))
                            .as("the held primary gets clients: %s", log)
                            .isFalse();
                }
                rig.sendClient();
                rig.run(ofMillis(50));
            }
        }

        private void kill(String server) {
            log.add("kill " + server);
            dead.add(server);
            rig.kill(server);
        }

        private void revive(String server) {
            log.add("revive " + server);
            dead.remove(server);
            rig.revive(server);
        }

        private Duration someTime() {
            return ofMillis(500 + random.nextInt(6_000));
        }

        private void failPrimary() {
            kill("a");
            pass(someTime(), false);
            held = true;
            revive("a");
            pass(SETTLING, false);
        }

        private void failBackup() {
            kill("b");
            pass(someTime(), true);
            held &= standby;
            revive("b");
            pass(SETTLING, false);
        }

        private void failBoth() {
            kill("b");
            kill("a");
            pass(ofSeconds(5), true);
            revive("b");
            revive("a");
            pass(SETTLING, true);
        }

        private void drill(int tier) {
            log.add("drill of tier " + tier);
            rig.monitor.setDrill(
                    new InjectedFailure("d", false, true, true, (pool, member) -> member.tier() == tier, real -> {}));
            pass(someTime(), true);
            rig.monitor.setDrill(null);
            pass(ofSeconds(3), true);
        }

        private void mistypeBackup(boolean rollsBack) {
            log.add("mistype the backup, and " + (rollsBack ? "roll back" : "correct it"));
            Map<String, PoolMemory> before = rig.monitor.memories();
            rig.kill("typo");
            apply("a", "typo");
            pass(someTime(), true);
            rig.monitor.returnTo(rollsBack ? before : Map.of());
            apply("a", "b");
            pass(ofSeconds(3), true);
        }

        private void promoteAndUndo() {
            log.add("promote the backup, and undo that");
            boolean keepsOldPrimary = random.nextBoolean();
            apply("b", keepsOldPrimary ? "a" : "c");
            held = false;
            pass(ofSeconds(2), false);
            assertThat(rig.serves("b")).as("%s", log).isTrue();
            apply("a", "b");
            held = true;
            pass(ofSeconds(3), false);
        }

        private void restart(boolean withoutBackup) {
            log.add(withoutBackup ? "restart without the backup" : "restart");
            if (restarts) {
                List<FailbackHold> stored = rig.monitor.holds();
                rig = new MonitorRig(10);
                rig.monitor.changeHolds(stored, List.of(), "the state file");
                if (withoutBackup) {
                    kill("b");
                    log.removeLast();
                }
                apply("a", "b");
                pass(ofSeconds(3), withoutBackup);
                dead.clear();
                rig.revive("b");
                pass(SETTLING, withoutBackup);
            }
        }

        private void failBack() {
            log.add("failback");
            assertThat(rig.monitor.failBack("db", OPERATOR)).as("%s", log).isTrue();
            held = false;
            pass(ofSeconds(3), false);
        }
    }
}
