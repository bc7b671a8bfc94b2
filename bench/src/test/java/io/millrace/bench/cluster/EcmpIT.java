package io.millrace.bench.cluster;

import static io.millrace.bench.cluster.VirtualAddressSite.CLIENTS;
import static io.millrace.bench.cluster.VirtualAddressSite.LONG_SILENCE;
import static io.millrace.bench.cluster.VirtualAddressSite.NODES;
import static io.millrace.bench.cluster.VirtualAddressSite.ROUTER;
import static io.millrace.bench.cluster.VirtualAddressSite.SHORT_SILENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Three active nodes with real BIRD and the generated files behind a BIRD router, under load from sticky clients. */
@Timeout(600)
final class EcmpIT {
    @AutoClose
    private VirtualAddressSite site;

    private EcmpGroup ecmp;

    @Test
    @Tag("ha")
    void theRouterFollowsReadinessAndEveryClientKeepsItsBackend() throws IOException {
        start(0);

        site.node(2).freeze();
        awaitWithdrawal("ECMP node frozen", 2, LONG_SILENCE);
        site.node(2).thaw();
        awaitAllActive("ECMP node 2 is back", SHORT_SILENCE);

        // Without BFD, the router would wait at least 6 s for the BGP hold time.
        site.lan().part(1);
        awaitWithdrawal("ECMP node cut off", 1, SHORT_SILENCE);
        site.awaitAlone(1);
        site.lan().mend();
        awaitAllActive("ECMP node 1 is back", SHORT_SILENCE);

        NODES.forEach(this::restart);
    }

    @Test
    @Tag("recovery")
    void aNodeThatIsDetachedAndReturnsMovesNoPoolOrSession() throws IOException {
        start(12);
        for (int seconds : List.of(20, 2, 3, 5)) {
            site.awaitReturn(1, site.detachFor(1, Duration.ofSeconds(seconds), () -> awaitWithdrawn(1)));
            awaitAllActive("ECMP node detached for " + seconds + " s", SHORT_SILENCE);
            site.databases().awaitNoHold();
        }
        site.awaitAllServed("ECMP end", System.nanoTime(), SHORT_SILENCE);
    }

    private void start(int databases) throws IOException {
        assumeThat(Lan.obstacleOrNull()).as("why there are no namespaces").isNull();
        site = new VirtualAddressSite(EcmpGroup.ADDRESS, databases, host -> EcmpGroup.ha(ROUTER));
        ecmp = new EcmpGroup(site, ROUTER, NODES);
        ecmp.startRouter(CLIENTS);
        for (int host : NODES) {
            ecmp.join(host);
        }
        ecmp.awaitBfd();
        assertThat(ecmp.nextHops()).as("routes while no node runs").isEmpty();
        NODES.forEach(site::startNode);
        awaitAllActive("ECMP start", LONG_SILENCE);
    }

    private void awaitAllActive(String step, Duration silence) {
        NODES.forEach(site::awaitReady);
        site.await("the router uses all nodes", () -> ecmp.nextHops().equals(NODES));
        ecmp.awaitBfd();
        site.awaitAllServed(step, System.nanoTime(), silence);
    }

    private void awaitWithdrawal(String step, int failed, Duration silence) {
        awaitWithdrawn(failed);
        site.awaitAllServed(step, System.nanoTime(), silence);
    }

    private void awaitWithdrawn(int host) {
        site.await("node " + host + " is withdrawn", () -> !ecmp.nextHops().contains(host));
    }

    private void restart(int host) {
        site.terminate(host);
        site.awaitExit(host);
        assertThat(ecmp.nextHops()).isNotEmpty().doesNotContain(host);
        List<Integer> others = NODES.stream().filter(node -> node != host).toList();
        site.await(
                "the router uses exactly the nodes " + others,
                () -> ecmp.nextHops().equals(others));
        site.startNode(host);
        awaitAllActive("ECMP restart of node " + host, SHORT_SILENCE);
    }
}
