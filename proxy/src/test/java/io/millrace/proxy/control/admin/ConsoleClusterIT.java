package io.millrace.proxy.control.admin;

import static io.millrace.proxy.control.admin.ConsolePage.DIALOG;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ReservedPort;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The console of one node of two. */
@Tag("cluster")
class ConsoleClusterIT extends ConsoleSession {
    /** With BGP, each node holds the address while it is ready. */
    private static final String SECTIONS = """
            cluster: { bind: %s, peers: %s, ready-within: 1s }
            ha: { addresses: [ 127.0.0.1 ], bgp: { local-as: 1, neighbors: [ { address: 127.0.0.2, as: 2 } ] } }""";

    private AdminNode own;
    private AdminNode peer;

    @BeforeEach
    void startBoth() throws Exception {
        List<String> peers = List.of("127.0.0.1:" + ReservedPort.next(), "127.0.0.1:" + ReservedPort.next());
        peer = zones.start("lb-2", withFixedAdminPort(zones.text("lb-2", SECTIONS.formatted(peers.get(1), peers))));
        own = open(withFixedAdminPort(zones.text("lb-1", SECTIONS.formatted(peers.get(0), peers))));
        page.awaitMatch("#account", "127.0.0.1held by lb-1 and lb-2.*lb-1this node.*lb-2direct, in sync");
    }

    @Test
    void aChangeReachesThePeerAndAPeerThatIsAwayIsNamed() throws Exception {
        page.change("Drain b of app", "new switch");
        page.awaitText("#findings", "new switch (all nodes, from lb-1)");
        TwoZones.awaitValue(peer, zones.backupPath(), "/state", "draining");
        page.awaitNone(DIALOG);

        zones.stop(peer);
        page.awaitText("#account", "lb-2unreachable");
        page.change("Restore b of app", "done");
        page.awaitText(DIALOG, "Node lb-2 is unreachable, and gets the change when it returns");
        page.inspect("peer-away", DIALOG);
        page.click(DIALOG + " button", "Close");

        page.click("button", "Ban a client");
        page.type("#steer-address", "203.0.113.7");
        page.type("#reason", "scraper\n");
        page.awaitText(DIALOG, "Node lb-2 is unreachable");
        page.click(DIALOG + " button", "Close");
        page.awaitText("#bans", "for the cluster");

        page.click("button", "Disconnect a client");
        page.type("#steer-client", "203.0.113.7");
        page.type("#reason", "scraper\n");
        page.awaitMatch(DIALOG, "Ended 0 connections.*Not confirmed on node lb-2");
    }

    @Test
    void aChangeThatStaysOnThisNodeSaysSo() throws Exception {
        own.change("/bans", "{\"address\": \"203.0.113.7\", \"scope\": \"node\"}");
        page.change("Unban 203.0.113.7", "done");
        page.awaitText(DIALOG, "It applies to this node only");
    }

    @Test
    void aClientOfThePeerIsCountedAndDisconnected() throws Exception {
        try (RawClient client = RawClient.connect(peer.node().addresses("web").get(0))) {
            page.click("button", "Count for");
            while (page.text("#clients [role=status]").startsWith("Counting")) {
                client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
            }
            page.awaitText("#clients", "on lb-1 and lb-2.");
            page.change("Disconnect 127.0.0.1", "stuck");
            page.awaitText(DIALOG, "Ended one connection. By node: 0 on lb-1, 1 on lb-2.");
        }
    }

    @Test
    void aNodeIsDrainedAndRestoredAndTheLastOneAsksAgain() throws Exception {
        page.awaitText("#node", "holds 127.0.0.1");
        page.change("Drain node lb-1", "<b>kernel</b>");
        page.awaitMatch("#account", "held by lb-2.*lb-1drained until [^;]*; this node");
        page.awaitMatch("#findings", "Node lb-1: drain.*<b>kernel</b>");
        page.awaitText("#findings details", "This node is not ready");
        page.awaitText(".events", "this node no longer holds 127.0.0.1");
        assertThat(page.text("#node")).contains("drained").doesNotContain("holds");
        assertThat(own.get("/ready").status()).isEqualTo(503);
        page.inspect("drained-node", "#account");

        page.change("Drain node lb-2", "kernel");
        page.awaitMatch(DIALOG, "Nothing has changed yet.*no peer is ready");
        page.click(DIALOG + " button", "Cancel");
        assertThat(peer.get("/ready").status()).isEqualTo(200);

        page.change("Restore node lb-1", "done");
        page.awaitText("#account", "held by lb-1 and lb-2");
        page.awaitNone("#findings li");
    }
}
