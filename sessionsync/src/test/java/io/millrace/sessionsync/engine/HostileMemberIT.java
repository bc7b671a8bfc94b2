package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.cluster.Member;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.CompositeMessage;
import org.jgroups.Event;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.ObjectMessage;
import org.jgroups.auth.AuthToken;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.AuthHeader;
import org.jgroups.protocols.FRAG2;
import org.jgroups.protocols.FragHeader;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.SizeStreamable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A member, with a good certificate if there are any, that sends what the library would make objects of. */
class HostileMemberIT {

    private static final AtomicInteger MADE = new AtomicInteger();

    private static final class Serialised implements Serializable {
        private static final long serialVersionUID = 1L;

        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            in.defaultReadObject();
            MADE.incrementAndGet();
        }
    }

    /** Made by the name of its class, which is in the message. */
    public static final class Named implements SizeStreamable {
        @Override
        public int serializedSize() {
            return 0;
        }

        @Override
        public void writeTo(DataOutput out) {}

        @Override
        public void readFrom(DataInput in) {
            MADE.incrementAndGet();
        }
    }

    /** The same in a header. */
    public static final class Token extends AuthToken {
        @Override
        public String getName() {
            return "token";
        }

        @Override
        public int size() {
            return 0;
        }

        @Override
        public boolean authenticate(AuthToken token, Message message) {
            return false;
        }

        @Override
        public void writeTo(DataOutput out) {}

        @Override
        public void readFrom(DataInput in) {
            MADE.incrementAndGet();
        }
    }

    /** It says that it is as long as arrays can be. */
    private static final class FalseLength extends BytesMessage {
        FalseLength(Address to) {
            super(to, new byte[1]);
        }

        @Override
        public void writePayload(DataOutput out) throws IOException {
            out.writeInt(Integer.MAX_VALUE - 8);
        }
    }

    private LiveNode node;
    private JChannel hostile;
    private Address target;
    private SeedDiscovery discovery;

    @BeforeEach
    void join() throws Exception {
        node = new LiveNode("node", LiveNode.free(), List.of(), null);
        Await.until(node::ready, node::seen);
        InetSocketAddress address = LiveNode.free();
        EngineSettings settings =
                new EngineSettings("test", new Member("hostile", 7), address, LiveNode.JOINING, null, socket -> {});
        EngineCounters counters = new EngineCounters();
        Stack stack = new Stack(settings, new PeerSockets(settings, 10_000, counters), counters);
        hostile = new JChannel(stack.protocols(List.of(node.address)));
        stack.closeDiagnostics();
        hostile.addAddressGenerator(() -> MemberAddress.of(settings.self()));
        hostile.connect("test");
        target = new IpAddress(node.address);
        discovery = stack.discovery();
        MADE.set(0);
    }

    @AfterEach
    void leave() {
        hostile.close();
        node.close();
    }

    private void sendAndSeeItRefused(Message message) throws Exception {
        long before = node.replication.engine().messagesRefused();
        hostile.send(message.setFlag(Message.Flag.NO_RELIABILITY, Message.Flag.DONT_BUNDLE));
        Await.until(() -> node.replication.engine().messagesRefused() > before, node::seen);
        assertThat(MADE).hasValue(0);
    }

    @Test
    void makesNothingOfObjectsAndFalseLengthsAndKeepsAnswering() throws Exception {
        sendAndSeeItRefused(new ObjectMessage(target, new Serialised()));
        sendAndSeeItRefused(new ObjectMessage(target, new Named()));
        sendAndSeeItRefused(new CompositeMessage(target, new ObjectMessage(target, new Serialised())));
        sendAndSeeItRefused(new BytesMessage(target, new byte[1]).putHeader((short) 500, new AuthHeader(new Token())));

        sendAndSeeItRefused(new FalseLength(target));
        sendAndSeeItRefused(new BytesMessage(target, new byte[1])
                .putHeader(ClassConfigurator.getProtocolId(FRAG2.class), new FragHeader(1, 0, Integer.MAX_VALUE)));

        discovery.searchEvery(100);
        Await.until(
                () -> ((Collection<?>) hostile.down(new Event(Event.GET_PHYSICAL_ADDRESSES))).contains(target),
                node::seen);
        assertThat(node.sees(1)).isTrue();
    }
}
