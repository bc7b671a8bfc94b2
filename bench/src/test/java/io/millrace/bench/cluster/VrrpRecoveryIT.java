package io.millrace.bench.cluster;

import static io.millrace.bench.cluster.VirtualAddressSite.BACKENDS;
import static io.millrace.bench.cluster.VirtualAddressSite.LEADERS;
import static io.millrace.bench.cluster.VirtualAddressSite.LONG_SILENCE;
import static io.millrace.bench.cluster.VirtualAddressSite.NODES;
import static io.millrace.bench.cluster.VirtualAddressSite.SHORT_SILENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The holder of a Keepalived address loses its network or its backends, and returns, under steady load. */
@Tag("recovery")
@Timeout(600)
final class VrrpRecoveryIT {
    private static final int DATABASES = 12;

    /** The short ones end before, while and after the node notices the loss and Keepalived releases the address. */
    private static final String DETACHMENTS_MILLIS =
            System.getProperty("millrace.test.detachments", "20000,8000,1000,2000,2500,3000,3500,4000,5000,6000");

    @AutoClose
    private VirtualAddressSite site;

    private VrrpGroup vrrp;

    @BeforeEach
    void needsNamespaces() {
        assumeThat(Lan.obstacleOrNull()).as("why there are no namespaces").isNull();
    }

    @Test
    void detachmentsOfTheHolderMoveNothingAndARealLossIsHeld() throws IOException {
        start("", host -> site.startNode(host));

        List<Integer> detached = new ArrayList<>();
        for (String millis : DETACHMENTS_MILLIS.split(",", -1)) {
            detached.add(detachTheHolder(Duration.ofMillis(Long.parseLong(millis))));
        }
        assertThat(detached)
                .as("detachments of the node that wins the address when a partition heals")
                .filteredOn(host -> host == 1)
                .hasSizeGreaterThanOrEqualTo(detached.size() / 3);

        loseTheLeadersWithTheHolder();
    }

    @Test
    void aHolderWithoutAnyBackendGivesUpTheAddress() throws IOException {
        start("", host -> site.startNode(host));
        cutTheHolderOffFrom(BACKENDS, LEADERS);
    }

    @Test
    void aHolderWithoutTheBackendsOfATrackedPoolGivesUpTheAddress() throws IOException {
        start("track: [ shop ]", host -> site.startNode(host));
        cutTheHolderOffFrom(BACKENDS);
    }

    @Test
    void aDrillThatFailsTheHolderMovesTheAddress() throws IOException {
        start("", host -> site.startNode(host));
        long before = vrrp.moves(1);

        long startedNanos = System.nanoTime();
        site.post(3, "/drills/start", "{\"plan\": \"{ fail: [ { node: node-1 } ], duration: 1h }\"}");
        vrrp.awaitMoveFrom(1);
        LabSite.printTime("from the start of the drill until the address has moved", startedNanos);
        assertThat(vrrp.awaitOneHolder()).isNotEqualTo(1);
        assertThat(site.isReady(1)).as("readiness during the drill").isFalse();

        site.post(3, "/drills/stop", "{}");
        NODES.forEach(site::awaitReady);
        assertOnlyRequestsInFlightWereLost("drill", 1, before);
    }

    @Test
    void aNodeOfTheLatestReleaseSharesOnlyRealHolds() throws Exception {
        String release = EarlierRelease.latest().classPath();
        int old = 2;
        start("", host -> {
            if (host == old) {
                site.startNode(host, release);
            } else {
                site.startNode(host);
            }
        });

        detachTheHolder(Duration.ofSeconds(20));
        assertThat(vrrp.holders()).containsExactly(old);
        failOverOnTheHolderAlone(3);

        site.terminate(old);
        site.awaitExit(old);
        site.startNode(old, release);
        NODES.forEach(site::awaitReady);
        assertThat(vrrp.awaitOneHolder()).isNotEqualTo(old);
        site.awaitAllServed("the old node has restarted", System.nanoTime(), SHORT_SILENCE);
        failOverOnTheHolderAlone(old);
    }

    private void start(String haKeys, IntConsumer startNode) throws IOException {
        site = new VirtualAddressSite(VrrpGroup.ADDRESS, DATABASES, host -> VrrpGroup.ha(host, haKeys));
        vrrp = new VrrpGroup(site);
        vrrp.start(startNode);
    }

    private int detachTheHolder(Duration length) {
        int holder = vrrp.awaitOneHolder();
        long before = vrrp.moves(holder);
        site.awaitReturn(holder, site.detachFor(holder, length, () -> vrrp.awaitMoveFrom(holder)));
        assertOnlyRequestsInFlightWereLost(
                "node " + holder + " detached for " + length.toMillis() + " ms", holder, before);
        return holder;
    }

    /** A move breaks each client's connection once. Until the move, its request and its next connect can time out. */
    private void assertOnlyRequestsInFlightWereLost(String step, int formerHolder, long movesBefore) {
        vrrp.awaitOneHolder();
        StickyClients.Report report = site.awaitAllServed(step, System.nanoTime(), SHORT_SILENCE);
        site.databases().awaitNoHold();
        StickyClients.Report later = site.awaitAllServed(step + ", later", System.nanoTime(), SHORT_SILENCE);
        long moves = vrrp.moves(formerHolder) - movesBefore;
        System.out.println(step + ": " + moves + " moves of the address");

        assertThat(report.mostBroken() + later.mostBroken())
                .as(() -> "broken connections of one client, " + step + "\n" + site.logs())
                .isLessThanOrEqualTo(moves);
        assertThat(report.mostLost() + later.mostLost())
                .as(() -> "lost requests of one client, " + step + "\n" + site.logs())
                .isLessThanOrEqualTo(2 * moves);
    }

    private void loseTheLeadersWithTheHolder() {
        int holder = vrrp.awaitOneHolder();
        long lostNanos = System.nanoTime();
        site.lan().detach(LEADERS);
        site.lan().detach(holder);
        site.databases().killLeaders();
        site.node(holder).kill();
        site.awaitSessionsKept("leaders and holder lost", vrrp.awaitMoveFrom(holder), SHORT_SILENCE);
        LabSite.printTime("from the loss until all clients are served", lostNanos);

        site.lan().attach(LEADERS);
        site.lan().attach(holder);
        site.databases().startLeaders();
        site.startNode(holder);
        NODES.forEach(site::awaitReady);
        assertHeldUntilFailbackOn(holder);
    }

    /** The other nodes see healthy leaders all along, so they can only learn of the holds from the holder. */
    private void failOverOnTheHolderAlone(int operatorHost) {
        int holder = vrrp.awaitOneHolder();
        site.lan().drop(holder, LEADERS);
        site.awaitSessionsKept("node " + holder + " has lost the leaders", System.nanoTime(), SHORT_SILENCE);
        // A client can also reach the standby by a retry, before its pool has failed over.
        site.await(
                "node " + holder + " holds all pools",
                () -> site.get(holder, "/overrides").path("holds").size() == DATABASES);
        site.lan().mend();
        assertHeldUntilFailbackOn(operatorHost);
    }

    private void assertHeldUntilFailbackOn(int host) {
        site.databases().awaitAllHeld();
        StickyClients.Report held = site.awaitSessionsKept("the leaders are back", System.nanoTime(), SHORT_SILENCE);
        assertThat(held.fromLeaders())
                .as("responses from leaders during the hold")
                .isZero();

        site.databases().failBack(host);
        site.databases().awaitNoHold();
        site.awaitSessionsKept("failback", System.nanoTime(), SHORT_SILENCE);
        site.awaitAllServed("after the failback", System.nanoTime(), SHORT_SILENCE);
    }

    private void cutTheHolderOffFrom(int... hosts) {
        int holder = vrrp.awaitOneHolder();
        long lostNanos = System.nanoTime();
        for (int host : hosts) {
            site.lan().drop(holder, host);
        }
        long movedNanos = vrrp.awaitMoveFrom(holder);
        LabSite.printTime("from the loss of the backends until the address has moved", lostNanos);
        site.awaitAllServed("the holder has lost its backends", movedNanos, LONG_SILENCE);
        int successor = vrrp.awaitOneHolder();
        assertThat(site.isReady(holder)).as("readiness without backends").isFalse();

        long healedNanos = System.nanoTime();
        site.lan().mend();
        site.awaitReturn(holder, healedNanos);
        site.databases().awaitNoHold();
        StickyClients.Report report = site.awaitAllServed("its backends are back", System.nanoTime(), SHORT_SILENCE);
        assertThat(report.lost()).as("requests lost by the return").isZero();

        // Only clients that come through the former holder show its sessions.
        site.node(successor).kill();
        site.awaitAllServed("the former holder serves again", vrrp.awaitMoveFrom(successor), LONG_SILENCE);
        assertThat(vrrp.awaitOneHolder()).isEqualTo(holder);
    }
}
