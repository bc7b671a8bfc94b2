package io.millrace.proxy.feature.drill.report;

import static io.millrace.proxy.feature.drill.report.SimulatedNode.EXPIRED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.millrace.proxy.feature.capacity.DrillTarget;
import io.millrace.proxy.feature.drill.Drill;
import io.millrace.proxy.feature.drill.DrillEnd;
import io.millrace.proxy.feature.drill.DrillPlan;
import io.millrace.proxy.feature.drill.report.DrillReport.Expectation;
import io.millrace.proxy.feature.drill.report.DrillReport.NodeResult;
import io.millrace.proxy.feature.drill.report.DrillReport.ShiftTimes;
import io.millrace.proxy.feature.drill.report.DrillReport.Verdict;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ReportBuilderTest {
    private static final DrillPlan.Expect NO_EXPECTATIONS = new DrillPlan.Expect(null, null, null, null);
    private static final Drill DRILL =
            SimulatedNode.drill("lose-a", new DrillPlan.Expect(null, Duration.ofSeconds(5), null, 0));

    private final SimulatedNode node = new SimulatedNode();

    private static DrillReport report(SimulatedNode... nodes) {
        return SimulatedNode.report(DRILL, EXPIRED, Map.of(), nodes);
    }

    private static SimulatedNode named(String name) {
        SimulatedNode other = new SimulatedNode();
        other.name = name;
        other.seed = name.hashCode();
        return other;
    }

    @Test
    void timesTheSwitchAndTheReturnWhateverTheShareAndTheRate() {
        Random random = new Random(25);
        for (int run = 0; run < 40; run++) {
            node.seed = run;
            node.ratePerSecond = 400 + random.nextInt(1_000);
            node.share = run % 2 == 0 ? 1 : 0.3 + 0.7 * random.nextDouble();
            node.leaveMillis = random.nextInt(4_000);
            node.backMillis = node.endMillis + random.nextInt(2_000);
            ShiftTimes times = report(node).times();
            assertThat(times.move50Millis()).isCloseTo(node.leaveMillis, within(100L));
            assertThat(times.move90Millis()).isCloseTo(node.leaveMillis, within(100L));
            assertThat(times.returnMillis()).isCloseTo(node.backMillis - node.endMillis, within(100L));
        }
    }

    /** n1 holds the virtual address until {@code moveMillis}, and n2 from then on. */
    private DrillReport nodeReport(String target, long moveMillis, Long readyMillis) {
        SimulatedNode standby = named("n2");
        for (SimulatedNode each : List.of(node, standby)) {
            each.hasEndpoints = false;
            each.share = 0;
            if (each.name.equals(target)) {
                each.failedNodes = List.of(new DrillReport.FailedNode(target, 20L, readyMillis));
            }
        }
        node.servesUntilMillis = moveMillis;
        standby.servesFromMillis = moveMillis;
        DrillPlan.Expect expect = new DrillPlan.Expect(null, Duration.ofSeconds(5), Duration.ofSeconds(1), 0);
        Drill drill = SimulatedNode.drill("lose-node", new DrillTarget.Node(target), expect);
        return SimulatedNode.report(drill, EXPIRED, Map.of(), node, standby);
    }

    @Test
    void aTimedDrillThatWasStoppedIsShownAsStoppedUnlessItFailed() {
        DrillEnd stop = new DrillEnd(DrillEnd.Reason.STOPPED, "by ann", "ann", "n1", SimulatedNode.START);
        DrillReport stored = SimulatedNode.report(DRILL, stop, Map.of(), node);
        assertThat(stored.verdict()).as("which every release reads").isEqualTo(Verdict.PASSED);
        assertThat(stored.shown().passed()).as("which gives the exit code").isTrue();
        assertThat(ReportText.of(stored.shown()))
                .startsWith("Drill lose-a: STOPPED\nStopped early, after 10 s. Every expectation held.");
        assertThat(report(node).shown().verdict()).isEqualTo(Verdict.PASSED);

        Drill hold = new Drill(DRILL.id(), DRILL.plan(), true, false, "n1", DRILL.origin());
        assertThat(SimulatedNode.report(hold, stop, Map.of(), node).shown().verdict())
                .isEqualTo(Verdict.PASSED);
        node.failures = 1;
        assertThat(SimulatedNode.report(DRILL, stop, Map.of(), node).shown().verdict())
                .isEqualTo(Verdict.FAILED);
    }

    @Test
    void aFailedNodePassesAlthoughItsTrafficDoesNotReturn() {
        DrillReport report = nodeReport("n1", 2_000, 10_040L);

        assertThat(report.verdict()).isEqualTo(Verdict.PASSED);
        assertThat(report.times().move90Millis()).isCloseTo(2_000, within(100L));
        assertThat(report.failedNodes()).containsExactly(new DrillReport.FailedNode("n1", 20L, 40L));
        assertThat(ReportText.of(report))
                .containsPattern("Node n1 unready +20 ms")
                .containsPattern("Node n1 ready again +40 ms")
                .doesNotContain("Time to return");
        assertThat(ReportPage.of(report)).contains("Traffic by node", "n1 (drill target)");
    }

    @Test
    void aNodeThatKeepsItsTrafficOrStaysUnreadyFails() {
        DrillReport kept = nodeReport("n1", Long.MAX_VALUE, 10_040L);
        assertThat(kept.summary()).isEqualTo("Expectations not met: traffic-moved-within.");
        assertThat(kept.notes()).anyMatch(note -> note.contains("follows /ready"));

        assertThat(nodeReport("n1", 2_000, null).summary()).isEqualTo("Expectations not met: traffic-returned-within.");
    }

    @Test
    void addsUpWhatTheCachesServedAlsoBesideAnOlderNode() {
        SimulatedNode other = named("n2");
        node.cache = new DrillReport.CacheUse(1_000, 30);
        other.cache = new DrillReport.CacheUse(200, 4);

        DrillReport report = report(node, other, named("older"));

        assertThat(ReportText.of(report))
                .containsPattern("Served from the cache +1.?200")
                .containsPattern("Stale in place of an error +34")
                .contains("34 requests got a stale response");
        assertThat(ReportPage.of(report)).contains("Served from the cache");
        assertThat(ReportText.of(report(named("older")))).doesNotContain("cache");
    }

    @Test
    void aFailedStandbyHasNoTrafficToMove() {
        assertThat(nodeReport("n2", Long.MAX_VALUE, 10_040L).summary())
                .isEqualTo("Too little traffic to judge traffic-moved-within.");
    }

    @Test
    void aFailedNodeAndAFailedZoneHaveMovedWhenBothHave() {
        SimulatedNode standby = named("n2");
        node.failedNodes = List.of(new DrillReport.FailedNode("n1", 20L, 10_040L));
        node.servesUntilMillis = 3_000;
        standby.servesFromMillis = 3_000;
        Drill zone = SimulatedNode.drill("lose-both", NO_EXPECTATIONS);
        List<DrillTarget> both = List.of(new DrillTarget.Zone(null, "a"), new DrillTarget.Node("n1"));
        DrillPlan plan =
                new DrillPlan("both", both, DrillPlan.Depth.STATE, Duration.ofSeconds(10), null, NO_EXPECTATIONS);
        Drill drill = new Drill(zone.id(), plan, false, false, "n1", zone.origin());

        ShiftTimes times =
                SimulatedNode.report(drill, EXPIRED, Map.of(), node, standby).times();

        assertThat(times.move90Millis()).isCloseTo(3_000, within(100L));
        assertThat(times.returnMillis()).isCloseTo(2_000, within(100L));
    }

    @Test
    void aLongDrillKeepsItsTimesAndCountsInALimitedNumberOfSamples() {
        node.ratePerSecond = 100;
        node.leaveMillis = 47_130;
        node.endMillis = 400_000;
        node.backMillis = 471_770;
        node.lastMillis = 520_000;
        DrillReport report = report(node);
        assertThat(node.recording().timeline().samples()).hasSizeLessThanOrEqualTo(TimelineWriter.MAX_SAMPLES);
        assertThat(report.times().move90Millis()).isCloseTo(47_130, within(60L));
        assertThat(report.times().returnMillis()).isCloseTo(71_770, within(60L));
        assertThat(report.requests().total()).isCloseTo(40_000, within(400L));
        assertThat(report.chart().failed()).hasSizeLessThanOrEqualTo(300);
    }

    @Test
    void theTimesOfAClusterAreThoseOfItsWholeTraffic() {
        SimulatedNode second = named("n2");
        SimulatedNode third = named("n3");
        node.leaveMillis = 1_000;
        second.leaveMillis = 2_000;
        third.leaveMillis = 3_000;
        DrillReport report = report(node, second, third);
        assertThat(report.times().move50Millis()).isCloseTo(2_000, within(60L));
        assertThat(report.times().move90Millis()).isCloseTo(3_000, within(60L));
        assertThat(report.times().detectMillis()).isEqualTo(3_000);
        assertThat(report.requests().total()).isCloseTo(12_000, within(300L));
        assertThat(report.zones().get(1).peak().requests()).isCloseTo(1_230, within(70.0));
        assertThat(report.verdict()).isEqualTo(Verdict.PASSED);
    }

    @Test
    void aNodeThatLearnsLateIsCountedOverTheSameInterval() {
        SimulatedNode second = named("n2");
        second.startWallMillis += 500;
        second.endMillis -= 200;
        long own = report(node).requests().total();
        long expected = Math.round(second.recording().timeline().between(Timeline.REQUESTS, -500, 9_500));
        assertThat(report(node, second).requests().total()).isEqualTo(own + expected);
    }

    @Test
    void eachExpectationGetsItsOwnVerdict() {
        node.failures = 3;
        DrillReport report = report(node);
        assertThat(report.expectations())
                .extracting(Expectation::verdict)
                .containsExactly(Verdict.PASSED, Verdict.FAILED);
        assertThat(report.summary()).isEqualTo("Expectations not met: failed-requests.");
        assertThat(report.passed()).isFalse();
    }

    @Test
    void trafficThatStaysHasNoTimeAndFails() {
        node.leaveMillis = 11_000;
        DrillReport report = report(node);
        assertThat(report.times().move90Millis()).isNull();
        assertThat(report.expectations().get(0).measured()).isEqualTo("not moved");
        assertThat(report.verdict()).isEqualTo(Verdict.FAILED);
    }

    @Test
    void aProbeDrillThatEndsBeforeTheDetectionHasRehearsedNothing() {
        node.leaveMillis = 11_000;
        Drill drill = SimulatedNode.drill("short", new DrillPlan.Expect(null, null, null, 0));
        DrillReport report = SimulatedNode.report(drill, EXPIRED, Map.of(), node);
        assertThat(report.verdict()).isEqualTo(Verdict.INCONCLUSIVE);
        assertThat(report.summary()).startsWith("The drill ended before health checks");
    }

    @Test
    void aDrillThatEndsRightAfterTheDetectionIsInconclusive() {
        node.ratePerSecond = 10;
        node.leaveMillis = 9_800;
        assertThat(report(node).summary()).isEqualTo("Too little traffic to judge traffic-moved-within.");
    }

    @Test
    void tooLittleTrafficDoesNotPassEvenWithoutExpectations() {
        for (int rate = 0; rate <= 1; rate++) {
            node.ratePerSecond = rate;
            Drill bare = SimulatedNode.drill("bare", NO_EXPECTATIONS);
            for (DrillReport report : List.of(report(node), SimulatedNode.report(bare, EXPIRED, Map.of(), node))) {
                assertThat(report.verdict()).isEqualTo(Verdict.INCONCLUSIVE);
                assertThat(report.summary()).startsWith("Too little traffic to judge");
                assertThat(report.expectations()).noneMatch(each -> each.verdict() == Verdict.PASSED);
            }
        }
    }

    @Test
    void anAbortedDrillFailsThoughItsExpectationsHeld() {
        DrillEnd abort =
                new DrillEnd(DrillEnd.Reason.REAL_FAILURE, "zone b failed", "drill", "n1", SimulatedNode.START);
        DrillReport report = SimulatedNode.report(DRILL, abort, Map.of(), node);
        assertThat(report.verdict()).isEqualTo(Verdict.FAILED);
        assertThat(report.summary()).isEqualTo("The drill was aborted: zone b failed.");
    }

    @Test
    void nodesWithoutFullMeasurementsAreNamed() {
        SimulatedNode cutOff = named("cut");
        cutOff.lastMillis = 4_000;
        SimulatedNode restarted = named("restarted");
        restarted.resumed = true;
        restarted.startWallMillis += 6_000;
        restarted.share = 0;
        restarted.endMillis = 4_000;
        Map<String, Confirmation> peers =
                Map.of("cut", Confirmation.CONFIRMED, "late", Confirmation.PENDING, "silent", Confirmation.CONFIRMED);
        DrillReport report = SimulatedNode.report(DRILL, EXPIRED, peers, node, cutOff, restarted);
        assertThat(report.verdict()).isEqualTo(Verdict.INCONCLUSIVE);
        assertThat(report.summary()).isEqualTo("Measurements are missing from cut, late, restarted, silent.");
        assertThat(ReportText.of(report)).containsPattern("late +unknown +unknown +missing: it sent no measurements");
    }

    @Test
    void aNodeThatLeftBeforeTheDrillIsNamedButDoesNotBlockIt() {
        DrillReport report = SimulatedNode.report(DRILL, EXPIRED, Map.of("gone", Confirmation.UNREACHABLE), node);
        assertThat(report.passed()).isTrue();
        assertThat(report.nodes()).extracting(NodeResult::name).containsExactly("gone", "n1");
    }

    @Test
    void dnsIsAsSlowAsItsSlowestNodeAndStatesTheTtl() {
        SimulatedNode second = named("n2");
        node.dns = List.of(new DnsChange("www.test", "all", 30, 40L, 11_000L, List.of("a"), List.of("b")));
        second.dns = List.of(new DnsChange("www.test", "all", 30, 6_000L, 10_500L, List.of("a"), List.of("b")));
        DrillReport report = report(node, second);
        assertThat(report.times().dnsChangeMillis()).isEqualTo(6_000);
        assertThat(report.times().dnsReturnMillis()).isEqualTo(1_000);
        assertThat(report.expectations().get(0).measured()).endsWith("DNS 36 s (answers 6 s, TTL 30 s)");
        assertThat(report.verdict()).isEqualTo(Verdict.FAILED);
    }

    @Test
    void theTtlOfEachPolicyCountsInTheTimesToMoveAndToReturn() {
        node.dns = List.of(
                new DnsChange("www.test", "all", 10, 40L, 10_040L, List.of("a"), List.of("b")),
                new DnsChange("api.test", "all", 1, 4_000L, 14_000L, List.of("a"), List.of("b")));
        Map.of(5, Verdict.FAILED, 10, Verdict.FAILED, 11, Verdict.PASSED).forEach((seconds, verdict) -> {
            Duration limit = Duration.ofSeconds(seconds);
            Drill drill = SimulatedNode.drill("dns", new DrillPlan.Expect(null, limit, limit, null));
            assertThat(SimulatedNode.report(drill, EXPIRED, Map.of(), node).expectations())
                    .as("within %s", limit)
                    .extracting(Expectation::verdict)
                    .containsExactly(verdict, verdict);
        });
    }

    @Test
    void aCopyMadeDuringTheReturnSaysWhereToFindItsTime() {
        Totals totals = new Totals(List.of(new Totals.Part(node.recording(), 0)));
        DrillReport report = new ReportBuilder(DRILL, EXPIRED, totals).build(Map.of(), null, true, true);
        assertThat(ReportPage.of(report)).contains("millrace drill report").doesNotContain("will be added");
    }

    @Test
    void aRestartedNodeDoesNotClaimThatNoAnswerHadToChange() {
        Drill drill = SimulatedNode.drill("lose-east", new DrillTarget.AddressPool("east"), NO_EXPECTATIONS);
        String claim = "no answer had to change";
        assertThat(ReportText.of(SimulatedNode.report(drill, EXPIRED, Map.of(), node)))
                .contains(claim);

        node.resumed = true;
        node.startWallMillis += 6_000;
        assertThat(ReportText.of(SimulatedNode.report(drill, EXPIRED, Map.of(), node)))
                .doesNotContain(claim);
    }

    @Test
    void usersTextStaysText() {
        Drill drill = SimulatedNode.drill("<script>\"%s\u001b[2J", NO_EXPECTATIONS);
        DrillReport report = SimulatedNode.report(drill, EXPIRED, Map.of(), node);
        assertThat(ReportText.of(report)).doesNotContain("\u001b").contains("<script>\"%s?[2J");
        assertThat(ReportPage.of(report))
                .contains("&lt;script&gt;&quot;%s", "<svg class=\"chart\"", ">rollback</text>")
                .doesNotContain("<script", "\u001b", " style=", "http:", "https:", "url(", "NaN");
    }

    @Test
    void aStrayFailureAtTheStartDoesNotAbort() {
        ErrorWindow window = new ErrorWindow(new DrillPlan.Abort(0.02, Duration.ofSeconds(10)));
        assertThat(window.add(0, 0, 0)).isNull();
        assertThat(window.add(50, 2, 2)).isNull();
        assertThat(window.add(100, 3, 3)).startsWith("error rate 100 %");
    }

    @Test
    void theErrorRateIsThatOfTheWindow() {
        ErrorWindow window = new ErrorWindow(new DrillPlan.Abort(0.1, Duration.ofSeconds(2)));
        for (int millis = 0; millis <= 60_000; millis += 50) {
            assertThat(window.add(millis, millis, millis / 20)).isNull();
        }
        assertThat(window.add(60_050, 60_050, 3_050)).isNull();
        assertThat(window.add(60_200, 60_200, 3_200))
                .isEqualTo("error rate 14.5 % (290 of 2000 requests within 2 s) passed the limit of 10 %");
    }
}
