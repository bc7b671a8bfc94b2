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
    void flowsMoveToAndFromTheLatestReleaseAndSurviveAnUpgradeAndADowngrade() throws Exception {
        assumeThat(Lan.obstacleOrNull()).as("why there are no namespaces").isNull();
        EarlierRelease earlier = EarlierRelease.latest();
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

        assertThat(openFlows(1, 514)).isGreaterThanOrEqualTo(1024);
        takeOver(1, 2);
        site.startNode(1, release);
        NODES.forEach(site::awaitReady);
        assertThat(openFlows(2, 515)).isGreaterThanOrEqualTo(1024);
        takeOver(2, 1);
        site.startNode(2);
        NODES.forEach(site::awaitReady);

        site.upgrade(1);
        assertFlowsAlive();
        assertThat(openFlows(1, 516)).isGreaterThanOrEqualTo(1024);
        assertThat(site.holders(NAT)).containsExactly(1);

        // The process never reads so short a connection, so its timeout comes from the rules.
        site.shell(CLIENTS, "curl -s --noproxy '*' --local-port 20000 http://" + NAT + "/host");
        awaitHeldPorts(1, "sport=20000 dport=80", 1);
        transactions.forEach(PsqlTransaction::commit);
        awaitHeldPorts(1, "dport=5432", 3);
        awaitHeldPorts(2, "dport=5432", 3);

        transactions.clear();
        openFlows(1, 517);
        site.upgrade(1, earlier.home());
        assertFlowsAlive();
        assertThat(openFlows(1, 518)).isGreaterThanOrEqualTo(1024);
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
