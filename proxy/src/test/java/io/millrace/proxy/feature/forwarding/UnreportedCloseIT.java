package io.millrace.proxy.feature.forwarding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.millrace.proxy.feature.forwarding.ForwardingLab.Client;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.OwnNetwork;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Closes that the rules of a real kernel could fail to report. The trackers here never run their repair. */
@Tag("lab")
@ExtendWith(OwnNetwork.class)
class UnreportedCloseIT {
    @Test
    void aConnectionThatClosesDuringAStartIsNotCounted() throws Exception {
        List<Service> services = List.of(ForwardingLab.NAT4, ForwardingLab.DIRECT4);
        try (ForwardingLab lab = new ForwardingLab(null);
                Netlink netlink = new Netlink()) {
            lab.start(0, ForwardingLab.config(services, "", ""));
            lab.awaitNewClients(services, 'a');
            lab.stop(0);
            List<Integer> counted = new ArrayList<>();
            for (Service service : services) {
                counted.add(countAfterClose(lab, netlink, service));
            }
            assertThat(counted).containsExactly(2, 2);
        }
    }

    @Test
    @Tag("forwarding")
    void aCloseIsRecordedIfOneFinOverwritesTheOtherInTheMark() throws Exception {
        assertRecordedAsClosed((lab, client, accepted) -> {
            // The second FIN finds the mark as it was before the first, and the last ACK is still on its way.
            lab.hosts.get(0).run("""
                    nft 'table inet fault {
                        chain fin { type filter hook forward priority -11
                            tcp flags fin ct mark set ct mark & 0xfffeffff; }
                        chain ack { type filter hook prerouting priority -300; tcp dport 7000 drop; }
                    }'
                    """);
            accepted.shutdownOutput();
            assertThat(client.tcp().getInputStream().read()).isEqualTo(-1);
        });
    }

    @Test
    @Tag("forwarding")
    void aCloseIsRecordedIfAShortConnectionReusesAHalfClosedEntry() throws Exception {
        assertRecordedAsClosed((lab, client, accepted) -> {
            lab.hosts.get(0).run("""
                    nft 'table inet fault {
                        chain lose { type filter hook prerouting priority -300; tcp flags rst drop; }; }'
                    """);
            var local = client.tcp().getLocalSocketAddress();
            for (Socket socket : List.of(accepted, client.tcp())) {
                socket.setSoLinger(true, 0);
                socket.close();
            }
            Client next = lab.client(client.service());
            next.tcp().bind(local);
            assertThat(next.ask()).isEqualTo('a');
            next.tcp().shutdownOutput();
            assertThat(next.tcp().getInputStream().read()).isEqualTo(-1);
        });
    }

    @Test
    @Tag("forwarding")
    void aRetransmittedFinIsNotAClose() throws Exception {
        Service service = ForwardingLab.NAT4;
        try (ForwardingLab lab = new ForwardingLab(null);
                Netlink netlink = new Netlink()) {
            lab.start(0, ForwardingLab.config(List.of(service), "", ""));
            lab.stop(0);
            Machine backend = lab.backends.get(0).machine;
            backend.run("""
                    nft 'table inet fault {
                        chain lose { type filter hook input priority 0
                            tcp dport 7000 tcp flags fin numgen inc mod 100 0 drop; }
                    }'
                    """);
            FlowStore store = store(lab, netlink, service);
            FlowTracker tracker = tracker(store, netlink, service);
            Client client = lab.connect(List.of(service), 1, 'a').get(0);
            client.halfClose();
            Poll.until(
                    () -> "the second FIN",
                    () -> backend.run("ss -tn state close-wait").contains(":7000"));

            tracker.observe(0, 0, record -> {});
            assertThat(tracker.sweep(0).open()).isOne();
            lab.download(List.of(client), 1);
            FlowKey key = store.list(1000).get(0).flow().key();

            lab.backends.get(0).connections.iterator().next().shutdownOutput();
            assertThat(client.tcp().getInputStream().read()).isEqualTo(-1);
            tracker.observe(0, 0, record -> {});
            assertThat(tracker.sweep(0).open()).isZero();
            assertThat(store.find(List.of(key))).as("the held port").hasSize(1);
        }
    }

    private interface Close {
        void run(ForwardingLab lab, Client client, Socket accepted) throws Exception;
    }

    /** Records a half-closed connection of {@code nat}, closes it, and reads the reports once more. */
    private static void assertRecordedAsClosed(Close close) throws Exception {
        for (Service service : List.of(ForwardingLab.NAT4, ForwardingLab.NAT6)) {
            try (ForwardingLab lab = new ForwardingLab(null);
                    Netlink netlink = new Netlink()) {
                lab.start(0, ForwardingLab.config(List.of(service), "", ""));
                lab.stop(0);
                FlowTracker tracker = tracker(store(lab, netlink, service), netlink, service);
                Client client = lab.connect(List.of(service), 1, 'a').get(0);
                client.halfClose();
                Poll.until(
                        () -> "the ACK of the FIN",
                        () -> lab.hosts
                                .get(0)
                                .run("cat /proc/net/nf_conntrack")
                                .lines()
                                .anyMatch(line -> line.contains("CLOSE_WAIT") && line.contains("dport=7000")));
                tracker.observe(0, 0, record -> {});
                assertThat(tracker.sweep(0).open()).isOne();

                close.run(
                        lab, client, lab.backends.get(0).connections.iterator().next());

                tracker.observe(0, 0, record -> {});
                assertThat(tracker.sweep(0).open()).as("%s", client).isZero();
            }
        }
    }

    private static FlowStore store(ForwardingLab lab, Netlink netlink, Service service) {
        NftTable table = new NftTable(netlink, service);
        Targets targets = new Targets(table, service);
        lab.hosts.get(0).call(() -> {
            targets.attach();
            return null;
        });
        return service.mode() == Mode.DIRECT
                ? new MapStore(table, KeyLayout.ofFlows(service), targets, List.of("flows", "closing"))
                : new NatStore(new Conntrack(netlink, service), targets);
    }

    private static FlowTracker tracker(FlowStore store, Netlink netlink, Service service) {
        return new FlowTracker(
                new FlowLog.Budget(1000),
                store,
                ActivitySets.ofFlows(new NftTable(netlink, service), service),
                1,
                () -> new FlowTracker.Limits(60_000, 1000, service.mode() == Mode.DIRECT, false),
                keys -> {});
    }

    /** Of three new connections, one has been reported, and another closes just after the flows were loaded. */
    private static int countAfterClose(ForwardingLab lab, Netlink netlink, Service service) throws Exception {
        NftTable table = new NftTable(netlink, service);
        FlowStore store = store(lab, netlink, service);
        Activity activity = ActivitySets.ofFlows(table, service);
        store.remove(store.list(1000));
        lab.connect(List.of(service), 1, 'a');
        activity.take();
        var unread = lab.connect(List.of(service), 2, 'a');
        FlowTracker tracker = tracker(store, netlink, service);
        tracker.load(0);
        unread.get(0).close();
        Await.until(
                "the close", () -> assertDoesNotThrow(() -> table.list("fresh")).size() == 1);
        tracker.observe(0, 0, record -> {});
        return tracker.sweep(0).open();
    }
}
