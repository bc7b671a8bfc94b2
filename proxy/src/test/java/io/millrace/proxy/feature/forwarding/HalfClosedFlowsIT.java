package io.millrace.proxy.feature.forwarding;

import static io.millrace.proxy.feature.forwarding.ForwardingLab.TCP;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.config;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.withoutA;

import io.millrace.proxy.feature.forwarding.ForwardingLab.Client;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.OwnNetwork;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Connections whose client has sent its FIN and still reads, in the real kernels of two nodes. */
@Tag("forwarding")
@Timeout(120)
@ExtendWith(OwnNetwork.class)
class HalfClosedFlowsIT {
    private static final String PLAIN = config(TCP, "", "");

    @Test
    void quietOnesSurviveAPoolChangeATakeoverAndTheReturnOfAnEmptyNode(@TempDir Path directory) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(directory)) {
            lab.start(0, PLAIN);
            lab.start(1, withoutA(PLAIN));
            // The FINs pass before the node has read the connections.
            lab.part(0).pause(null);
            List<Client> clients = halfClosed(lab);
            lab.part(0).resume();
            lab.await(1, state -> !state.flows().used().isEmpty());

            lab.stop(0);
            lab.routeTo(1);
            lab.download(clients, 5);
            lab.hosts.get(0).call(() -> {
                try (Netlink netlink = new Netlink()) {
                    for (Service service : TCP) {
                        Installation.remove(service, netlink);
                    }
                }
                return null;
            });
            lab.start(0, withoutA(PLAIN));
            lab.routeTo(0);
            lab.download(clients, 20);
        }
    }

    @Test
    void busyOnesCountOnBothNodesAndClosedOnesDoNot(@TempDir Path directory) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(directory)) {
            lab.start(0, PLAIN);
            lab.start(1, PLAIN);
            lab.connect(TCP, 5, 'a').forEach(Client::close);
            Await.until("the closes", lab.backends.get(0).connections::isEmpty);
            List<Client> clients = halfClosed(lab);

            Poll.until(() -> "three flows on both nodes", () -> {
                lab.download(clients, 1);
                return Stream.of(0, 1)
                        .allMatch(host -> lab.part(host).states().stream()
                                .map(ServiceState::flows)
                                .allMatch(flows -> flows.open() == 3 && flows.copies() == 3 * host));
            });

            lab.await(
                    0,
                    state -> state.service().mode() == Mode.NAT || state.flows().open() == 0);
            lab.download(clients, 5);
        }
    }

    private static List<Client> halfClosed(ForwardingLab lab) throws IOException {
        List<Client> clients = lab.connect(TCP, 3, 'a');
        for (Client client : clients) {
            client.halfClose();
        }
        return clients;
    }
}
