package io.millrace.bench.cluster;

import static io.millrace.bench.cluster.VirtualAddressSite.LONG_SILENCE;
import static io.millrace.bench.cluster.VirtualAddressSite.NODES;
import static io.millrace.bench.cluster.VirtualAddressSite.SHORT_SILENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Real Keepalived with the generated files in front of three nodes, under HTTP and UDP load from sticky clients. */
@Tag("lab")
@Timeout(600)
final class VrrpIT {
    private static final String ADDRESS = "10.77.0.100";

    @AutoClose
    private VirtualAddressSite site;

    @Test
    void theAddressMovesAndEveryClientKeepsItsBackend() throws IOException {
        assumeThat(Lan.obstacleOrNull()).as("why there are no namespaces").isNull();
        site = new VirtualAddressSite(
                ADDRESS,
                host -> "{ addresses: [ " + ADDRESS + "/24 ], vrrp: { interface: eth0, router-id: 7, priority: "
                        + (160 - 10 * host) + " } }");
        // Node 1 has the highest priority. As the first holder it keeps the address when its partition heals.
        startKeepalived(1);
        site.awaitLog(1, "keepalived", "VRRP_Script(millrace_ready) failed");
        assertThat(holders()).as("holders while no node runs").isEmpty();
        NODES.forEach(site::startNode);
        NODES.forEach(site::awaitReady);
        awaitOneHolder();
        startKeepalived(2);
        startKeepalived(3);
        site.awaitLog(2, "keepalived", "Entering BACKUP STATE");
        site.awaitLog(3, "keepalived", "Entering BACKUP STATE");
        site.awaitAllServed("VRRP start", System.nanoTime(), LONG_SILENCE);

        cutOffTheHolder();
        killTheHolder();
        freezeTheHolder();
        NODES.forEach(this::restart);
    }

    private void startKeepalived(int host) throws IOException {
        site.start(
                host,
                "keepalived",
                List.of(
                        "keepalived",
                        "--dont-fork",
                        "--log-console",
                        "--no-syslog",
                        "--vrrp",
                        "--use-file=" + site.generate("keepalived", host),
                        "--pid=" + site.file("keepalived-" + host + ".pid"),
                        "--vrrp_pid=" + site.file("vrrp-" + host + ".pid")));
    }

    private void cutOffTheHolder() {
        int holder = awaitOneHolder();
        site.lan().part(holder);
        site.awaitAllServed("VRRP holder cut off", awaitMoveFrom(holder), SHORT_SILENCE);
        site.awaitAlone(holder);
        site.lan().mend();
        recover(holder);
    }

    private void killTheHolder() {
        int holder = awaitOneHolder();
        site.node(holder).kill();
        site.awaitAllServed("VRRP holder killed", awaitMoveFrom(holder), LONG_SILENCE);
        site.startNode(holder);
        recover(holder);
    }

    private void freezeTheHolder() {
        int holder = awaitOneHolder();
        site.node(holder).freeze();
        site.awaitAllServed("VRRP holder frozen", awaitMoveFrom(holder), LONG_SILENCE);
        site.node(holder).thaw();
        recover(holder);
    }

    private void recover(int host) {
        NODES.forEach(site::awaitReady);
        awaitOneHolder();
        site.awaitAllServed("VRRP node " + host + " is back", System.nanoTime(), SHORT_SILENCE);
    }

    private void restart(int host) {
        boolean holder = awaitOneHolder() == host;
        long stoppedNanos = System.nanoTime();
        site.terminate(host);
        long settledNanos = holder ? awaitMoveFrom(host) + TimeUnit.SECONDS.toNanos(1) : stoppedNanos;
        int successor = awaitOneHolder();
        site.awaitExit(host);
        site.startNode(host);
        NODES.forEach(site::awaitReady);

        StickyClients.Report report = site.awaitAllServed(
                "VRRP restart of " + (holder ? "the holder" : "a standby"), settledNanos, SHORT_SILENCE);
        assertThat(report.lostLate()).as("failed requests in %s", report).isZero();
        assertThat(holders()).containsExactly(successor);
    }

    /** Returns when another node was first seen with the address. */
    private long awaitMoveFrom(int host) {
        site.await("the address leaves node " + host, () -> holders().stream().anyMatch(holder -> holder != host));
        return System.nanoTime();
    }

    private int awaitOneHolder() {
        site.await("one node holds the address", () -> holders().size() == 1);
        return holders().get(0);
    }

    private List<Integer> holders() {
        return NODES.stream()
                .filter(host -> site.output(host, List.of("ip", "address", "show", "eth0"))
                        .contains(ADDRESS + "/24"))
                .toList();
    }
}
