package io.millrace.proxy.feature.drill;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.feature.capacity.DrillTarget;
import io.millrace.proxy.feature.drill.DrillPlanReader.InvalidPlanException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DrillPlanReaderTest {

    private static final Config CONFIG = ((ConfigReader.Valid) ConfigReader.read("lb.yaml", """
            listeners: [ { name: web, bind: ":80", protocol: http, pool: web } ]
            pools:
              - name: web
                zones:
                  - { name: zone-a, endpoints: [ 10.0.0.1:80, "[2001:db8::1]:80" ] }
                  - { name: "007", endpoints: [ app.example.com:80, localhost:81 ] }
            gtm:
              domains: [ { name: gtm.example, name-servers: [ ns1.example.com ] } ]
              address-pools: [ { name: singapore, addresses: [ 192.0.2.1 ] } ]
              services: [ { name: www.gtm.example, policies: [ { default: singapore } ] } ]
            """)).config();

    private static final String PLAN = """
            name: lose-zone-a
            fail:
              - { zone: zone-a }
              - { address-pool: singapore }
              - { pool: web, zone: "007" }
              - { pool: web, endpoint: "[2001:db8:0::1]:80" }
              - { pool: web, endpoint: App.Example.com:80 }
              - { pool: web, endpoint: localhost:81 }
              - { node: lb-1 }
            depth: state
            duration: 10m
            abort: { error-rate: 0.07%, window: 10s }
            expect: { traffic-moved-within: 5s, failed-requests: 0, detected-within: 1500ms }
            """;

    private static DrillPlan read(String text) throws InvalidPlanException {
        return DrillPlanReader.read("plan.yaml", text, new DrillNames(CONFIG, CONFIG.pools(), List.of("lb-1", "lb-2")));
    }

    @Test
    void readsEveryKey() throws InvalidPlanException {
        DrillPlan plan = read(PLAN);

        assertThat(plan.fail()).hasSize(7).contains(new DrillTarget.Zone(null, "zone-a"));
        assertThat(plan.addressPools()).containsExactly("singapore");
        assertThat(plan.nodes()).containsExactly("lb-1");
        assertThat(plan.duration()).hasMinutes(10);
        assertThat(plan.abort()).isEqualTo(new DrillPlan.Abort(0.07 / 100, Duration.ofSeconds(10)));
        assertThat(plan.expect())
                .isEqualTo(new DrillPlan.Expect(Duration.ofMillis(1500), Duration.ofSeconds(5), null, 0));
    }

    @Test
    void onlyTheTargetsAreRequired() throws InvalidPlanException {
        assertThat(read("fail: { zone: zone-a }"))
                .isEqualTo(new DrillPlan(
                        "drill",
                        List.of(new DrillTarget.Zone(null, "zone-a")),
                        DrillPlan.Depth.STATE,
                        Duration.ofMinutes(5),
                        null,
                        new DrillPlan.Expect(null, null, null, null)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            fail: [ { zone: zone-q } ]                        | 1:17: fail[0].zone: unknown zone "zone-q"  | did you mean "zone-a"
            fail: [ { pool: wep, zone: zone-a } ]             | 1:17: fail[0].pool: unknown pool "wep"     | did you mean "web"
            fail: [ { pool: web, endpoint: 10.0.0.2:80 } ]    | 1:32: fail[0].endpoint: unknown endpoint   | did you mean "10.0.0.1:80"
            fail: [ { address-pool: singapur } ]              | 1:25: fail[0].address-pool: unknown        | did you mean "singapore"
            fail: [ { link: vpn } ]                           | 1:17: fail[0].link: unknown link "vpn"     | this node has none
            fail: [ { node: lb1 } ]                           | 1:17: fail[0].node: unknown node "lb1"     | did you mean "lb-1"
            fail: [ { node: lb-1, pool: web } ]               | 1:9: fail[0]: not a target: pool with node | { node }
            fail: [ { pool: web } ]                           | 1:9: fail[0]: not a target: pool           | { pool, zone }
            fail: []                                          | 1:7: fail: empty list                      | 1..256
            name: x                                           | 1:1: missing key "fail"                    | targets
            { fail: { zone: zone-a }, duraton: 1m }           | 1:27: unknown key "duraton"                | did you mean "duration"
            { fail: { zone: zone-a }, duration: 0s }          | 1:37: duration: out of range               | 1s..72h
            { fail: { zone: zone-a }, depth: probe }          | 1:9: fail: pool web has no health check    | depth: state
            { fail: { address-pool: singapore }, depth: probe } | 1:9: fail: address pool singapore has no | depth: state
            fail: [ { zone: "${HOME}" } ]                     | 1:17: fail[0].zone:                        | not expanded
            fail: [ { zone: zone-a ]                          | 1:24:                                      | YAML
            """)
    void reportsAMistakeWithLineAndColumn(String plan, String start, String hint) {
        assertThatThrownBy(() -> read(plan))
                .hasMessageStartingWith("plan.yaml:" + start)
                .hasMessageContaining(hint);
    }

    @Test
    void aNodeNeedsACluster() {
        DrillNames alone = new DrillNames(CONFIG, CONFIG.pools(), List.of());
        assertThatThrownBy(() -> DrillPlanReader.read("plan.yaml", "fail: { node: lb-1 }", alone))
                .hasMessageStartingWith("plan.yaml:1:15: fail.node: this node has no cluster");
    }

    @Test
    void anEmptyPlanNamesItsKeys() {
        assertThatThrownBy(() -> read("# nothing")).hasMessageContaining("is empty (expected: keys name, fail,");
    }

    @Test
    void aDamagedPlanIsRefusedOrSurvivesItsLease() {
        SplittableRandom random = new SplittableRandom(25);
        int accepted = 0;
        for (int round = 0; round < 500; round++) {
            StringBuilder text = new StringBuilder(PLAN);
            int at = random.nextInt(text.length());
            text.replace(at, at + random.nextInt(3), "" + PLAN.charAt(random.nextInt(PLAN.length())));
            DrillPlan plan;
            try {
                plan = read(text.toString());
            } catch (InvalidPlanException refused) {
                assertThat(refused).hasMessageStartingWith("plan.yaml:");
                continue;
            }
            accepted++;
            assertThat(readBack(plan)).isEqualTo(plan);
        }
        assertThat(accepted).isPositive();
    }

    private static DrillPlan readBack(DrillPlan plan) {
        try {
            return DrillPlanReader.read("lease", DrillPlanText.of(plan), null);
        } catch (InvalidPlanException refused) {
            throw new AssertionError(refused);
        }
    }
}
