package io.millrace.proxy.feature.forwarding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.OwnNetwork;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A real kernel does not report the close of a connection whose first report is still unread. */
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

    /** Of three new connections, one has been reported, and another closes just after the flows were loaded. */
    private static int countAfterClose(ForwardingLab lab, Netlink netlink, Service service) throws Exception {
        NftTable table = new NftTable(netlink, service);
        Targets targets = new Targets(table, service);
        lab.hosts.get(0).call(() -> {
            targets.attach();
            return null;
        });
        boolean direct = service.mode() == Mode.DIRECT;
        FlowStore store = direct
                ? new MapStore(table, KeyLayout.ofFlows(service), targets, List.of("flows", "closing"))
                : new NatStore(new Conntrack(netlink, service), targets);
        Activity activity = ActivitySets.ofFlows(table, service);
        store.remove(store.list(1000));
        lab.connect(List.of(service), 1, 'a');
        activity.take();
        var unread = lab.connect(List.of(service), 2, 'a');
        var tracker = new FlowTracker(
                new FlowLog.Budget(1000),
                store,
                activity,
                1,
                () -> new FlowTracker.Limits(60_000, 1000, direct, false),
                keys -> {});
        tracker.load(0);
        unread.get(0).close();
        Await.until(
                "the close", () -> assertDoesNotThrow(() -> table.list("fresh")).size() == 1);
        tracker.observe(0, 0, record -> {});
        return tracker.sweep(0).open();
    }
}
