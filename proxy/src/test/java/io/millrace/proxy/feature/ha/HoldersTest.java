package io.millrace.proxy.feature.ha;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.decision.NodeCondition;
import io.millrace.proxy.feature.ha.Holders.Fault;
import io.millrace.proxy.feature.ha.Holders.VirtualAddressReport;
import io.millrace.proxy.testing.TestNode;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** With an interval of 1 s, a handover may take 9 s. */
class HoldersTest {

    private static final List<InetAddress> HELD = List.of(InetAddress.ofLiteral("192.0.2.10"));
    private static final List<InetAddress> NONE = List.of();

    private HaConfig ha = ha("vrrp: { interface: eth0, router-id: 7, interval: 1s }");
    private Holders holders = new Holders("lb-1", true);

    private static HaConfig ha(String mover) {
        return HaConfig.of(TestNode.config(1, """
                admin: {}
                ha: { addresses: [ 192.0.2.10 ], %s }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, respond: { body: a } } ]
                """.formatted(mover)));
    }

    private VirtualAddressReport at(int seconds, List<InetAddress> own, @Nullable List<InetAddress> ofPeer) {
        NodeCondition peer =
                new NodeCondition(NodeCondition.State.READY, 1, Set.of(), Set.of(), Map.of(), Map.of(), ofPeer);
        return holders.update(
                        ha,
                        own,
                        Map.of("lb-2", peer),
                        Duration.ofSeconds(seconds).toNanos())
                .addresses()
                .getFirst();
    }

    @Test
    void aFaultIsOnlyWhatOutlastsAHandover() {
        assertThat(at(0, NONE, NONE).fault()).isNull();
        assertThat(at(8, NONE, NONE).fault()).isNull();
        assertThat(at(9, NONE, NONE).fault()).isEqualTo(Fault.VACANT);
        assertThat(at(10, HELD, HELD).fault()).isNull();
        assertThat(at(19, HELD, HELD))
                .isEqualTo(new VirtualAddressReport("192.0.2.10", true, List.of("lb-1", "lb-2"), Fault.DUPLICATE));
        assertThat(at(20, NONE, HELD)).isEqualTo(new VirtualAddressReport("192.0.2.10", true, List.of("lb-2"), null));
        assertThat(at(21, NONE, NONE).fault()).isNull();
    }

    @Test
    void anOlderPeerOrANodeOutsideTheClusterMayBeTheHolder() {
        at(0, NONE, null);
        assertThat(at(60, NONE, null).fault()).isNull();
        holders = new Holders("lb-1", false);
        at(0, NONE, NONE);
        assertThat(at(60, NONE, NONE).fault()).isNull();
    }

    @Test
    void withBgpAllNodesHoldTheAddress() {
        ha = ha("bgp: { local-as: 1, neighbors: [ { address: 192.0.2.1, as: 2 } ] }");
        at(0, HELD, HELD);
        assertThat(at(60, HELD, HELD).fault()).isNull();
    }
}
