package io.millrace.proxy.feature.importer.keepalived;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.feature.ha.HaConfig;
import io.millrace.proxy.feature.ha.KeepalivedFile;
import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.core.ImportResult;
import io.millrace.proxy.feature.importer.core.Outcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class KeepalivedImportTest {

    private static final String INSTANCE = """
            vrrp_instance %s {
                state BACKUP
                interface eth0
                virtual_router_id 51
                priority %d
                %s
                virtual_ipaddress { %s }
            }
            """;

    @TempDir
    Path directory;

    private ImportResult imported(String source) throws Exception {
        return Imports.of(directory, "keepalived.conf", source);
    }

    private HaConfig ha(String source) throws Exception {
        return HaConfig.of(Imports.valid(directory, imported(source)));
    }

    @Test
    void theGeneratedKeepalivedFileHasTheEffectiveValuesOfTheSource() throws Exception {
        Config config = Imports.valid(
                directory,
                imported(INSTANCE.formatted("web", 120, "unicast_peer {\n192.0.2.2/24\n}", "192.0.2.10/24 dev eth0")));
        HaConfig ha = HaConfig.of(config);
        assertThat(KeepalivedFile.generate(ha.vrrp(), config.admin()))
                .contains("interface eth0\n", "virtual_router_id 51\n", "priority 120\n", "advert_int 1\n")
                .contains("192.0.2.2\n", "192.0.2.10/24\n")
                .doesNotContain("nopreempt");
    }

    @Test
    void nopreemptHoldsOnlyForABackup() throws Exception {
        String backup = INSTANCE.formatted("web", 100, "nopreempt\nadvert_int 0.25", "192.0.2.10");
        assertThat(ha(backup).vrrp().get(0).preempt()).isFalse();
        assertThat(ha(backup).vrrp().get(0).interval()).isEqualTo(Duration.ofMillis(250));
        assertThat(ha(backup.replace("BACKUP", "MASTER")).vrrp().get(0).preempt())
                .isTrue();
    }

    @Test
    void instancesKeepTheirAddressesGroupsAndScripts() throws Exception {
        ImportResult result = imported("vrrp_sync_group g {\ngroup { a b }\nnotify \"/bin/true x\" nobody\n}\n"
                + INSTANCE.formatted("a", 100, "strict_mode", "192.0.2.10")
                + INSTANCE.replace("51", "52").formatted("b", 90, "notify_master /bin/true", "192.0.2.11 dev eth1"));
        assertThat(generated(result))
                .containsSubsequence(
                        "priority 100",
                        "no_accept",
                        "notify \"/bin/true x\" nobody",
                        "192.0.2.10/32\n",
                        "priority 90",
                        "notify_master \"/bin/true\" root",
                        "192.0.2.11/32 dev eth1",
                        "vrrp_sync_group g",
                        "millrace\n",
                        "millrace_2\n")
                .containsOnlyOnce("no_accept");
    }

    private String generated(ImportResult result) {
        Config config = Imports.valid(directory, result);
        return KeepalivedFile.generate(HaConfig.of(config).vrrp(), config.admin());
    }

    @Test
    void statesWhatBecomesOfPasswordsAndScriptsWithoutShowingThem() throws Exception {
        ImportResult result = imported("vrrp_script up {\nscript \"check --token hunter2\"\nweight -2\n}\n"
                + INSTANCE.formatted(
                        "web", 100, "authentication {\nauth_pass hunter2\n}\ntrack_script { up }", "192.0.2.10"));
        assertThatThrownBy(() -> generated(result)).hasMessageContaining("vrrp.password: no such file");
        Files.writeString(directory.resolve("vrrp.password"), "hunter2\n}\ninclude x");
        assertThatThrownBy(() -> generated(result))
                .hasMessageContaining("not a password")
                .hasMessageNotContaining("hunter2");
        Files.writeString(directory.resolve("vrrp.password"), "hunter2\n");
        assertThat(generated(result)).contains(" version 2\n", "auth_type PASS\n", "auth_pass hunter2\n");
        assertThat(Imports.report(result))
                .contains("the password is not copied", "track_script: replaced by", "has no listener");
        assertThat(Imports.report(result) + result.yaml()).doesNotContain("hunter2");
    }

    @Test
    void readsParametersAndIncludes() throws Exception {
        Files.createDirectory(directory.resolve("conf.d"));
        Files.writeString(directory.resolve("conf.d/a.conf"), "$VIP=192.0.2.10\n");
        assertThat(ha("include conf.d/*.conf ! all\n" + INSTANCE.formatted("web", 100, "", "${VIP}/25"))
                        .addresses())
                .map(Object::toString)
                .containsExactly("192.0.2.10/25");
    }

    @Test
    void aVirtualServerBecomesAListenerAndAPool() throws Exception {
        ImportResult result = imported("""
                virtual_server 192.0.2.10 80
                {
                    delay_loop 6
                    lb_algo wrr
                    lb_kind DR
                    persistence_timeout 50
                    sorry_server 10.0.0.9 80
                    real_server 10.0.0.1 8080 {
                        weight 3
                        HTTP_GET {
                            url {
                                path /up
                                status_code 200
                            }
                            connect_timeout 3
                            retry 2
                        }
                    }
                }
                """);
        Imports.valid(directory, result);
        assertThat(result.yaml())
                .contains("bind: 192.0.2.10:80", "protocol: tcp", "balance: round-robin", "on: source, idle: 50s")
                .contains("path: /up", "expect-status: 200", "interval: 6s", "timeout: 3s", "fall: 3")
                .contains("{address: '10.0.0.1:80', weight: 3}", "role: backup", "forwarding: direct", "CAP_NET_ADMIN")
                .doesNotContain("transparent");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            192.0.2.10 ; delay_loop 5 ; 10.0.0.1 80 { ; true ; replaces the scheduler
            192.0.2.10 ; lb_algo wlc ; 10.0.0.1 80 { uthreshold 0 ; true ; balance: round-robin
            192.0.2.10 ; lb_algo sed ; 10.0.0.1 80 { ; true ; balance: round-robin
            192.0.2.10 ; lb_algo mh ; 10.0.0.1 80 { ; true ; balance: maglev
            192.0.2.10 ; lb_algo fo ; 10.0.0.1 80 { ; true ; balance: first-available
            2001:db8::10 ; protocol UDP|ops|persistence_timeout ; 2001:db8::1 53 { ; true ; stay with one endpoint
            192.0.2.10 ; sorry_server 127.0.0.1 80 ; 10.0.0.1 80 { ; true ; add a backup zone
            192.0.2.10 ; lb_algo rr ; 10.0.0.1 8099 { TCP_CHECK { connect_port 8099 } ; true ; port: 8099
            192.0.2.10 ; lb_algo wlc ; 10.0.0.1 80 { uthreshold 5 ; false ; cannot enforce uthreshold
            192.0.2.10 ; lb_algo wlc ; 127.0.0.1 80 { ; false ; on other hosts
            192.0.2.10 ; lb_algo wlc ; 2001:db8::1 80 { ; false ; one IP version
            127.0.0.10 ; lb_algo wlc ; 10.0.0.1 80 { ; false ; routable
            192.0.2.10 ; lb_kind TUN ; 10.0.0.1 80 { ; false ; Millrace is a proxy
            """)
    void directRoutingPassesCheck(String address, String settings, String real, boolean direct, String text)
            throws Exception {
        ImportResult result = imported("virtual_server %s 80 {|lb_kind DR|%s|real_server %s|}|}|"
                .formatted(address, settings, real)
                .replace('|', '\n'));
        Imports.config(directory, result);
        assertThat(result.report().refused()).isEqualTo(settings.contains("sorry_server") ? 1 : 0);
        assertThat(result.yaml().contains("forwarding: direct\n"))
                .as(result.yaml())
                .isEqualTo(direct);
        assertThat(Imports.report(result).contains("CAP_NET_ADMIN")).isEqualTo(direct);
        assertThat(result.yaml() + Imports.report(result)).contains(text);
    }

    @Test
    void eachPortOfADirectGroupKeepsItsNumber() throws Exception {
        String ports = IntStream.rangeClosed(1, 65)
                .mapToObj(port -> "192.0.2.10 " + port + "\n")
                .collect(Collectors.joining());
        ImportResult result = imported("virtual_server_group g {\n" + ports
                + "}\nvirtual_server group g {\nlb_kind DR\nreal_server 10.0.0.1 0 {\n}\n}\n");
        assertThat(Imports.valid(directory, result).pools()).hasSize(65);
        assertThat(result.yaml()).contains("10.0.0.1:1'", "10.0.0.1:65'").containsOnlyOnce("at most 64 addresses");
    }

    @Test
    void natKeepsTheClientsAddressAndTheRealServersPort() throws Exception {
        ImportResult result = imported("""
                virtual_server 2001:db8::10 53 {
                    protocol UDP
                    real_server 2001:db8::1 5353 { weight 1 }
                }
                """);
        Imports.valid(directory, result);
        assertThat(result.yaml()).contains("protocol: udp", "transparent: true", "[2001:db8::1]:5353");
    }

    @Test
    void aPasswordWithBracesAndQuotesStaysOutOfTheReport() throws Exception {
        ImportResult result =
                imported(INSTANCE.formatted("web", 100, "authentication { auth_pass a}h\"{x9z }", "192.0.2.10"));
        assertThat(result.yaml() + Imports.report(result))
                .contains("192.0.2.10")
                .doesNotContain("x9z");
    }

    @Test
    void aFirewallMarkIsRefused() throws Exception {
        ImportResult result = imported("virtual_server fwmark 1 {\nreal_server 10.0.0.1 80 {\n}\n}\n");
        assertThat(result.report().count(Outcome.REFUSED)).isEqualTo(2);
        assertThat(Imports.report(result)).contains("keepalived.conf:1 virtual_server: a listener needs");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            global_defs { vrrp_check_unicast_src } ; debug ; vrrp_check_unicast_src
            global_defs { new_filter } ; debug ; new_filter
            vrrp_sync_group g { new_filter } ; debug ; new_filter
            static_routes { blackhole $NET } ; debug ; static_routes
            virtual_server 192.0.2.10 53 {|protocol UDP|real_server 10.0.0.1 53 { uthreshold 5 }|} ; debug ; uthreshold
            virtual_server 192.0.2.10 80 { real_server 10.0.0.1 80 { MISC_CHECK { misc_path a } } } ; debug ; absolute path
            virtual_server 192.0.2.10 80 { real_server 10.0.0.1 80 { MISC_CHECK { misc_path /a|misc_dynamic } } } ; debug ; misc_dynamic
            '' ; @one no_accept ; not expanded
            '' ; notify_master "/bin/fw $1"  ; notify_master
            '' ; unicast_peer { 192.0.2.2 min_ttl 255 } ; TTL
            '' ; virtual_ipaddress { 192.0.2.11 scope host } ; scope
            """)
    void aGuardWithoutAnEquivalentIsUnresolved(String top, String inInstance, String named) throws Exception {
        ImportResult result =
                imported(top.replace('|', '\n') + "\n" + INSTANCE.formatted("web", 100, inInstance, "192.0.2.10"));
        assertThat(result.yaml()).containsPattern("(?s)unresolved-import:.*" + named + ".*\nadmin:");
    }

    @Test
    void optionsReturnToTheirPlaces() throws Exception {
        String options = "use_vmac\npreempt_delay 9\ntrack_interface {\neth0\neth1\neth2\n}\nmcast_src_ip 192.0.2.1";
        String source = "static_routes { blackhole 10.0.0.0/8 }\n" + INSTANCE.formatted("a", 9, options, "192.0.2.10");
        assertThat(generated(imported(source)))
                .contains("    use_vmac\n", "preempt_delay 9", "mcast_src_ip 192.0.2.1")
                .containsIgnoringWhitespaces("track_interface { eth1 eth2 }")
                .endsWith("}\nstatic_routes {\n    blackhole 10.0.0.0/8\n}\n");
        assertThat(generated(imported(source.replace("use_vmac", "nopreempt")))).doesNotContain("preempt_delay");
    }

    @Test
    void aTemplateIsNamed() {
        assertThatThrownBy(() -> imported(INSTANCE.formatted("a", 9, "", "{{VIP}}")))
                .hasMessageContaining("template");
    }

    @Test
    void anotherServicesScriptAndAMulticastGroupNeedAction() throws Exception {
        assertThat(Imports.report(
                        imported("global_defs { vrrp_mcast_group4 224.0.0.9 }\nvrrp_script s { script db }\n")))
                .contains("standard multicast group", "see ha.track");
    }

    @Test
    void routesAndOneScriptForAllServersAreTranslated() throws Exception {
        String source =
                INSTANCE.formatted("web", 100, "virtual_routes { 10.1.0.0/16 via 192.0.2.1 }", "192.0.2.10") + """
                virtual_server 192.0.2.10 80 {
                    real_server 10.0.0.1 80 { MISC_CHECK { misc_path "/bin/true 10.0.0.1 10.0.0.11" } }
                    real_server 10.0.0.2 80 { MISC_CHECK { misc_path "/bin/true 10.0.0.2 10.0.0.11" } }
                }
                """;
        ImportResult result = imported(source);
        Imports.valid(directory, result);
        assertThat(result.yaml()).contains("10.1.0.0/16 via 192.0.2.1", "/bin/true $MILLRACE_ADDRESS 10.0.0.11");
        assertThat(imported(source.replace("true 10.0.0.2", "false")).yaml()).contains("unresolved-import");
    }

    @ParameterizedTest
    @CsvSource({
        "> /dev/null, true",
        ">/dev/null 2>&1, true",
        "&>/dev/null, true",
        "> /dev/null.log, false",
        ">/dev/null || true, false"
    })
    void aCheckCommandMayDiscardItsOutput(String suffix, boolean isTranslated) throws Exception {
        ImportResult result = imported("""
                virtual_server 192.0.2.10 80 {
                    real_server 10.0.0.1 80 { MISC_CHECK { misc_path "/bin/true 10.0.0.1 %s" } }
                }
                """.formatted(suffix));
        assertThat(result.yaml()).contains(isTranslated ? "/bin/true $MILLRACE_ADDRESS]" : "unresolved-import");
    }

    @Test
    void ordinarySettingsAndOneThresholdAreTranslated() throws Exception {
        ImportResult result = imported(INSTANCE.formatted("web", 100, "accept", "192.0.2.10") + """
                global_defs {
                    router_id one
                    vrrp_strict
                    vrrp_garp_interval 0
                    garp_master_delay 3
                }
                vrrp_sync_group old { web }
                vrrp_sync_group new { group { web } }
                virtual_server 192.0.2.10 80 {
                    real_server 10.0.0.1 80 { uthreshold 5 }
                }
                """);
        Imports.valid(directory, result);
        assertThat(result.yaml()).contains("limits: {per-endpoint: 5, queue: 0}");
    }
}
