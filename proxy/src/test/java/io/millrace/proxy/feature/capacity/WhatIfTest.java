package io.millrace.proxy.feature.capacity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.millrace.gtm.answer.AddressHealth;
import io.millrace.gtm.answer.AnswerTable;
import io.millrace.gtm.answer.Catalog;
import io.millrace.gtm.answer.Conditions;
import io.millrace.gtm.model.AddressId;
import io.millrace.gtm.source.GeoData;
import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.pool.MemberStatus;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.healthcheck.tier.Selection;
import io.millrace.healthcheck.tier.TierState;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.feature.capacity.Prediction.Carried;
import io.millrace.proxy.feature.capacity.Prediction.Destination;
import io.millrace.proxy.feature.capacity.Prediction.Shortfall;
import io.millrace.proxy.feature.gtm.GtmConfig;
import io.millrace.proxy.feature.links.LinkHeadroom;
import io.millrace.proxy.testing.TestNode;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class WhatIfTest {
    private static final DrillTarget ZONE_A = new DrillTarget.Zone(null, "a");
    private static final DrillTarget EAST = new DrillTarget.AddressPool("east");
    private static final String TWO_SIDES = """
            zones: [ { name: a, capacity: 1000, endpoints: [ 10.0.0.1:80, 10.0.0.2:80 ] },
                     { name: b, capacity: 1000, endpoints: [ 10.0.1.1:80, 10.0.1.2:80 ] } ]""";
    private static final String WITH_BACKUP = TWO_SIDES.replace("name: b,", "name: b, role: backup,");

    private Selection selection = new Selection(Mode.NORMAL, List.of(Selection.WHOLE));
    private List<TierState> states = List.of();
    private Map<String, Double> learned = Map.of();

    private WhatIf pool(String keys, double peak) {
        Config config = TestNode.config(1, """
                listeners: [ { name: web, bind: ":8080", protocol: http, pool: web } ]
                pools: [ { name: web, %s } ]
                """.formatted(keys.replace('\n', ' ')));
        Pool pool = Pools.none(1, 0).next(config.pools(), null, Map.of()).named("web");
        List<MemberStatus> members = pool.plan().members().stream()
                .map(plan -> new MemberStatus(
                        plan,
                        Health.UP,
                        0,
                        Ejection.NONE,
                        0,
                        "",
                        Availability.of(Health.UP, Ejection.NONE, plan.admin(), plan.weight()),
                        0,
                        100,
                        0,
                        null,
                        false,
                        null))
                .toList();
        PoolStatus status = new PoolStatus("web", selection, !states.isEmpty(), !states.isEmpty(), members, states, 0);
        Map<String, Workload> peaks = peak == 0 ? Map.of() : Map.of("web", new Workload(peak, 1.0, 1.0));
        return new WhatIf(new Situation(
                List.of(new Situation.PoolState(pool.config(), pool.plan(), status)),
                null,
                config.find(CapacityConfig.class),
                new Demand(peaks, Map.of(), Map.of(), Map.of()),
                LinkHeadroom.NONE,
                learned));
    }

    private static WhatIf dns(String east, String west, String policies, Conditions conditions) {
        Config config = TestNode.config(1, """
                gtm:
                  domains: [ { name: gtm.example, name-servers: [ ns1.example.com ] } ]
                  address-pools:
                    - { name: east, addresses: [ 192.0.2.1 ] %s }
                    - { name: west, addresses: [ 198.51.100.1, 198.51.100.2 ] %s }
                  services: [ { name: www.gtm.example, policies: [ %s ] } ]
                """.formatted(east, west, policies));
        AnswerTable table =
                AnswerTable.of(new Catalog(config.find(GtmConfig.class).traffic()), GeoData.NONE, conditions);
        return new WhatIf(new Situation(
                List.of(),
                table,
                config.find(CapacityConfig.class),
                new DemandTracker().demand(config.find(CapacityConfig.class).demands()),
                LinkHeadroom.NONE,
                Map.of()));
    }

    private static DrillTarget endpoint(String ip) {
        return new DrillTarget.Endpoint("web", new InetSocketAddress(ip, 80));
    }

    private static List<Destination> zones(Prediction prediction) {
        return prediction.pools().get(0).zones();
    }

    private static List<String> findings(Prediction prediction) {
        return prediction.findings().stream().map(Shortfall::message).toList();
    }

    @Test
    void aZoneWithoutADeclaredCapacityHasWhatMostOfItsEndpointsHaveLearned() {
        String keys = """
                overload: on, zones: [ { name: a, endpoints: [ 10.0.0.1:80 ] },
                  { name: b, role: backup, endpoints: [ 10.0.1.1:80, 10.0.1.2:80, 10.0.1.3:80 ] } ]""";
        learned = Map.of("web 10.0.1.1:80", 30.0);
        assertThat(pool(keys, 240).without(List.of(ZONE_A)).carried()).isEqualTo(Carried.UNKNOWN);

        learned = Map.of("web 10.0.1.1:80", 30.0, "web 10.0.1.2:80", 50.0);
        assertThat(pool(keys, 120).without(List.of(ZONE_A)).carried()).isEqualTo(Carried.YES);
        assertThat(PredictionText.lines(pool(keys, 240).without(List.of(ZONE_A))))
                .anyMatch(line -> line.contains("120 requests/s (learned)"))
                .anyMatch(line -> line.contains("declare a capacity or run `millrace ctl capacity --reset`"))
                .anyMatch(line -> line.contains("240 requests/s against a learned capacity of 120 requests/s"));
        assertThat(zones(pool(keys, 240).without(List.of(endpoint("10.0.1.2"))))
                        .get(1)
                        .capacity())
                .hasToString("70 requests/s");
        assertThat(pool("endpoint-capacity: 80, " + keys, 240)
                        .without(List.of(ZONE_A))
                        .carried())
                .isEqualTo(Carried.YES);
        assertThat(pool(keys.replace("overload: on,", ""), 240)
                        .without(List.of(ZONE_A))
                        .carried())
                .isEqualTo(Carried.UNKNOWN);
    }

    @Test
    void neitherOfTwoEqualSidesMayBeMoreThanHalfFull() {
        assertThat(pool(TWO_SIDES, 1000).without(List.of(ZONE_A)).carried()).isEqualTo(Carried.YES);
        assertThat(findings(pool(TWO_SIDES, 1200).without(List.of(ZONE_A))))
                .containsExactly("zone b of pool web would be overloaded: 1200 requests/s against a capacity of 1000"
                        + " requests/s (120%), up from 600 requests/s");
    }

    @Test
    void showsOnlyTheGrowthWithoutDemandOrCapacity() {
        for (WhatIf whatIf : List.of(pool(TWO_SIDES, 0), pool(TWO_SIDES.replace("capacity: 1000,", ""), 5000))) {
            Prediction prediction = whatIf.without(List.of(ZONE_A));

            assertThat(prediction.carried()).isEqualTo(Carried.UNKNOWN);
            assertThat(prediction.findings()).isEmpty();
            assertThat(zones(prediction).get(1).growth()).isEqualTo(2);
            assertThat(PredictionText.lines(prediction)).anyMatch(line -> line.matches(" +b +50% +100% +x2.00 .*"));
        }
    }

    @Test
    void failingOpenOrPanickingIsNoService() {
        assertThat(findings(pool(TWO_SIDES, 0).without(List.of(ZONE_A, new DrillTarget.Zone("web", "b")))))
                .containsExactly("pool web would be left with nothing: none of its 4 endpoints could serve");
        assertThat(findings(pool("failover: { panic-threshold: 60% }, " + TWO_SIDES, 0)
                        .without(List.of(ZONE_A))))
                .singleElement()
                .asString()
                .contains("panic threshold", "50% of its traffic");
    }

    @Test
    void aWeakenedZoneSpillsOverAndLosesCapacity() {
        Prediction prediction = pool(WITH_BACKUP, 1000).without(List.of(endpoint("10.0.0.1")));

        assertThat(zones(prediction).get(1).shareAfter()).isCloseTo(0.3, within(1e-9));
        assertThat(findings(prediction)).singleElement().asString().contains("zone a", "700 requests/s", "of 500");
    }

    @Test
    void aHeldTierStaysIdleWhileTheBackupCanServe() {
        selection = new Selection(Mode.NORMAL, List.of(0, Selection.WHOLE));
        states = List.of(new TierState.Held(0, 0, 0, 0L));
        WhatIf whatIf = pool("failover: { failback: manual }, " + WITH_BACKUP, 100);

        assertThat(zones(whatIf.present())).extracting(Destination::shareNow).containsExactly(0.0, 1.0);
        assertThat(zones(whatIf.without(List.of(new DrillTarget.Zone(null, "b")))))
                .extracting(Destination::shareAfter)
                .containsExactly(1.0, 0.0);
    }

    @Test
    void anEndpointCanBeOverloadedInAZoneThatIsNot() {
        String endpoints =
                "endpoints: [ { address: 10.0.0.1:80, capacity: 100 }, { address: 10.0.0.2:80, capacity: 900 },"
                        + " 10.0.0.3:80 ]";

        assertThat(findings(pool(endpoints, 300).without(List.of(endpoint("10.0.0.3")))))
                .singleElement()
                .asString()
                .startsWith("endpoint 10.0.0.1:80 of pool web would be overloaded: 150 requests/s");
        assertThat(CapacityCheck.of(pool(endpoints, 300), true, 1).losses()).isEmpty();
    }

    @Test
    void theOnlyZoneOfAPoolIsCheckedOnlyIfItHasACapacity() {
        String zone = "zones: [ { name: a, endpoints: [ 10.0.0.1:80 ] } ]";
        assertThat(CapacityCheck.of(pool(zone, 300), true, 1).problems()).isEmpty();
        assertThat(pool(zone, 300).without(List.of(ZONE_A)).carried()).isEqualTo(Carried.NO);
        assertThat(CapacityCheck.of(pool(zone.replace("a,", "a, capacity: 900,"), 300), true, 1)
                        .carried())
                .isEqualTo(Carried.NO);
    }

    @Test
    void anAddressPoolHandsItsDemandToTheBackup() {
        String policies = "{ from: [ 203.0.113.0/24 ], default: west, backup: east }, { default: east, backup: west }";
        String east = ", demand: 600, capacity: 1000";
        String west = ", demand: 200, capacity: 700";
        Prediction prediction = dns(east, west, policies, Conditions.NONE).without(List.of(EAST));

        assertThat(prediction.policies())
                .extracting(Prediction.PolicyShift::stateAfter)
                .containsExactly("normal", "failover");
        assertThat(prediction.addressPools().get(0).growth()).isEqualTo(4);
        assertThat(findings(prediction))
                .singleElement()
                .asString()
                .contains("address pool west", "800 requests/s", "of 700");

        Conditions eastDown = new Conditions(
                Map.of(new AddressId("east", "192.0.2.1"), new AddressHealth(Health.DOWN, "")), Map.of(), Set.of());
        assertThat(findings(dns(east, west, policies, eastDown).present()))
                .singleElement()
                .asString()
                .contains("800 requests/s");
    }

    @Test
    void withoutDemandAddressPoolsGrowByTheirShareOfAnswers() {
        Prediction prediction = dns("", ", capacity: 1", "{ default: [ east, west ] }", Conditions.NONE)
                .without(List.of(EAST));

        assertThat(prediction.carried()).isEqualTo(Carried.UNKNOWN);
        assertThat(prediction.addressPools().get(1).growth()).isCloseTo(1.5, within(1e-9));
    }

    @Test
    void predictionsFollowTheWeightsOfEachPolicy() {
        String weights = "default: [ { pool: east, weight: %d }, { pool: west, weight: %d } ]";
        WhatIf whatIf = dns(
                ", demand: 800, capacity: 2000",
                ", demand: 200, capacity: 900",
                "{ from: 10.0.0.0/8, " + weights.formatted(9, 1) + " }, { " + weights.formatted(70, 30) + " }",
                Conditions.NONE);
        Prediction prediction = whatIf.without(List.of(EAST));

        assertThat(prediction.policies())
                .extracting(policy -> policy.addressPools().get(1))
                .containsExactly(
                        new Prediction.AnswerShare("west", false, 0.1, 1),
                        new Prediction.AnswerShare("west", false, 0.3, 1));
        assertThat(findings(prediction))
                .singleElement()
                .asString()
                .contains("address pool west", "1000 requests/s", "up from 200");
        assertThat(CapacityCheck.of(whatIf, true, 1).carried()).isEqualTo(Carried.NO);
    }

    @Test
    void aPoolOfWeightZeroTakesNoLoad() {
        String policy = "{ default: [ { pool: east, weight: 1 }, { pool: west, weight: 0 } ] }";
        assertThat(findings(dns("", "", policy, Conditions.NONE).without(List.of(EAST))))
                .singleElement()
                .asString()
                .contains("would be left with nothing");
    }

    @Test
    void aPolicyWithoutBackupIsLeftWithNothing() {
        assertThat(findings(dns("", "", "{ default: east }", Conditions.NONE).without(List.of(EAST))))
                .singleElement()
                .asString()
                .contains("policy anyone of service www.gtm.example would be left with nothing");
    }

    @Test
    void anAnswerMustHoldForTwoChecksToRaiseOrEndAnAlarm() {
        CapacityCheck yes = CapacityCheck.of(pool(WITH_BACKUP, 900), true, 1);
        CapacityCheck no = CapacityCheck.of(
                pool(WITH_BACKUP.replace("backup, capacity: 1000", "backup, capacity: 5"), 900), true, 1);
        CapacityAlarms alarms = new CapacityAlarms();

        assertThat(List.of(yes, no, yes, no))
                .allMatch(check -> alarms.next(check, null).isEmpty());
        assertThat(alarms.next(no, "rehearsal")).singleElement().satisfies(event -> {
            assertThat(event.kind()).isEqualTo(Kind.CAPACITY_SHORT);
            assertThat(event.subject()).isEqualTo("zone a");
            assertThat(event.causes().get(0).drill()).isEqualTo("rehearsal");
        });
        assertThat(List.of(no, yes)).allMatch(check -> alarms.next(check, null).isEmpty());
        assertThat(alarms.next(yes, null)).extracting(Change::kind).containsExactly(Kind.CAPACITY_RESTORED);
    }

    @Test
    void anAlarmThatOutlivesItsDrillIsRaisedAgainWithoutTheMark() {
        CapacityCheck no = CapacityCheck.of(
                pool(WITH_BACKUP.replace("backup, capacity: 1000", "backup, capacity: 5"), 900), true, 1);
        CapacityAlarms alarms = new CapacityAlarms();
        assertThat(alarms.next(no, "rehearsal")).isEmpty();
        assertThat(alarms.next(no, "rehearsal")).hasSize(1);

        for (int i = 1; i < CapacityAlarms.CHECKS_AFTER_DRILL; i++) {
            assertThat(alarms.next(no, null)).isEmpty();
        }
        assertThat(alarms.next(no, null)).singleElement().satisfies(event -> {
            assertThat(event.kind()).isEqualTo(Kind.CAPACITY_SHORT);
            assertThat(event.causes().get(0).drill()).isNull();
        });
        assertThat(alarms.next(no, null)).isEmpty();
    }
}
