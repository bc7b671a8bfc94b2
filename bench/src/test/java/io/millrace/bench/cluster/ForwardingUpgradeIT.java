package io.millrace.bench.cluster;

import static io.millrace.bench.cluster.ForwardingSite.CLIENTS;
import static io.millrace.bench.cluster.ForwardingSite.NEW;
import static io.millrace.bench.cluster.ForwardingSite.NODES;
import static io.millrace.bench.cluster.ForwardingSite.OLD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.millrace.bench.cluster.ForwardingSite.Front;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A cluster forwards while one of its nodes still runs an earlier release, and then upgrades that node. */
@Tag("forwarding")
@Timeout(600)
final class ForwardingUpgradeIT {
    private static final List<Front> FRONTS = VrrpForwardingIT.FRONTS;
    private static final String HA = VrrpForwardingIT.HA.formatted(100);
    private static final String NAT = FRONTS.get(0).address();

    private static final String UDP = """
              - { name: log, bind: "%1$s:%3$d", protocol: udp, udp: { idle-timeout: 10m }, forwarding: nat, pool: log }
            pools:
              - { name: log, health-check: { type: tcp, port: 80 }, endpoints: [ "%2$s:%3$d" ] }
            """;

    private final List<PsqlTransaction> transactions = new ArrayList<>();

    /** The port that the backend sees, by the client's port. */
    private final Map<Integer, Integer> udpFlows = new HashMap<>();

    private NodeProcess udpClient;

    @AutoClose
    private ForwardingSite site;

    @Test
    void anEarlierReleaseSharesTheClusterAndUpgradesIntoForwarding() throws Exception {
        assumeThat(Lan.obstacleOrNull()).as("why there are no namespaces").isNull();
        String release = EarlierRelease.build("0c889612").classPath();
        site = new ForwardingSite();
        site.startServers(FRONTS);
        NODES.forEach(host -> site.shell(host, "sysctl -w net.ipv4.ip_forward=1"));
        site.configure(
                1,
                FRONTS.stream()
                        .map(front -> new Front(front.address(), "relay"))
                        .toList(),
                OLD,
                HA);
        site.configure(2, FRONTS, OLD, HA);
        site.startNode(1, release);
        site.startNode(2);
        NODES.forEach(site::awaitReady);

        VrrpGroup.startKeepalived(site, 2);
        site.awaitNewConnectionsAt(OLD, FRONTS);
        // These stay silent while the earlier release has the addresses.
        List<PsqlTransaction> forwarded = begin("forwarded");
        Set<String> flows = KernelFlows.ofClients(site, CLIENTS);
        KernelFlows.awaitCopies(site, CLIENTS, List.of(2));
        VrrpGroup.startKeepalived(site, 1);
        site.awaitLog(1, "keepalived", "Entering BACKUP STATE");
        // A build in the background starts its processes with SIGINT ignored.
        assertThat(site.log(1, "node")).doesNotContainPattern(" WARN (?! *Signals )");
        site.stop(2, "TERM");
        site.awaitLog(1, "keepalived", "Entering MASTER STATE");
        site.startNode(2);
        NODES.forEach(site::awaitReady);

        List<PsqlTransaction> idle = begin("idle");
        List<PsqlTransaction> busy = begin("busy");
        busy.forEach(PsqlTransaction::keepBusy);
        List<Download> downloads = FRONTS.stream()
                .map(front -> new Download(site, front.address()))
                .toList();
        assertThat(site.shell(1, "nft list tables")).isEmpty();

        site.configure(1, FRONTS, NEW, HA);
        site.upgrade(1);
        site.await(
                "node 1 has the flows of node 2",
                () -> KernelFlows.open(site, 1).equals(flows));
        for (Front front : FRONTS) {
            site.await(front + " is forwarded", () -> {
                site.awaitNewConnectionsAt(NEW, List.of(front));
                return KernelFlows.all(site, 1).stream().anyMatch(flow -> flow.endsWith(front.address() + ":80"));
            });
        }

        for (Download download : downloads) {
            download.finish();
        }
        Stream.of(forwarded, idle, busy).flatMap(List::stream).forEach(PsqlTransaction::commit);
        KernelFlows.awaitCopies(site, CLIENTS, NODES);
        site.assertNoErrorsLogged();
    }

    @Test
    void flowsMoveToAndFromTheFirstReleaseWithForwardingAndSurviveAnUpgradeAndADowngrade() throws Exception {
        assumeThat(Lan.obstacleOrNull()).as("why there are no namespaces").isNull();
        EarlierRelease earlier = EarlierRelease.build("7f7c900c");
        String release = earlier.classPath();
        site = new ForwardingSite();
        site.startServers(FRONTS);
        site.startJava(OLD, "echo", SourcePortEcho.class).answer();
        udpClient = site.startJava(CLIENTS, "udp", SourcePortEcho.Client.class, NAT);
        for (int host : NODES) {
            site.shell(host, "sysctl -w net.ipv4.ip_forward=1");
            configureWithUdp(host, NEW);
        }
        site.startNode(1, release);
        site.startNode(2);
        NODES.forEach(site::awaitReady);
        VrrpGroup.startKeepalived(site, 1);
        site.awaitLog(1, "keepalived", "Entering MASTER STATE");
        VrrpGroup.startKeepalived(site, 2);
        site.awaitLog(2, "keepalived", "Entering BACKUP STATE");

        assertThat(openFlows(1, 514)).isEqualTo(514);
        takeOver(1, 2);
        site.startNode(1, release);
        NODES.forEach(site::awaitReady);
        assertThat(openFlows(2, 515)).isGreaterThanOrEqualTo(1024);
        takeOver(2, 1);
        site.startNode(2);
        NODES.forEach(site::awaitReady);

        site.upgrade(1);
        site.await(
                "the new rules",
                () -> site.shell(1, "nft -t list ruleset").lines().noneMatch(line -> line.endsWith("snat to " + NAT)));
        assertFlowsAlive();
        assertThat(openFlows(1, 516)).isGreaterThanOrEqualTo(1024);
        assertThat(site.holders(NAT)).containsExactly(1);

        // The process never reads so short a connection, so its timeout comes from the rules.
        site.shell(CLIENTS, "curl -s --noproxy '*' --local-port 20000 http://" + NAT + "/host");
        awaitHeldPorts(1, "sport=20000 dport=80", 1);
        transactions.forEach(PsqlTransaction::commit);
        // The connection that began under the release's rules keeps their timeout.
        awaitHeldPorts(1, "dport=5432", 2);
        awaitHeldPorts(2, "dport=5432", 3);

        transactions.clear();
        openFlows(1, 517);
        site.upgrade(1, earlier.home());
        site.await(
                "the release's rules",
                () -> !site.shell(1, "nft -t list ruleset").contains("goto translate"));
        assertFlowsAlive();
        assertThat(openFlows(1, 518)).isEqualTo(518);
        transactions.forEach(PsqlTransaction::commit);
        site.assertNoErrorsLogged();
    }

    private void configureWithUdp(int host, int backend) throws IOException {
        site.configure(host, FRONTS, backend, HA);
        String udp = UDP.formatted(NAT, site.address(OLD), SourcePortEcho.PORT);
        Files.writeString(site.config(host), Files.readString(site.config(host)).replace("pools:\n", udp));
    }

    /** Opens flows that the other node can continue only with their copies. Returns the translated UDP port. */
    private int openFlows(int holder, int udpPort) throws IOException {
        reload(holder, OLD);
        transactions.addAll(begin("with-" + udpPort));
        reload(holder, NEW);
        udpFlows.put(udpPort, Integer.valueOf(udpClient.ask(udpPort)));
        for (int host : NODES) {
            site.await(
                    "the UDP flow on node " + host,
                    () -> site.shell(host, "cat /proc/net/nf_conntrack").contains("sport=" + udpPort + " "));
        }
        KernelFlows.awaitCopies(site, CLIENTS, NODES);
        return udpFlows.get(udpPort);
    }

    private void reload(int host, int backend) throws IOException {
        configureWithUdp(host, backend);
        site.post(host, "/reload", "{}");
        site.awaitNewConnectionsAt(backend, FRONTS);
    }

    private void takeOver(int from, int to) {
        site.stop(from, "KILL");
        site.await("node " + to + " has the address", () -> site.holders(NAT).equals(List.of(to)));
        assertFlowsAlive();
    }

    private void assertFlowsAlive() {
        transactions.forEach(PsqlTransaction::assertAlive);
        udpFlows.forEach((port, seen) -> assertThat(udpClient.ask(port)).isEqualTo(seen.toString()));
    }

    /** Counts the forwarded connections with more time left in TIME_WAIT than the release's 10 s. */
    private void awaitHeldPorts(int host, String ports, int count) {
        String script = "awk '/TIME_WAIT.* " + ports + " .* mark=[1-9]/ && $5 > 10' /proc/net/nf_conntrack";
        site.await(
                "node " + host + " holds " + count + " ports with " + ports,
                () -> site.shell(host, script).lines().count() == count);
    }

    private List<PsqlTransaction> begin(String name) {
        return FRONTS.stream()
                .map(front -> new PsqlTransaction(site, name, front.address()))
                .toList();
    }
}
