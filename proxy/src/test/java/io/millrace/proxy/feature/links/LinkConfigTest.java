package io.millrace.proxy.feature.links;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.ViaConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.testing.TestNode;
import java.util.List;
import org.junit.jupiter.api.Test;

class LinkConfigTest {
    private static final String LISTENER = "listeners: [ { name: web, bind: 80, protocol: tcp, pool: app } ]\n";

    private static List<String> problems(String text) {
        return ((ConfigReader.Invalid) ConfigReader.read("t.yaml", LISTENER + text))
                .problems().stream().map(ConfigProblem::toString).toList();
    }

    @Test
    void readsTheShortFormsAndThePoolsDefault() {
        Config config = TestNode.config(1, LISTENER + """
                links:
                  - { name: a, source: 10.0.0.1, bandwidth: 1Gbit }
                  - { name: b, interface: tun0, mark: 0xffffffff }
                pools:
                  - name: app
                    via: a
                    zones:
                      - { name: inherits, endpoints: [ 10.1.0.1:80 ] }
                      - { name: list, via: [ a, b ], endpoints: [ 10.1.0.2:80 ] }
                      - { name: full, via: { primary: b, backup: [ a ] }, endpoints: [ 10.1.0.3:80 ] }
                """);
        assertThat(config.pools().get(0).zones())
                .extracting(ZoneConfig::via)
                .containsExactly(
                        new ViaConfig(List.of("a"), List.of(), false),
                        new ViaConfig(List.of("a", "b"), List.of(), false),
                        new ViaConfig(List.of("b"), List.of("a"), false));
        assertThat(LinksFeature.linksOf(config).get(0).bitsPerSecond()).isEqualTo(1_000_000_000);
        assertThat(LinksFeature.linksOf(config).get(1).mark().value()).isEqualTo(-1);
    }

    @Test
    void reportsEachMistakeAtItsPlace() {
        assertThat(problems("""
                links:
                  - { name: line-1, source: [ 10.0.0.1, 10.0.0.1 ] }
                  - { name: line-2, source: 0.0.0.0, mark: 0 }
                pools:
                  - { name: app, via: { primary: [ line1, line-2 ], backup: line-2 }, endpoints: 10.1.0.1:80 }
                  - { name: six, via: line-1, endpoints: "[2001:db8::1]:80" }
                """))
                .satisfiesExactly(
                        each -> assertThat(each).startsWith("t.yaml:3:41:").contains("duplicate address"),
                        each -> assertThat(each).startsWith("t.yaml:4:29:").contains("not the address of one"),
                        each -> assertThat(each).startsWith("t.yaml:4:44:").contains("out of range"),
                        each -> assertThat(each).startsWith("t.yaml:6:36:").contains("did you mean \"line-1\""),
                        each -> assertThat(each).startsWith("t.yaml:6:61:").contains("duplicate link"),
                        each -> assertThat(each).startsWith("t.yaml:7:42:").contains("IPv6 source address"));
    }

    private static List<String> problemsOfCheck(String keys) {
        return problems("""
                links: [ { name: a, health-check: { type: tcp, address: 10.0.0.1, port: 22, %s } } ]
                pools: [ { name: app, via: a, endpoints: 10.1.0.1:80 } ]
                """.formatted(keys));
    }

    @Test
    void refusesLimitsThatTheCheckCannotMeasure() {
        assertThat(problemsOfCheck("max-delay: 300ms"))
                .singleElement()
                .asString()
                .contains("timeout of 300ms");
        assertThat(problemsOfCheck("max-delay: 1s, timeout: 3s"))
                .singleElement()
                .asString()
                .contains("1ms..999ms");
        for (String share : List.of("0.5%", "3", "0%", "51%")) {
            assertThat(problemsOfCheck("max-loss: " + share))
                    .singleElement()
                    .asString()
                    .contains("1%..50%");
        }
    }

    private static List<String> portWarnings(String listener, String pool) {
        return PortBudget.warnings(TestNode.config(1, """
                links:
                  - { name: two, source: [ 10.0.0.1, 10.0.0.2, "2001:db8::2" ] }
                  - { name: vpn, interface: tun0 }
                  - { name: other, interface: tun1 }
                listeners: [ { name: in, bind: 80, pool: app, %s } ]
                pools: [ { name: app, %s } ]
                """.formatted(listener, pool)), 1000);
    }

    @Test
    void warnsWhenTheLimitsExceedThePorts() {
        String one = "endpoints: 10.1.0.1:80";
        String limited = "protocol: tcp, max-connections: 2001";
        assertThat(portWarnings(limited, "via: two, " + one))
                .singleElement()
                .asString()
                .contains("2001 connections", "2000 source ports", "primary links");
        assertThat(portWarnings(limited, "via: { primary: [ two, vpn ] }, " + one))
                .isEmpty();
        assertThat(portWarnings(limited, "via: two, endpoints: [ 10.1.0.1:80, 10.1.0.2:80 ]"))
                .isEmpty();
        assertThat(portWarnings(limited, one)).hasSize(1);
        assertThat(portWarnings("protocol: tcp", "via: two, " + one)).isEmpty();
        assertThat(portWarnings("protocol: udp", "via: two, " + one))
                .singleElement()
                .asString()
                .contains("UDP");
        assertThat(portWarnings("protocol: http, max-connections: 1500", "via: { primary: two, backup: vpn }, " + one))
                .singleElement()
                .asString()
                .contains("backup links");
        String backups = "via: { primary: two, backup: [ vpn, other ]%s }, " + one;
        assertThat(portWarnings("protocol: tcp, max-connections: 1500", backups.formatted("")))
                .isEmpty();
        assertThat(portWarnings("protocol: tcp, max-connections: 1500", backups.formatted(", backup-order: listed")))
                .singleElement()
                .asString()
                .contains("backup link vpn");
    }
}
