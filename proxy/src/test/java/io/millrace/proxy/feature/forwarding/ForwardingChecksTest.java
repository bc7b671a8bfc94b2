package io.millrace.proxy.feature.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.spec.ConfigSpec;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ForwardingChecksTest {
    private static final String CHECKED = "health-check: { type: tcp }, ";

    private static String file(String mode, String protocol, String binds, String listener, String pool) {
        return """
                bandwidth-groups: [ { name: g, rate: 1Mbit } ]
                links: [ { name: isp, source: 10.0.0.9, bandwidth: 1Gbit } ]
                pools: [ { name: p, %s } ]
                listeners:
                  - { name: db, forwarding: %s, protocol: %s, bind: [ %s ], pool: p, %s }
                """.formatted(
                        pool.contains("endpoints") ? pool : "endpoints: [ 10.0.0.1:80 ], " + pool,
                        mode,
                        protocol,
                        binds,
                        listener);
    }

    private static List<ConfigProblem> problems(String file) {
        return ConfigReader.read("f.yaml", file) instanceof ConfigReader.Invalid invalid
                ? invalid.problems()
                : List.of();
    }

    private static ConfigReader.Valid valid(String file) {
        assertThat(problems(file)).isEmpty();
        return (ConfigReader.Valid) ConfigReader.read("f.yaml", file);
    }

    private static void assertRefused(String file, String... texts) {
        valid(file.replaceAll("forwarding: \\w+", "forwarding: relay"));
        assertThat(problems(file))
                .singleElement()
                .asString()
                .contains(texts)
                .contains("because", "or forwarding: relay)");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "max-connections: 5",
                "when-full: wait",
                "limits: { buffer: 8KiB }",
                "bandwidth-group: g",
                "proxy-protocol: { from: [ 10.0.0.0/8 ] }",
                "tcp-keepalive: on",
                "access-log: { to: stdout }",
                "udp: { responses: 1 }",
                "udp: { responses: none }",
                "udp: { requests: 1 }",
                "udp: { max-flows: 5000 }",
                "udp: { max-flows-per-source: 5 }"
            })
    void refusesListenerKeys(String key) {
        assertRefused(
                file("nat", key.startsWith("udp") ? "udp" : "tcp", "192.0.2.1:80", key, ""),
                "f.yaml:5:",
                "listeners[0]." + key.substring(0, key.indexOf(':')));
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            false ; balance: least-connections
            false ; balance: least-request
            false ; balance: peak-ewma
            false ; hash: { bounded-load: 1.25 }
            false ; limits: { per-endpoint: 5 }
            false ; tls: on
            false ; close-on: [ down, failback ], failover: { overprovisioning: off }
            false ; proxy-protocol: v2
            false ; transparent: true
            false ; via: isp
            false ; zones: [ { name: a, via: isp, endpoints: [ 10.0.0.1:80 ] } ]
            false ; affinity: { table: { on: source, lifetime: 1h } }
            false ; affinity: { table: { on: source, size: 2000000 } }
            false ; affinity: { table: { on: flow }, on-down: fail }
            true ; affinity: { table: { on: flow, idle: 1h } }
            true ; affinity: { table: { on: flow, size: 1000 } }
            true ; timeouts: { connect: 1s }
            true ; timeouts: { connect-budget: 5s }
            true ; timeouts: { response-head: 1s }
            true ; timeouts: { tunnel-idle: 1s }
            true ; connect-retry: on
            true ; tcp-keepalive: on
            true ; ejection: on
            true ; overload: on
            true ; idle-connections: { max: 1 }
            true ; retry-budget: { min: 1 }
            true ; http2: { max-streams: 1 }, upstream-protocol: h2
            """)
    void refusesPoolKeysUnlessTheyAreHarmlessAndServeAnotherListener(boolean harmless, String key) {
        boolean udp = key.contains("flow");
        String file = file("direct", udp ? "udp" : "tcp", "192.0.2.1:80", "", key);
        assertRefused(file, "f.yaml:3:", "pools[0]." + key.substring(0, key.indexOf(':')));
        String other = udp ? "udp, pool: p" : "http, routes: [ { pool: p } ]";
        assertThat(problems(file + "  - { name: other, bind: 192.0.2.1:81, protocol: " + other + " }"))
                .hasSize(harmless ? 0 : 1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "hash: { on: path }",
                "affinity: { cookie: LB }",
                "affinity: { table: { on: tls-session } }",
                "affinity: 5",
                "balance: x",
                "endpoints: [ 5, [] ]"
            })
    void addsNothingToTheErrorsOfAnyTcpListener(String key) {
        assertThat(problems(file("nat  ", "tcp", "192.0.2.1:80", "", key)))
                .isNotEmpty()
                .isEqualTo(problems(file("relay", "tcp", "192.0.2.1:80", "", key)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            tcp ; '' ; ''
            tcp ; '' ; close-on: [ down, maintenance ]
            udp ; udp: { idle-timeout: 1m, responses: 0, requests: 0 } ; affinity: { table: { on: flow } }
            tcp ; access: { deny: [ 10.0.0.0/8 ] } ; close-on-down: true, timeouts: { stream-idle: 1m }, balance: round-robin
            tcp ; '' ; balance: first-available, affinity: { table: { on: source, idle: 1h, size: 1000 }, on-down: fail }
            tcp ; max-connections: auto, access-log: off, tcp-keepalive: off ; hash: { on: source, bounded-load: off }
            tcp ; '' ; tls: off, proxy-protocol: off, transparent: false, ejection: off, overload: off, limits: off
            tcp ; '' ; balance: rendezvous, connect-retry: off, endpoints: [ db.example:80 ]
            """)
    void acceptsDefaultsWhatAppliesAndWhatIsOff(String protocol, String listener, String pool) {
        assertThat(valid(file("direct", protocol, "192.0.2.1:80", listener, CHECKED + pool))
                        .warnings())
                .noneMatch(warning -> warning.toString().contains("forwarding"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            nat ; ":80" ; 10.0.0.1:80 ; wildcard
            nat ; 127.0.0.1:80 ; 10.0.0.1:80 ; loopback
            nat ; 169.254.7.7:80 ; 10.0.0.1:80 ; link-local
            nat ; unix:/tmp/a ; 10.0.0.1:80 ; Unix
            nat ; 192.0.2.1:0 ; 10.0.0.1:80 ; port 0
            nat ; 192.0.2.1:80 ; 10.0.0.1:81, 127.0.0.1:80 ; is on this host
            nat ; 192.0.2.1:80 ; 192.0.2.1:81 ; is on this host
            nat ; "[2001:db8::1]:80" ; unix:/tmp/a ; is on this host
            nat ; "[2001:db8::1]:80" ; 10.0.0.1:80 ; another IP version
            nat ; 192.0.2.1:80, "[2001:db8::1]:80" ; 10.0.0.1:80 ; no endpoint for this address
            direct ; 192.0.2.1:80 ; 10.0.0.1:81 ; another port
            direct ; 192.0.2.1:80 ; db.example:81 ; another port
            direct ; 192.0.2.1:80, 192.0.2.1:81 ; db.example:80 ; and port 81
            """)
    void refusesAddresses(String mode, String binds, String endpoints, String text) {
        assertRefused(file(mode, "tcp", binds, "", "endpoints: [ " + endpoints + " ]"), text);
    }

    @Test
    void refusesOtherProtocolsAndTooManyAddresses() {
        assertRefused(file("nat", "http", "192.0.2.1:80", "", ""), "protocol tcp or udp");
        String most = file(
                "nat",
                "tcp",
                IntStream.rangeClosed(1, 64)
                        .mapToObj(port -> "192.0.2.1:" + port)
                        .collect(Collectors.joining(", ")),
                "",
                "");
        valid(most);
        assertRefused(
                most + "  - { name: more, forwarding: nat, protocol: tcp, bind: 192.0.2.1:65, pool: p }", "at most 64");
    }

    @Test
    void bgpNeedsDirectAndRisksGetWarnings() {
        String ha = """
                admin: { bind: 127.0.0.1:9901 }
                ha: { addresses: [ 192.0.2.1/32 ], bgp: { local-as: 1, neighbors: [ { address: 10.0.0.254, as: 2 } ] } }
                """;
        assertRefused(ha + file("nat", "tcp", "192.0.2.1:80", "", ""), "ha.bgp");
        assertThat(valid(ha + file("direct", "tcp", "192.0.2.1:80", "", ""))
                        .warnings()
                        .toString())
                .contains("add a health-check", "add a cluster");
    }

    @Test
    void describesADualStackListener() {
        Config config = valid(file(
                        "nat",
                        "tcp",
                        "192.0.2.1:80, '[2001:db8::1]:80'",
                        "",
                        "endpoints: [ 10.0.0.1:80, '[2001:db8::2]:80' ]"))
                .config();
        assertThat(new ForwardingFeature().summary(config)).containsExactly("forwarded addresses 2");
        assertThat(new ForwardingFeature().explain(config, config.listeners().get(0)))
                .hasSize(2)
                .contains(
                        "kernel    forwarding: nat in table ip millrace_v1_nat_tcp_192.0.2.1_80; endpoints see 192.0.2.1");
    }

    /** A new key must work in the kernel, or be refused in {@link ForwardingChecks}. Then add it here. */
    @Test
    void everyKeyHasBeenConsidered() {
        assertThat(Stream.of(ConfigSpec.LISTENERS, ConfigSpec.POOLS)
                        .flatMap(list -> list.type().section().keys().stream())
                        .filter(key -> !key.doc().contains("(http only)"))
                        .map(Key::name))
                .containsOnly("""
                        name bind protocol pool split routes route-order max-connections when-full connection-limit access limits tls http3
                        proxy-protocol tcp-keepalive udp socket access-log bandwidth-group static fastcgi error-pages compression
                        forwarding balance hash affinity timeouts overload health-check ejection failover connect-retry
                        close-on close-on-down transparent via discovery endpoint-capacity zones endpoints""".split("\\s+", -1));
    }
}
