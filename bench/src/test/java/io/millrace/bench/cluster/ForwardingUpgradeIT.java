package io.millrace.bench.cluster;

import static io.millrace.bench.cluster.ForwardingSite.CLIENTS;
import static io.millrace.bench.cluster.ForwardingSite.NEW;
import static io.millrace.bench.cluster.ForwardingSite.NODES;
import static io.millrace.bench.cluster.ForwardingSite.OLD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.millrace.bench.cluster.ForwardingSite.Front;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A cluster turns forwarding on while one of its nodes still runs 0.3.0. */
@Tag("forwarding")
@Timeout(600)
final class ForwardingUpgradeIT {
    private static final List<Front> FRONTS = VrrpForwardingIT.FRONTS;
    private static final String HA = VrrpForwardingIT.HA.formatted(100);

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

    private List<PsqlTransaction> begin(String name) {
        return FRONTS.stream()
                .map(front -> new PsqlTransaction(site, name, front.address()))
                .toList();
    }
}
