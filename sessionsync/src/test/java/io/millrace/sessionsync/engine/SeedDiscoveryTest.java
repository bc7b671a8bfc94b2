package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.protocols.PingHeader;
import org.jgroups.protocols.TCP;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.Tuple;
import org.jgroups.util.UUID;
import org.junit.jupiter.api.Test;

class SeedDiscoveryTest {

    private final SeedDiscovery discovery = new SeedDiscovery();
    private final AtomicInteger requests = new AtomicInteger();

    private int requestsInRounds() {
        requests.set(0);
        for (int round = 0; round < SeedDiscovery.COMPLETE_ROUNDS; round++) {
            discovery.down(new Event(Event.FIND_MBRS_ASYNC));
        }
        return requests.get();
    }

    @Test
    void itSearchesInEveryRoundOnlyWhileAHostIsMissing() throws Exception {
        TCP transport = new TCP() {
            @Override
            public Object down(Message message) {
                // After a new view, another thread sends responses.
                PingHeader header = message.getHeader(discovery.getId());
                return requests.addAndGet(header.type() == PingHeader.GET_MBRS_REQ ? 1 : 0);
            }
        };
        InetSocketAddress seed = LiveNode.free();
        transport
                .setBindAddress(InetAddress.getLoopbackAddress())
                .setBindPort(LiveNode.free().getPort());
        discovery.setInitialHosts(List.of(seed));
        try (JChannel channel = new JChannel(transport, discovery)) {
            transport.getDiagnosticsHandler().setEnabled(false);
            channel.connect("discovery");
            Address self = channel.getAddress();
            Address peer = UUID.randomUUID();
            discovery.down(new Event(Event.ADD_PHYSICAL_ADDRESS, new Tuple<>(peer, new IpAddress(seed))));

            discovery.down(new Event(Event.VIEW_CHANGE, View.create(self, 1, self, peer)));
            assertThat(requestsInRounds()).isOne();
            discovery.down(new Event(Event.VIEW_CHANGE, View.create(self, 2, self)));
            assertThat(requestsInRounds()).isEqualTo(SeedDiscovery.COMPLETE_ROUNDS);
        }
    }
}
