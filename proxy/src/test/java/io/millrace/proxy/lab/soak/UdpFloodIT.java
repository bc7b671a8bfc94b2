package io.millrace.proxy.lab.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.OpenDescriptors;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** A flood of datagrams whose senders are forged, many times more than there may be flows. */
@Tag("soak")
@Timeout(180)
@ExtendWith(CleanState.class)
final class UdpFloodIT {
    private static final int FORGED = 50_000;
    private static final int SERVED = 100;
    private static final int MAX_FLOWS = 1000;
    private static final int SLACK = 50;

    private UdpBackend backend;
    private TestNode millrace;

    /** The node before its backend: what is still on its way must find it. */
    @AfterEach
    void close() {
        millrace.close();
        backend.close();
    }

    @Test
    @NotOn(
            value = Transport.IO_URING,
            because = "a flow costs so much there that clients wait for what a flood has left")
    void descriptorsAndFlowsStayBoundedAndEveryServedClientKeepsItsFlow() throws Exception {
        backend = UdpBackend.tellingPorts();
        millrace = TestNode.start(
                "listeners: [ { name: dns, bind: \"127.0.0.1:0\", protocol: udp, pool: app, udp: { max-flows: "
                        + MAX_FLOWS
                        + ", idle-timeout: 10m } } ]\npools: [ { name: app, zones: [ { name: z, endpoints: [ "
                        + backend.endpoint()
                        + " ] } ] } ]\n");
        InetSocketAddress server = millrace.address("dns");
        List<UdpClient> served = new ArrayList<>();
        List<String> flows = new ArrayList<>();
        for (int i = 0; i < SERVED; i++) {
            served.add(UdpClient.of(server));
            served.get(i).askAgainAndAgain("first");
            flows.add(served.get(i).askAgainAndAgain("second"));
        }
        double openedBefore = opened();
        int descriptors = OpenDescriptors.count();
        // The kernel drops what a busy node does not read in time, so the flood lasts until enough has arrived.
        for (int i = 0; i < FORGED || opened() - openedBefore <= MAX_FLOWS * 10; i++) {
            assertThat(i).as("forged datagrams").isLessThan(10 * FORGED);
            forge(i, server);
            if (i % 1000 == 0) {
                assertThat(millrace.meter("millrace.udp.flows.open")).isLessThanOrEqualTo(MAX_FLOWS + 1);
                assertThat(OpenDescriptors.count()).isLessThan(descriptors + MAX_FLOWS + SLACK);
            }
        }

        for (int i = 0; i < SERVED; i++) {
            assertThat(served.get(i).askAgainAndAgain("second")).isEqualTo(flows.get(i));
            served.get(i).close();
        }
        assertThat(millrace.meter("millrace.udp.flows.ended", "reason", "evicted"))
                .isPositive();
        millrace.requireIdle();
    }

    private double opened() {
        return millrace.meter("millrace.udp.flows.opened");
    }

    private static void forge(int number, InetSocketAddress server) throws Exception {
        InetAddress sender = InetAddress.getByAddress(
                new byte[] {127, (byte) (1 + (number >> 16)), (byte) (number >> 8), (byte) number});
        try (DatagramSocket socket = new DatagramSocket(0, sender)) {
            socket.send(new DatagramPacket(new byte[] {'x'}, 1, server));
        }
    }
}
