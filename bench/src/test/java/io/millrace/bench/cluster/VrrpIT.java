package io.millrace.bench.cluster;

import static io.millrace.bench.cluster.VirtualAddressSite.LONG_SILENCE;
import static io.millrace.bench.cluster.VirtualAddressSite.NODES;
import static io.millrace.bench.cluster.VirtualAddressSite.SHORT_SILENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Real Keepalived with the generated files in front of three nodes, under HTTP and UDP load from sticky clients. After
 * each move, ngtcp2 reaches the new holder over HTTP/3.
 */
@Tag("lab")
@Timeout(600)
final class VrrpIT {
    private static final String HTTP3_LISTENER = """
              - name: quic
                bind: "%1$s:8443"
                protocol: https
                http3: on
                tls: { certificates: { certificate: node-%2$d.pem, key: node-%2$d.key } }
                respond: { body: node-%2$d }
            """;

    @AutoClose
    private VirtualAddressSite site;

    private VrrpGroup vrrp;

    @BeforeEach
    void start() throws IOException {
        assumeThat(Lan.obstacleOrNull()).as("why there are no namespaces").isNull();
        site = new VirtualAddressSite(
                VrrpGroup.ADDRESS,
                0,
                host -> VrrpGroup.ha(host, ""),
                host -> HTTP3_LISTENER.formatted(VrrpGroup.ADDRESS, host));
        vrrp = new VrrpGroup(site);
        vrrp.start(site::startNode);
        assertHttp3ServedBy(vrrp.awaitOneHolder());
    }

    @Test
    void theAddressLeavesAKilledHolderAndEveryClientKeepsItsBackend() {
        int holder = vrrp.awaitOneHolder();
        site.node(holder).kill();
        site.awaitAllServed("VRRP holder killed", vrrp.awaitMoveFrom(holder), LONG_SILENCE);
    }

    @Test
    @Tag("ha")
    void theAddressMovesAndEveryClientKeepsItsBackend() {
        cutOffTheHolder();
        killTheHolder();
        freezeTheHolder();
        NODES.forEach(this::restart);
    }

    private void cutOffTheHolder() {
        int holder = vrrp.awaitOneHolder();
        site.lan().part(holder);
        site.awaitAllServed("VRRP holder cut off", vrrp.awaitMoveFrom(holder), SHORT_SILENCE);
        site.awaitAlone(holder);
        site.lan().mend();
        recover(holder);
    }

    private void killTheHolder() {
        int holder = vrrp.awaitOneHolder();
        site.node(holder).kill();
        site.awaitAllServed("VRRP holder killed", vrrp.awaitMoveFrom(holder), LONG_SILENCE);
        site.startNode(holder);
        recover(holder);
    }

    private void freezeTheHolder() {
        int holder = vrrp.awaitOneHolder();
        site.node(holder).freeze();
        site.awaitAllServed("VRRP holder frozen", vrrp.awaitMoveFrom(holder), LONG_SILENCE);
        site.node(holder).thaw();
        recover(holder);
    }

    private void recover(int host) {
        NODES.forEach(site::awaitReady);
        vrrp.awaitOneHolder();
        site.awaitAllServed("VRRP node " + host + " is back", System.nanoTime(), SHORT_SILENCE);
        assertHttp3ServedBy(vrrp.awaitOneHolder());
    }

    private void restart(int host) {
        boolean holder = vrrp.awaitOneHolder() == host;
        long stoppedNanos = System.nanoTime();
        site.terminate(host);
        long settledNanos = holder ? vrrp.awaitMoveFrom(host) + TimeUnit.SECONDS.toNanos(1) : stoppedNanos;
        int successor = vrrp.awaitOneHolder();
        site.awaitExit(host);
        site.startNode(host);
        NODES.forEach(site::awaitReady);

        StickyClients.Report report = site.awaitAllServed(
                "VRRP restart of " + (holder ? "the holder" : "a standby"), settledNanos, SHORT_SILENCE);
        assertThat(report.lostLate()).as("failed requests in %s", report).isZero();
        assertThat(vrrp.holders()).containsExactly(successor);
        assertHttp3ServedBy(successor);
    }

    /** The client's socket is connected, so it takes responses only from the virtual address. */
    private void assertHttp3ServedBy(int host) {
        String script = """
                cd '%1$s'
                : > name
                timeout 60 gtlsclient --quiet --exit-on-all-streams-close --download=. %2$s 8443 https://%2$s/name >&2
                cat name
                """.formatted(site.file(""), VrrpGroup.ADDRESS);
        assertThat(site.shell(VirtualAddressSite.CLIENTS, script))
                .as(site::logs)
                .isEqualTo("node-" + host);
    }
}
