package io.millrace.healthcheck.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.PassOver;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OverridesTest {

    private static final Origin SOMEBODY = new Origin("alice", "10.0.0.9", "disk", Instant.EPOCH);
    private final Overrides overrides = new Overrides(agent -> AgentReport.INITIAL);
    private final List<PoolPlan> plans = List.of(pool("web"), pool("api"));

    /** Two zones; the second member of the first one is in maintenance by the configuration. */
    private static PoolPlan pool(String name) {
        List<MemberPlan> members = List.of(
                member("a/1", "a", AdminState.READY),
                member("a/2", "a", AdminState.MAINTENANCE),
                member("b/3", "b", AdminState.READY));
        return new PoolPlan(name, null, MonitorRig.TIERS, Duration.ZERO, null, members);
    }

    private static MemberPlan member(String name, String zone, AdminState admin) {
        return new MemberPlan(name, zone, 0, 1, admin, null, new PassOver(), new Traffic(1));
    }

    private static Scope scope(String text) {
        String[] parts = text.split(":");
        String pool = parts[0].equals("*") ? null : parts[0];
        return parts[1].contains("/") ? Scope.ofMember(pool, parts[1]) : new Scope(pool, parts[1], null);
    }

    private void say(String scope, AdminState state) {
        assertTrue(overrides.trySay(List.of(new AdminOverride(scope(scope), state, null, SOMEBODY, null)), plans));
    }

    private void end(Scope scope) {
        overrides.replace(overrides.all().stream()
                .filter(each -> !each.scope().equals(scope))
                .toList());
    }

    /** The states of all members by their first letters, pool by pool. */
    private String states() {
        return plans.stream()
                .map(plan -> overrides.planned(plan).members().stream()
                        .map(member -> member.admin().name().substring(0, 1))
                        .collect(Collectors.joining()))
                .collect(Collectors.joining(" "));
    }

    @ParameterizedTest
    @CsvSource({
        "web:a/1 draining,                                            DMR RMR, 1",
        "web:a/1 draining; web:a/1 ready,                             RMR RMR, 0",
        "web:a/2 ready,                                               RRR RMR, 1",
        "web:a draining,                                              DMR RMR, 1",
        "*:a draining,                                                DMR DMR, 1",
        "*:a draining; *:a ready,                                     RMR RMR, 0",
        "*:a draining; web:a ready,                                   RMR DMR, 2",
        "*:a draining; web:a/1 ready,                                 RMR DMR, 2",
        "web:a/1 maintenance; web:a draining; web:a ready,            MMR RMR, 1",
        "web:a/2 ready; web:a draining,                               DDR RMR, 2",
        "web:a/2 ready; web:a draining; web:a ready,                  RRR RMR, 1",
        "*:a draining; web:a ready; *:a maintenance,                  MMR MMR, 2",
        "web:a maintenance; *:a draining,                             MMR DMR, 2",
        "web:a draining; *:a draining; *:a ready,                     DMR RMR, 1",
        "web:b/1 draining,                                            DMR RMR, 1",
        "web:a draining; *:a maintenance,                             MMR MMR, 2",
        "web:a maintenance; *:a ready,                                MMR RMR, 1",
        "web:a/1 draining; *:a maintenance; *:a ready,                DMR RMR, 1",
        "web:nobody draining,                                         RMR RMR, 1",
    })
    void theStrongestWordHoldsAndAnExceptionIsNarrower(String words, String states, int kept) {
        for (String word : words.split("; ")) {
            String[] parts = word.split(" ");
            say(parts[0], AdminState.valueOf(parts[1].toUpperCase(Locale.ROOT)));
        }
        assertEquals(states, states());
        assertEquals(kept, overrides.all().size());
    }

    @Test
    void aWeightIsAWordOfItsOwnAndEndsWithTheOthersOnItsMember() {
        Scope member = scope("web:a/1");
        overrides.trySay(List.of(new AdminOverride(member, null, 7, SOMEBODY, null)), plans);
        say("web:a/1", AdminState.DRAINING);
        MemberPlan planned = overrides.planned(plans.get(0)).members().get(0);
        assertEquals(7, planned.weight());
        assertEquals(AdminState.DRAINING, planned.admin());
        end(member);
        assertEquals(plans.get(0), overrides.planned(plans.get(0)));
    }

    /** One pool in which as many have a word on them as there may be, and one has none. */
    private PoolPlan full() {
        List<MemberPlan> members = IntStream.rangeClosed(0, Overrides.MOST)
                .mapToObj(i -> member("a/" + i, "a", AdminState.READY))
                .toList();
        PoolPlan full = new PoolPlan("full", null, MonitorRig.TIERS, Duration.ZERO, null, members);
        for (int i = 0; i < Overrides.MOST; i++) {
            assertTrue(overrides.trySay(List.of(drained("full:a/" + i)), List.of(full)));
        }
        return full;
    }

    private static AdminOverride drained(String scope) {
        return new AdminOverride(scope(scope), AdminState.DRAINING, null, SOMEBODY, null);
    }

    @Test
    void noMoreIsSaidThanThereIsRoomFor() {
        List<PoolPlan> full = List.of(full());
        assertFalse(overrides.trySay(List.of(drained("full:a/" + Overrides.MOST)), full));
        assertTrue(overrides.trySay(List.of(drained("full:a/1")), full));
        assertEquals(Overrides.MOST, overrides.all().size());
    }

    @Test
    void whatIsSaidTogetherHoldsTogetherOrNotAtAll() {
        List<PoolPlan> full = List.of(full());
        AdminOverride state = drained("full:a/" + Overrides.MOST);
        AdminOverride weight = new AdminOverride(state.scope(), null, 7, SOMEBODY, null);
        end(scope("full:a/9"));
        assertFalse(overrides.trySay(List.of(state, weight), full));
        assertEquals(Overrides.MOST - 1, overrides.all().size());
        end(scope("full:a/8"));
        assertTrue(overrides.trySay(List.of(state, weight), full));
    }

    @Test
    void wordsOnThoseWhoAreGoneMakeRoomForOthersTheOldestFirst() {
        full();
        say("web:a/1", AdminState.DRAINING);
        say("web:b", AdminState.DRAINING);
        assertEquals("DMD RMR", states());
        assertEquals(Overrides.MOST, overrides.all().size());
        assertEquals(scope("full:a/2"), overrides.all().getFirst().scope());
    }

    @Test
    void whatMakesNoSenseIsRefused() {
        Scope zone = scope("web:a");
        Scope member = scope("web:a/1");
        assertThrows(IllegalArgumentException.class, () -> new AdminOverride(member, null, null, SOMEBODY, null));
        assertThrows(IllegalArgumentException.class, () -> new AdminOverride(zone, null, 1, SOMEBODY, null));
        assertThrows(IllegalArgumentException.class, () -> new AdminOverride(member, null, 257, SOMEBODY, null));
    }
}
