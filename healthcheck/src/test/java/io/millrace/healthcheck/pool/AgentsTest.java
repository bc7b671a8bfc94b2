package io.millrace.healthcheck.pool;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.verdict.CheckTiming;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Agent checks in simulated time: the members a0 and a1 in tier 0, and b0 in tier 1. */
final class AgentsTest {

    private static final List<String> NAMES = List.of("a0", "a1", "b0");

    private final MonitorRig rig = new MonitorRig(10);

    private static Target agentOf(String name) {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1 + NAMES.indexOf(name));
        return new Target(address, null, null, Target.ProxyHeader.NONE);
    }

    /** Without agents if {@code interval} is null. */
    private PoolPlan plan(Duration interval, Duration slowStart) {
        List<MemberPlan> members = NAMES.stream()
                .map(name -> rig.member(name, name.startsWith("a") ? 0 : 1, MonitorRig.check(name)))
                .map(member -> interval == null
                        ? member
                        : member.withAgent(new AgentPlan(
                                new Check(
                                        new Probe.Agent(""),
                                        agentOf(member.name()),
                                        new CheckTiming(interval, interval, 1, 1, 0, interval, interval)),
                                true)))
                .toList();
        return new PoolPlan("web", null, MonitorRig.TIERS, slowStart, null, members, FirstCheck.AWAIT);
    }

    private void start() {
        rig.apply(plan(ofSeconds(1), Duration.ZERO));
        rig.run(ofSeconds(1));
    }

    private void say(String line, String... members) {
        Stream.of(members).forEach(member -> rig.reply(agentOf(member), line, Duration.ZERO));
        rig.run(ofSeconds(3));
    }

    private void override(Scope scope, AdminState state, Integer weight) {
        Origin origin = new Origin("test", "here", "", Instant.EPOCH);
        rig.monitor.setOverrides(List.of(new AdminOverride(scope, state, weight, origin, null)), "test");
        rig.run(ofMillis(200));
    }

    private void assertShare(String member, double share) {
        assertThat(rig.status(member).share()).isCloseTo(share, within(0.001));
    }

    @Test
    void aPercentageScalesEvenAWeightOfOneAndMovesNothingToTheBackup() {
        start();
        say("50%", "a0");
        assertShare("a0", 1 / 3.0);
        say("300%", "a0");
        assertShare("a0", 0.75);
        say("1%", "a0", "a1");
        assertShare("a0", 0.5);
        assertThat(rig.kinds()).containsOnly(Kind.ENDPOINT_UP);
    }

    @Test
    void aSlowStartScalesTheReportedWeight() {
        rig.apply(plan(ofSeconds(1), ofSeconds(3_600)));
        say("drain", "a0");
        rig.run(ofSeconds(3));
        say("ready 50%", "a0");

        assertThat(rig.routing.lanes().getFirst().weights()).containsExactly(5, 100);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, Watch.FEW_POOLS})
    void everyPercentageAppliesWithinTwoSeconds(int otherPools) {
        for (int i = 0; i < otherPools; i++) {
            PoolPlan idle = new PoolPlan("idle" + i, null, MonitorRig.TIERS, Duration.ZERO, null, List.of());
            rig.others.add(new WatchedPool(idle, _ -> {}, () -> new long[0]));
        }
        rig.apply(plan(ofMillis(100), Duration.ZERO));
        for (int percent = 80; percent < 90; percent++) {
            rig.reply(agentOf("a0"), "10%", Duration.ZERO);
            rig.run(ofMillis(percent % 2 * 300L));
            rig.reply(agentOf("a0"), percent + "%", Duration.ZERO);
            rig.run(ofSeconds(2));
            assertShare("a0", percent / (100.0 + percent));
        }
    }

    @Test
    void aMemberThatWaitedForItsAgentIsUpBecauseOfItsCheck() {
        rig.reply(agentOf("a0"), null, Duration.ZERO);
        start();

        assertThat(rig.transitions(Kind.ENDPOINT_UP).getLast().causes())
                .hasToString("[the check has passed, and the agent has not replied]");
    }

    @Test
    void changesMakeOneRoutingASecond() {
        rig.apply(plan(ofMillis(50), Duration.ZERO));
        rig.run(ofSeconds(1));
        int routings = rig.routings;
        for (int step = 0; step < 100; step++) {
            rig.reply(agentOf("a0"), 1 + step * 37 % 100 + "%", Duration.ZERO);
            rig.run(ofMillis(100));
        }
        assertThat(rig.routings - routings).isBetween(5, 11);
    }

    @Test
    void membersAtZeroServeOnlyIfNoOtherCan() {
        start();
        say("0%", "a0", "a1");
        assertShare("b0", 1);
        assertThat(rig.status("a0").health()).isEqualTo(Health.DEGRADED);

        say("0%", "b0");
        assertShare("a0", 0.5);

        say("10%", "a1");
        assertShare("a1", 1);
    }

    @Test
    void drainKeepsStickyClientsAndMaintDoesNot() {
        start();
        say("drain #deploy", "a0");
        assertShare("a1", 1);
        assertThat(rig.offers("a0")).isTrue();
        assertThat(rig.transitions(Kind.ADMIN_CHANGED).getFirst().causes())
                .hasToString("[the agent reports drain #deploy]");

        say("maint", "a0");
        assertThat(rig.offers("a0")).isFalse();
        say("drain", "a1", "b0");
        assertThat(rig.routing.lanes()).isEmpty();

        say("ready", "a0");
        assertShare("a0", 1);
    }

    @Test
    void downOutlastsSilenceAndInvalidRepliesAndUpNeedsAPassingCheck() {
        start();
        say("down #disk", "a0");
        assertThat(rig.transitions(Kind.ENDPOINT_DOWN).getFirst().causes())
                .hasToString("[the agent reports down #disk]");

        say("hello", "a0");
        assertThat(rig.status("a0").agent().failure()).isEqualTo("invalid reply: hello");
        say(null, "a0");
        assertThat(rig.status("a0").agent().failure()).contains("timed out");
        assertThat(rig.offers("a0")).isFalse();

        rig.kill("a0");
        say("up", "a0");
        assertThat(rig.status("a0").health()).isEqualTo(Health.DOWN);
        rig.revive("a0");
        rig.run(ofSeconds(5));
        assertThat(rig.status("a0").health()).isEqualTo(Health.UP);
    }

    @Test
    void anOverrideWinsUntilItIsCleared() {
        start();
        say("down maint 0%", "a0");
        override(Scope.ofZone("web", "zone-0"), AdminState.READY, null);
        assertThat(rig.offers("a0")).isFalse();
        override(Scope.ofMember("web", "a0"), AdminState.READY, null);
        assertShare("a0", 0.5);
        rig.monitor.setOverrides(List.of(), "test");
        assertThat(rig.offers("a0")).isFalse();

        override(Scope.ofMember("web", "a0"), AdminState.DRAINING, null);
        say("up ready 10%", "a0");
        assertShare("a0", 0);
        override(Scope.ofMember("web", "a0"), null, 3);
        assertShare("a0", 0.75);
        say("0%", "a0");
        assertShare("a0", 0.75);
    }

    @Test
    void aNewMemberWaitsForItsAgentButNotForLong() {
        rig.reply(agentOf("a0"), "drain", ofMillis(300));
        rig.reply(agentOf("a1"), null, Duration.ZERO);
        rig.apply(plan(ofSeconds(10), Duration.ZERO));
        for (int millis = 0; millis < 600; millis += 10) {
            assertThat(rig.serves("a0") || rig.serves("b0"))
                    .as("at %d ms", millis)
                    .isFalse();
            rig.run(ofMillis(10));
        }
        assertShare("a1", 1);
    }

    @Test
    void aReportOutlivesANewIntervalEndsWithItsKeyAndReturnsInARollback() {
        start();
        say("down", "a0");
        say(null, "a0");
        rig.apply(plan(ofSeconds(2), Duration.ZERO));
        assertThat(rig.offers("a0")).isFalse();
        Map<String, PoolMemory> memories = rig.monitor.memories();

        rig.apply(plan(null, Duration.ZERO));
        rig.run(ofMillis(200));
        assertThat(rig.status("a0").health()).isEqualTo(Health.UP);
        assertThat(rig.status("a0").agent()).isNull();

        rig.monitor.returnTo(memories);
        rig.apply(plan(ofSeconds(2), Duration.ZERO));
        assertThat(rig.offers("a0")).isFalse();
    }

    @Test
    void pollsEndWithTheirPool() {
        start();
        rig.monitor.apply(List.of());
        int probes = rig.probes();
        rig.run(ofSeconds(5));

        assertThat(rig.probes()).isEqualTo(probes);
    }
}
