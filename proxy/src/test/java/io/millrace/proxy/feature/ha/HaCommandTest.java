package io.millrace.proxy.feature.ha;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.cli.Commands;
import io.millrace.proxy.control.client.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code millrace ha keepalived} and {@code millrace ha bird}. */
class HaCommandTest {
    private static final String VRRP = "vrrp: { interface: lo, router-id: 7, priority: 150 }";
    private static final String BGP =
            "bgp: { local-as: 65001, neighbors: [ { address: 10.0.0.254, as: 65000 } ], bfd: 100ms }";

    @TempDir
    Path directory;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int run(String command, String admin, String ha) throws IOException {
        Path file = Files.writeString(directory.resolve("millrace.yaml"), """
                ha: { %s }
                %s
                listeners: [ { name: web, bind: "192.0.2.10:80", protocol: http, pool: web } ]
                pools: [ { name: web, endpoints: [ 127.0.0.1:81 ] } ]
                """.formatted(ha, admin));
        return Commands.execute(new PrintWriter(out), new PrintWriter(err, true), "ha", command, file.toString());
    }

    @Test
    void keepalivedFollowsTheAdminPortAndDoesNotPreempt() throws IOException {
        String admin = "admin: { bind: \":9901\", token-file: tokens, tls: { certificate: a.pem, key: a.key } }";
        assertThat(run("keepalived", admin, "addresses: [ 192.0.2.10/24, \"2001:db8::10\" ], " + VRRP))
                .as("%s", err)
                .isZero();
        assertThat(out.toString())
                .contains("-fsgk ", " https://127.0.0.1:9901/ready\"", "priority 150", "advert_int 0.15", "nopreempt")
                .contains("vrrp_higher_prio_send_advert true")
                .containsIgnoringWhitespaces("virtual_ipaddress { 192.0.2.10/24 }")
                .containsIgnoringWhitespaces("virtual_ipaddress_excluded { 2001:db8:0:0:0:0:0:10/128 }");
    }

    @ParameterizedTest
    @CsvSource({"'127.0.0.1, 198.51.100.77', 198.51.100.77", "127.0.0.1, 127.0.0.1"})
    void aNodeIsNotItsOwnUnicastPeerUnlessTheFileIsForAnotherMachine(String peers, String kept) throws IOException {
        String ha = "addresses: 192.0.2.10, vrrp: { interface: lo, router-id: 7, peers: [ " + peers + " ] }";
        assertThat(run("keepalived", "admin: {}", ha)).isZero();
        assertThat(out.toString().replaceAll("#.*", "")).containsIgnoringWhitespaces("unicast_peer { " + kept + " }");
    }

    @Test
    void birdAnnouncesHostRoutesOnlyWhenEnabled() throws IOException {
        assertThat(run("bird", "admin: {}", "addresses: [ 192.0.2.10/24 ], " + BGP))
                .isZero();
        assertThat(out.toString())
                .containsIgnoringWhitespaces("{ disabled; ipv4; route 192.0.2.10/32 blackhole; }")
                .contains("local as 65001;", "neighbor 10.0.0.254 as 65000;", "interval 100 ms;", "bfd on;");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            keepalived | admin: {}                      | addresses: 192.0.2.10, BGP                                                            | has no ha.vrrp section
            bird       | admin: {}                      | addresses: 192.0.2.10, VRRP                                                           | has no ha.bgp section
            watch      | admin: {}                      | addresses: 192.0.2.10, VRRP                                                           | has no ha.bgp section
            keepalived | ''                             | addresses: 192.0.2.10, VRRP                                                           | such as admin: {}
            bird       | admin: { bind: "127.0.0.1:0" } | addresses: 192.0.2.10, BGP                                                            | a fixed port
            bird       | admin: { tls: { certificate: a.pem, client-ca: b.pem } } | addresses: 192.0.2.10, BGP                                  | requires a client certificate
            keepalived | admin: {}                      | addresses: 192.0.2.10/33, VRRP                                                        | a prefix length 1..32
            keepalived | admin: {}                      | addresses: 0.0.0.0, VRRP                                                              | not the address of one machine
            keepalived | admin: {}                      | addresses: [ 192.0.2.10, 192.0.2.10/24 ], VRRP                                        | duplicate address
            keepalived | admin: {}                      | addresses: 192.0.2.10, vrrp: { interface: "a } b", router-id: 7 }                     | a network interface
            keepalived | admin: {}                      | addresses: 192.0.2.10, vrrp: { interface: a, router-id: 7, interval: 15ms }           | a multiple of 10ms
            keepalived | admin: {}                      | addresses: 192.0.2.10, vrrp: { interface: a, router-id: 7, peers: "2001:db8::1" }     | wrong address family
            bird       | admin: {}                      | addresses: "2001:db8::10", BGP                                                        | no neighbor to announce
            bird       | admin: {}                      | addresses: 192.0.2.10, bgp: { local-as: 0, neighbors: { address: 10.0.0.1, as: 1 } }  | an AS number
            keepalived | admin: {} | addresses: 192.0.2.10, vrrp: { interface: a, router-id: 7, source: "2001:db8::1" } | wrong address family
            keepalived | admin: {} | addresses: 192.0.2.10, vrrp: { interface: a, router-id: 7, options: "virtual_routes include /a" } | words and addresses
            keepalived | admin: {} | addresses: 192.0.2.10, vrrp: { interface: a, router-id: 7, options: "virtual_rules a } b" } | words and addresses
            keepalived | admin: {} | addresses: [ 192.0.2.1, 192.0.2.2 ], vrrp: [ { interface: a, router-id: 7, addresses: 192.0.2.1 }, { interface: a, router-id: 7, addresses: 192.0.2.2 } ] | duplicate router-id
            keepalived | admin: {}                      | addresses: 192.0.2.10, track: wbe, VRRP                                               | unknown pool
            keepalived | admin: {}                      | addresses: 192.0.2.10, track: off, VRRP                                               | [] to track none
            keepalived | admin: {}                      | addresses: 192.0.2.10, track: web, VRRP                                               | a cluster section
            """)
    void refusesMistakes(String command, String admin, String ha, String message) throws IOException {
        assertThat(run(command, admin, ha.replace("VRRP", VRRP).replace("BGP", BGP)))
                .isEqualTo(ExitCode.MISUSED);
        assertThat(err.toString()).contains(message);
        assertThat(out.toString()).isEmpty();
    }

    @Tag("lab")
    @ParameterizedTest
    @ValueSource(
            strings = {
                "addresses: [ 192.0.2.10/24 ], vrrp: { interface: one, router-id: 7 }",
                "addresses: [ 192.0.2.10/24 ], vrrp: { interface: one, router-id: 7,"
                        + " options: [ virtual_routes 10.1.0.0/16 via 192.0.2.9 dev one, track_interface two,"
                        + " virtual_rules from 192.0.2.10 table 7 priority 9, use_vmac, vmac_xmit_base,"
                        + " static_routes 10.2.0.0/16 dev one, static_ipaddress 192.0.2.3/24 dev one ] }",
                "addresses: [ 192.0.2.10, \"2001:db8::10/64\" ], vrrp: { interface: one, router-id: 255, priority: 254,"
                        + " interval: 1s, preempt: true, peers: [ 127.0.0.1, 192.0.2.2, 192.0.2.3 ] }",
                "addresses: [ \"2001:db8::10/64\" ], vrrp: { interface: one, router-id: 1, interval: 10ms }",
                "addresses: [ \"2001:db8::10/64\" ], vrrp: { interface: one, router-id: 1, peers: \"2001:db8::2\" }"
            })
    void keepalivedAcceptsTheFile(String ha) throws IOException {
        assertThat(run("keepalived", "admin: { bind: \"[::1]:9900\" }", ha)).isZero();
        assertAccepted("""
                ip link add one up type veth peer name two; ip link set two up
                ip address add 192.0.2.1/24 dev one; ip address add 2001:db8::1/64 dev one nodad
                keepalived --config-test --use-file="$0"
                """);
    }

    @Tag("lab")
    @ParameterizedTest
    @ValueSource(
            strings = {
                "addresses: [ 192.0.2.10/24 ], " + BGP,
                "addresses: [ 192.0.2.10, 192.0.2.11, \"2001:db8::10\" ], bgp: { local-as: 4200000000, router-id: 10.0.0.1,"
                        + " neighbors: [ { address: 10.0.0.254, as: 4200000000 }, { address: \"2001:db8:1::1\", as: 1 } ] }"
            })
    void birdAcceptsTheFile(String ha) throws IOException {
        assertThat(run("bird", "admin: {}", ha)).as("%s", err).isZero();
        assertAccepted("bird -p -c \"$0\"");
    }

    @Tag("lab")
    @Test
    void birdTakesItsRouterIdFromAnAddressOfThisNodeAlone() throws IOException {
        assertThat(run("bird", "admin: {}", "addresses: [ 9.0.0.1, 9.0.0.2 ], " + BGP))
                .isZero();
        assertAccepted("""
                ip link add one up type veth peer name docker0; ip link set docker0 up; ip link set lo up
                ip address add 10.0.0.7/24 dev one; ip address add 9.9.0.1/16 dev docker0
                ip address add 9.0.0.1/32 dev lo; ip address add 9.0.0.2/32 dev lo
                timeout 60 bird -f -c "$0" -s "$0.ctl" &
                trap "kill $!" EXIT
                until birdc -s "$0.ctl" show status > "$0.status" 2>&1; do kill -0 $!; sleep 0.05; done
                cat "$0.status"; grep -q "Router ID is 10.0.0.7" "$0.status"
                """);
    }

    /** Runs a script on the generated file, in a network namespace of its own. */
    private void assertAccepted(String script) throws IOException {
        assumeTrue("root".equals(System.getProperty("user.name")), "network namespaces need root");
        Path file = Files.writeString(directory.resolve("generated.conf"), out.toString());
        Process process = new ProcessBuilder("unshare", "-n", "sh", "-ec", script, file.toString())
                .redirectErrorStream(true)
                .start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.onExit().join().exitValue()).as(said).isZero();
    }
}
