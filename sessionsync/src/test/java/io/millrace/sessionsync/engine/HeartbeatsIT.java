package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.cluster.Member;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.JChannel;
import org.jgroups.PhysicalAddress;
import org.jgroups.View;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.TCP;
import org.jgroups.stack.IpAddress;
import org.jgroups.stack.Protocol;
import org.junit.jupiter.api.Test;

class HeartbeatsIT {

    private static final InetAddress HERE = InetAddress.getLoopbackAddress();
    private static final Address UNREACHABLE = new IpAddress(HERE, 1);
    private static final Address HEALTHY = new IpAddress(HERE, 2);

    /** Sends nothing. The connect to one member hangs. */
    private static final class HangingTransport extends TCP {
        final CountDownLatch hanging = new CountDownLatch(1);
        final CountDownLatch release = new CountDownLatch(1);
        final CountDownLatch heartbeats = new CountDownLatch(3);

        @Override
        public void sendUnicast(PhysicalAddress to, byte[] data, int offset, int length) throws InterruptedException {
            if (to.equals(UNREACHABLE)) {
                hanging.countDown();
                release.await();
            } else {
                heartbeats.countDown();
            }
        }
    }

    @Test
    void heartbeatsDoNotWaitForAnUnreachableMember() throws Exception {
        HangingTransport transport = new HangingTransport();
        transport.setBindAddress(HERE).setBindPort(0).setBundler(new PruningBundler());
        Protocol detector = detectorOfTheStack();
        try (JChannel channel = new JChannel(transport, detector)) {
            transport.getDiagnosticsHandler().setEnabled(false);
            channel.connect("heartbeats");
            Address self = channel.getAddress();

            detector.down(new Event(Event.VIEW_CHANGE, View.create(self, 1, self, UNREACHABLE, HEALTHY)));

            assertThat(transport.hanging.await(20, TimeUnit.SECONDS)).isTrue();
            assertThat(transport.heartbeats.await(20, TimeUnit.SECONDS)).isTrue();
            transport.release.countDown();
        }
    }

    private static Protocol detectorOfTheStack() {
        Detection detection = new Detection(1_000, 20, 100, 1_000, 100);
        EngineSettings settings =
                new EngineSettings("test", new Member("node", 1), LiveNode.free(), detection, null, socket -> {});
        EngineCounters counters = new EngineCounters();
        Stack stack = new Stack(settings, new PeerSockets(settings, 1_000, counters), counters);
        return Arrays.stream(stack.protocols(List.of()))
                .filter(FD_ALL3.class::isInstance)
                .findFirst()
                .orElseThrow();
    }
}
