package io.millrace.proxy.feature.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.value.Workload;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CapacitySpecTest {
    private static ConfigReader.Result read(String primary, String backup, String more) {
        return ConfigReader.read("lb.yaml", """
                listeners: [ { name: web, bind: ":8080", protocol: http, pool: web } ]
                pools:
                  - name: web
                    zones:
                      - { name: a, capacity: %s, endpoints: [ 10.0.0.1:80 ] }
                      - { name: b, role: backup, %s }
                """.formatted(primary, backup) + more);
    }

    private static ConfigReader.Result read(String capacity) {
        return read(capacity, "endpoints: [ 10.0.1.1:80 ]", "");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "5000 | 5000 requests/s",
                "5000/s | 5000 requests/s",
                "5000rps | 5000 requests/s",
                "5000 req/s | 5000 requests/s",
                "5000r/s | 5000 requests/s",
                "10_000 qps | 10000 requests/s",
                "1.5k | 1500 requests/s",
                "600/min | 10 requests/s",
                "2000 connections | 2000 connections",
                "1Gbit | 1Gbit",
                "500 Mbps | 500Mbit",
                "{ requests: 5000/s, connections: 2k, bandwidth: 1Gbit } | 5000 requests/s, 2000 connections, 1Gbit"
            })
    void readsTheUsualSpellings(String text, String meaning) {
        assertThat(((ConfigReader.Valid) read(text))
                        .config()
                        .find(CapacityConfig.class)
                        .ofZone("web", "a"))
                .hasToString(meaning);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "0 | more than 0",
                "-5 | not valid",
                "lots | not valid",
                "50% | not valid",
                "2000M | at most 1000000000",
                "100MB/s | bytes instead of bits",
                "1G | ambiguous unit",
                "{} | no measure",
                "{ request: 5 } | did you mean \"requests\"",
                "[ 5 ] | 5000/s"
            })
    void refusesMistakesWithTheirPlace(String text, String message) {
        assertThat(((ConfigReader.Invalid) read(text)).problems())
                .singleElement()
                .asString()
                .contains("lb.yaml:5:", message);
    }

    @Test
    void anyTextIsRefusedOrAPositiveAmount() {
        Random random = new Random(25);
        List<String> parts = List.of("0", "1", "999", ".", "_", "k", "M", "G", " ", "/", "s", "bit", "rps", "conns");
        for (int i = 0; i < 200; i++) {
            StringBuilder text = new StringBuilder();
            random.ints(1 + random.nextInt(4), 0, parts.size()).forEach(part -> text.append(parts.get(part)));
            if (read("\"" + text + "\"") instanceof ConfigReader.Valid valid) {
                Workload capacity = valid.config().find(CapacityConfig.class).ofZone("web", "a");
                assertThat(Workload.Measure.values())
                        .as("%s", text)
                        .satisfiesOnlyOnce(measure ->
                                assertThat(capacity.amountOrZero(measure)).isPositive());
            }
        }
    }

    @Test
    void warnsOfABackupThatCouldNotCarryItsPrimary() {
        String endpoints =
                "endpoints: [ { address: 10.0.1.1:80, capacity: 300 }, { address: 10.0.1.2:80, capacity: 300 } ]";

        assertThat(((ConfigReader.Valid) read("1000", endpoints, "")).warnings())
                .singleElement()
                .asString()
                .contains(
                        "lb.yaml:6:",
                        "backup zone b could not carry primary zone a of pool web: a capacity of 600 requests/s against"
                                + " 1000 requests/s");
        assertThat(((ConfigReader.Valid) read("600", endpoints, "")).warnings()).isEmpty();
        assertThat(((ConfigReader.Valid) read("1Gbit", endpoints, "")).warnings())
                .isEmpty();
        assertThat(((ConfigReader.Valid) read("1000")).warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "tier: 1, capacity: 600 | 0",
                "tier: 2, capacity: 600 | 2",
                "tier: 2, capacity: 1000 | 1",
                "tier: 2 | 1"
            })
    void onlyBackupZonesOfOneTierAddUp(String zoneC, int warnings) {
        ConfigReader.Result result = read(
                "1000",
                "capacity: 600, endpoints: 10.0.1.1:80",
                "      - { name: c, " + zoneC + ", endpoints: 10.0.2.1:80 }");

        assertThat(((ConfigReader.Valid) result).warnings()).hasSize(warnings);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{ address-pool: east } | no traffic manager gets this report",
                "{ address-pool: east, to: 'http://192.0.2.53:9900/status?a' } | URL with a query",
                "{ address-pool: east, to: 'http://192.0.2.53:9900', pools: [ wbe ] } | unknown pool",
                "{ address-pool: east, to: 'http://192.0.2.53:9900', token-file: missing } | no such file"
            })
    void refusesADemandReportThatCannotWork(String section, String message) {
        assertThat(((ConfigReader.Invalid) read("5", "endpoints: 10.0.1.1:80", "demand-report: " + section)).problems())
                .singleElement()
                .asString()
                .contains("lb.yaml:7:", message);
    }
}
