package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.cluster.Member;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jgroups.BytesMessage;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.protocols.FRAG2;
import org.jgroups.protocols.UFC;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The settings of the JGroups protocols. */
class StackIT {

    private static final int RELEASED_FRAGMENT_BYTES = 60_000;
    private static final int RELEASED_RENEWAL_BYTES = 52_428;

    private final List<JChannel> channels = new ArrayList<>();
    private final InetSocketAddress seed = LiveNode.free();

    @AfterEach
    void close() {
        channels.forEach(JChannel::close);
    }

    /**
     * A sender must never need more credit than it has while the receiver still sees no reason to renew it. It would wait
     * for 5 s; here it would wait for good, so that the test does not depend on timing.
     */
    @Test
    void largeFramesDoNotStallBetweenThisVersionAndTheReleasedOne() throws Exception {
        JChannel current = join("current", seed, stack -> {});
        JChannel released = join("released", LiveNode.free(), stack -> {
            stack.<FRAG2>findProtocol(FRAG2.class).setFragSize(RELEASED_FRAGMENT_BYTES);
            stack.<UFC>findProtocol(UFC.class).setMinCredits(RELEASED_RENEWAL_BYTES);
        });
        Await.until(() -> current.getView().size() == 2, current::getView);

        assertLargeFramesArrive(current, released);
        assertLargeFramesArrive(released, current);
    }

    private static void assertLargeFramesArrive(JChannel from, JChannel to) {
        AtomicInteger received = new AtomicInteger();
        to.setReceiver(new Receiver() {
            @Override
            public void receive(Message message) {
                received.incrementAndGet();
            }
        });
        // This leaves 57,144 bytes of credit, between the two released values.
        CompletableFuture<Void> sent = CompletableFuture.runAsync(() -> {
            from.down(new BytesMessage(to.getAddress(), new byte[205_000]));
            from.down(new BytesMessage(to.getAddress(), new byte[100_000]));
        });
        assertThat(sent).succeedsWithin(Duration.ofSeconds(20));
        Await.until(() -> received.get() == 2, received::get);
    }

    @Test
    void aJoinerSoonGivesUpACoordinatorThatLeftAfterDiscovery() throws Exception {
        JChannel coordinator = join("old", seed, stack -> {});
        AtomicInteger requests = new AtomicInteger();
        Protocol leaveBeforeJoin = new Protocol() {
            @Override
            public Object down(Message message) {
                requests.incrementAndGet();
                coordinator.close();
                ((GMS) getUpProtocol()).setJoinTimeout(50);
                return super.down(message);
            }
        };

        JChannel joiner = join(
                "new",
                LiveNode.free(),
                stack -> stack.insertProtocolInStack(
                        leaveBeforeJoin, stack.findProtocol(GMS.class), ProtocolStack.Position.BELOW));

        assertThat(joiner.getView().getMembers()).containsExactly(joiner.getAddress());
        assertThat(requests).hasValueBetween(1, 3);
    }

    private JChannel join(String name, InetSocketAddress address, Consumer<ProtocolStack> adjust) throws Exception {
        Detection patient = new Detection(60_000, 1_000, 1_000, 1_000, 100);
        EngineSettings settings = new EngineSettings("test", new Member(name, 1), address, patient, null, socket -> {});
        EngineCounters counters = new EngineCounters();
        Stack stack = new Stack(settings, new PeerSockets(settings, 60_000, counters), counters);
        JChannel channel = new JChannel(stack.protocols(List.of(seed)));
        channels.add(channel);
        stack.closeDiagnostics();
        stack.expectOthers(!address.equals(seed));
        channel.getProtocolStack()
                .<UFC>findProtocol(UFC.class)
                .setMaxBlockTime(Duration.ofHours(1).toMillis());
        adjust.accept(channel.getProtocolStack());
        return channel.connect("test");
    }
}
