package io.millrace.proxy.feature.forwarding;

import static io.millrace.proxy.feature.forwarding.ForwardingLab.DIRECT4;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.DIRECT6;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.NAT4;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.NAT6;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.TCP;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.UDP;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.config;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.testing.OwnNetwork;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Host checks, leftovers and {@code forwarding clear} against a real kernel. */
@Timeout(120)
@ExtendWith(OwnNetwork.class)
class ForwardingHostIT {
    private static Config read(String file) {
        return ((ConfigReader.Valid) ConfigReader.read("f.yaml", file)).config();
    }

    private static List<String> warnings(Machine host, String file) {
        return host.call(() -> {
            Loading files = new Loading();
            new ForwardingFeature().checkFiles(read(file), files);
            return files.warnings();
        });
    }

    private static String clear(Machine host, String... arguments) {
        StringWriter out = new StringWriter();
        String[] all = Stream.concat(Stream.of("clear"), Stream.of(arguments)).toArray(String[]::new);
        assertThat(host.call(() -> new CommandLine(new ForwardingCommand())
                        .setOut(new PrintWriter(out))
                        .execute(all)))
                .isZero();
        return out.toString();
    }

    private static Set<Service> tables(Machine host) {
        return host.call(Leftovers::tables).keySet();
    }

    /** The process is not root in its user namespace. Process 1 is timeout, so nothing outlives the script. */
    @Test
    @Tag("forwarding")
    void oneAmbientCapabilityIsEnoughToStartAndUpgrade(@TempDir Path directory) throws Exception {
        Files.writeString(directory.resolve("f.yaml"), config(List.of(NAT4, DIRECT4, UDP.get(0)), "", ""));
        Files.writeString(directory.resolve("next.yaml"), config(List.of(NAT4), "", ""));
        String output = Shell.HOST
                .through(
                        "unshare",
                        "--map-user=7",
                        "--map-group=7",
                        "--keep-caps",
                        "--net",
                        "--pid",
                        "--kill-child",
                        "--mount-proc")
                .through("timeout", "110")
                .run("""
                        cd "$1"
                        ip link set lo up; ip address add 10.8.0.1 dev lo; ip address add 10.8.0.2 dev lo
                        mkdir -m 700 run
                        export MILLRACE_RUNTIME_DIR="$1/run" MILLRACE_ARCHIVE=off
                        export MILLRACE_JVM_OPTS='-XX:TieredStopAtLevel=1 -Dmillrace.rehearsal.exchanges=0'
                        setpriv --inh-caps -all "$2" run f.yaml 2>&1 || echo "exit code $?"
                        setpriv --inh-caps -all,+net_admin "$2" run f.yaml >log 2>&1 &
                        until [ -n "$(ls run)" ] && [ "$(nft list chains | grep -c 'chain arrive')" = 3 ]; do
                            kill -0 $! || { cat log; exit 1; }
                            sleep 0.2
                        done
                        cp next.yaml f.yaml
                        "$2" upgrade f.yaml
                        cat log
                        echo "left: $(nft list tables)."
                        """, directory, Path.of("../bin/millrace").toAbsolutePath());
        assertThat(output)
                .contains("enable-forwarding", "exit code 1", "took over", "left: table ip " + NAT4.table() + ".");
    }

    @Test
    @Tag("forwarding")
    void checkAndTheStartNameTheVersionOfNftThatTheRulesNeed(@TempDir Path directory) throws Exception {
        Files.writeString(directory.resolve("f.yaml"), config(List.of(DIRECT4), "", ""));
        Files.writeString(directory.resolve("nft"), """
                #!/bin/sh
                [ "$1" = --version ] || { echo 'Error: unknown syntax'; exit 1; }
                echo 'nftables v1.0.2 (Lester Gooch)'
                """);
        String output = Shell.HOST
                .through("unshare", "--net")
                .run("""
                cd "$1"; chmod +x nft
                ip link set lo up; ip address add 10.8.0.2 dev lo
                export PATH="$1:$PATH" MILLRACE_ARCHIVE=off
                for command in check run; do timeout 50 "$2" $command f.yaml 2>&1 || echo "$command failed"; done
                """, directory, Path.of("../bin/millrace").toAbsolutePath());
        String message = "listener direct-tcp4: kernel forwarding needs nft 1.0.6 or later, but this host has 1.0.2";
        assertThat(output)
                .containsSubsequence(message, message, "unknown syntax", "run failed")
                .doesNotContain("check failed");
    }

    @Test
    @Tag("forwarding")
    void eachPrintedRemedyEndsItsWarningAndLetsClientsThrough(@TempDir Path unused) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            Machine host = lab.hosts.get(0);
            String file = config(TCP, "", "");
            assertThat(warnings(host, file)).isEmpty();
            // Only IPv4: Java reads IPv6 addresses in the namespace of the main thread.
            assertThat(warnings(host, file.replace("0.22", "0.11")))
                    .hasSize(2)
                    .allMatch(text -> text.contains("is on this host"));
            assertThat(warnings(host, file.replace("10.8.0.2", "10.9.0.11")))
                    .singleElement()
                    .asString()
                    .contains("health checks", "another address");
            host.run("ip route add default via 10.9.0.1; ip route add default via fd00:9::1");
            assertThat(warnings(host, file.replace("10.9.0.22", "10.9.1.22").replace("9::22", "7::22")))
                    .hasSize(2)
                    .allMatch(text -> text.contains("pool direct-") && text.contains("not on a network segment"));
            host.run("""
                    sysctl -qw net.ipv4.ip_forward=0 net.ipv6.conf.all.forwarding=0
                    nft 'table inet wall {
                        chain through { type filter hook forward priority 0; policy drop
                            ct state established accept; ct status dnat udp dport 9 drop; }
                        chain out { type filter hook output priority 0; policy drop
                            ct state new,established accept; meta l4proto icmpv6 accept; }
                    }'
                    """);
            assertThat(warnings(host, config(List.of(DIRECT4), "", "")))
                    .singleElement()
                    .asString()
                    .contains("wall out");
            lab.start(0, file);
            Poll.until(() -> "four problems", () -> lab.part(0).hostProblems().size() == 4);
            assertThat(lab.part(0).hostProblems())
                    .noneMatch(problem -> problem.relations().explains().isEmpty());
            lab.part(0)
                    .hostProblems()
                    .forEach(problem -> host.run(problem.text().split("`", -1)[1]));
            lab.awaitNewClients(TCP, 'a');
            Poll.until(
                    () -> lab.part(0).hostProblems().toString(),
                    () -> lab.part(0).hostProblems().isEmpty());

            var binding = ForwardingConfig.bindings(read(config(List.of(DIRECT4), "", "")))
                    .get(0);
            try (Netlink netlink = new Netlink()) {
                var discovered = Map.of(binding, List.of(new InetSocketAddress("10.9.0.21", 7001)));
                assertThat(host.call(() -> HostProblems.find(discovered, netlink)))
                        .singleElement()
                        .asString()
                        .contains("10.9.0.21:7001 has another port");
            }
        }
    }

    @Test
    @Tag("lab")
    void aStartRemovesOnlyItsOwnLeftoversAndThoseInItsWay(@TempDir Path unused) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            Machine host = lab.hosts.get(0);
            lab.start(0, config(List.of(NAT4, NAT6, DIRECT6), "", ""));
            lab.stop(0);
            // These have no owner chain of this node.
            Stream.of(DIRECT4, UDP.get(0), UDP.get(1))
                    .forEach(service -> host.run("nft add table $1 $2", service.family(), service.table()));
            String relay = config(List.of(DIRECT4), "", "").replace("forwarding: direct,", "");
            try (ServerSocket namesake = host.call(
                    () -> new ServerSocket(ForwardingLab.PORT, 1, NAT6.address().getAddress()))) {
                lab.start(0, relay);
                assertThat(tables(host)).as("beside %s", namesake).containsOnly(NAT6, UDP.get(0), UDP.get(1));
            }
            lab.reload(0, relay.replace("protocol: tcp", "protocol: udp").replace("10.8.0.2", "0.0.0.0"));
            assertThat(tables(host)).containsOnly(NAT6, UDP.get(1));
            Service otherMode = new Service(Mode.DIRECT, true, NAT6.address());
            lab.reload(0, config(List.of(otherMode), "", ""));
            assertThat(tables(host)).containsOnly(otherMode, UDP.get(1));
        }
    }

    @Test
    @Tag("forwarding")
    void aNamesakeKeepsItsTableUntilAReloadBindsItsAddress(@TempDir Path directory) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            Machine host = lab.hosts.get(0);
            Config namesake = read("node: { name: lb-0, workers: 1 }\n" + config(List.of(DIRECT4), "", ""));
            lab.start(0, config(List.of(NAT4), "", ""));
            lab.awaitNewClients(List.of(NAT4), 'a');
            var clients = lab.connect(List.of(NAT4), 1, 'a');
            lab.stop(0);
            Node other = host.call(
                    () -> Node.start(namesake, node -> {}, Inheritance.none(), directory.resolve("b.yaml"), List.of()));
            try {
                ForwardingLab.expect(clients, 'a');

                // This table is younger than the node that takes its address.
                lab.start(0, config(List.of(NAT6), "", ""));
                lab.stop(0);
                host.call(() -> {
                    other.reload(read(config(List.of(NAT6), "", "").replace("forwarding: nat,", "")));
                    return true;
                });
                assertThat(tables(host)).doesNotContain(NAT6);
            } finally {
                other.stop(Duration.ZERO);
            }
        }
    }

    @Test
    @Tag("forwarding")
    void clearRemovesWhatStoppedNodesLeftAndNothingElse(@TempDir Path directory) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            Machine host = lab.hosts.get(0);
            List<Service> services = List.of(NAT4, NAT6, DIRECT6, UDP.get(2));
            host.run("nft add table ip millrace_mine");
            lab.start(0, config(services, "", ""));
            lab.awaitNewClients(services, 'a');
            var clients = lab.connect(services, 1, 'a');
            assertThat(clear(host).lines()).hasSize(4).allMatch(line -> line.contains("skipped"));
            lab.stop(0);
            assertThat(clear(host, "10.8.0.1:1")).contains("nothing to remove");
            ForwardingLab.expect(clients, 'a');

            try (DatagramSocket stranger = host.call(() -> new DatagramSocket(DIRECT4.address()))) {
                assertThat(clear(host, "--force", stranger.getLocalAddress().getHostAddress()))
                        .hasLineCount(1)
                        .contains(UDP.get(2).table());
            }
            assertThat(clear(host, "[fd00:8::2]:7000")).hasLineCount(1).contains(DIRECT6.table());
            Path file = Files.writeString(directory.resolve("f.yaml"), config(List.of(NAT4), "", ""));
            assertThat(clear(host, file.toString())).hasLineCount(1).contains(NAT4.table());
            host.run("nft delete table ip6 $1", NAT6.table());
            assertThat(clear(host)).isEqualTo(NAT6 + ": removed its flows\n");
            assertThat(host.run("nft list tables").strip()).isEqualTo("table ip millrace_mine");
            assertThat(host.run("cat /proc/net/nf_conntrack").lines())
                    .isNotEmpty()
                    .allMatch(line -> line.contains("mark=0 "));
        }
    }
}
