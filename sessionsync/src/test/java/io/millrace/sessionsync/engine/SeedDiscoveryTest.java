package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jgroups.Address;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.protocols.PingData;
import org.jgroups.protocols.TCP;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class SeedDiscoveryTest {

    private final SeedDiscovery discovery = new SeedDiscovery();
    private final List<Address> asked = new CopyOnWriteArrayList<>();

    @Test
    @Timeout(30)
    void aRunningNodeEndsTheFirstSearchAndLaterOnesAskOnlyNodesWithoutALink() throws Exception {
        TCP transport = new TCP() {
            @Override
            public Object down(Message message) {
                return asked.add(message.getDest());
            }
        };
        IpAddress linked = new IpAddress("127.0.0.1", 1);
        IpAddress missing = new IpAddress("127.0.0.1", 2);
        transport
                .setBindAddress(InetAddress.getLoopbackAddress())
                .setBindPort(LiveNode.free().getPort());
        discovery.setInitialHosts2(List.of(linked));
        try (JChannel channel = new JChannel(transport, discovery)) {
            transport.getDiagnosticsHandler().setEnabled(false);
            channel.connect("discovery");
            discovery.remember(missing);
            discovery.search();
            assertThat(asked).containsExactly(linked, missing);

            asked.clear();
            discovery.firstSearch(501, address -> false);
            assertThat(asked).as("without a response").containsExactly(linked, missing, linked, missing);

            Address peer = UUID.randomUUID();
            discovery.handleDiscoveryResponse(new PingData(peer, true, "peer", linked), peer);
            discovery.firstSearch(Long.MAX_VALUE, linked::equals);
            asked.clear();
            discovery.search();

            assertThat(asked).containsExactly(missing);
        }
    }
}
