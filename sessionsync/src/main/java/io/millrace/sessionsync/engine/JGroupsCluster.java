package io.millrace.sessionsync.engine;

import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.gossip.Network;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLContext;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.View;
import org.jgroups.stack.IpAddress;

/**
 * A cluster by JGroups. Frames to nodes that gossip go over {@link Links}. Frames to legacy members go through the channel, which
 * reaches only those in its view.
 *
 * <p>Threading: {@link #send} never waits. Views and frames come by threads of the library, which wait for nothing here: they go
 * into the mailbox.
 * <br>Ownership: {@link #close} leaves the cluster; a closed one is not opened again.
 */
final class JGroupsCluster implements Network, Receiver, AutoCloseable {

    private final EngineSettings settings;
    private final EngineCounters counters;
    private final Mailbox mailbox;
    private final PeerSockets sockets;
    private final Stack stack;
    private final JChannel channel;
    private final Links links;
    private final Map<Member, Outbox> outboxes = new ConcurrentHashMap<>();
    private volatile List<String> names = List.of();
    private volatile boolean othersExpected;
    private volatile boolean closed;

    JGroupsCluster(
            EngineSettings settings, Collection<InetSocketAddress> seeds, Mailbox mailbox, EngineCounters counters)
            throws EngineException {
        this.settings = settings;
        this.counters = counters;
        this.mailbox = mailbox;
        this.sockets = new PeerSockets(settings, settings.detection().connectionSilenceMillis(), counters);
        this.stack = new Stack(settings, sockets, counters);
        this.links = new Links(settings, stack.tcp(), mailbox, counters);
        stack.tcp().shareWith(links);
        try {
            channel = new JChannel(stack.protocols(seeds));
            stack.closeDiagnostics();
        } catch (Exception e) {
            throw new EngineException("the cluster cannot be set up: " + e.getMessage(), e);
        }
        channel.name(settings.self().name());
        channel.addAddressGenerator(() -> MemberAddress.gossiping(settings.self(), othersExpected));
        channel.setDiscardOwnMessages(true);
        channel.setReceiver(this);
    }

    /**
     * Joins, or begins a cluster where none answers; waits until either is done.
     *
     * @param expectOthers whether somebody is there, so that an answer is worth waiting for
     */
    void join(boolean expectOthers) throws EngineException {
        othersExpected = expectOthers;
        stack.expectOthers(expectOthers);
        try {
            channel.connect(settings.cluster());
        } catch (Exception e) {
            throw new EngineException("the cluster cannot be joined: " + rootMessage(e), e);
        }
    }

    private static String rootMessage(Throwable problem) {
        Throwable root = problem;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return root.getMessage() == null ? root.toString() : root.getMessage();
    }

    /** Where members are looked for from now on. */
    void seek(Collection<InetSocketAddress> seeds) {
        stack.seek(seeds);
    }

    /** Other certificates, for connections to come; those that are there stay. */
    void renew(SSLContext tls) {
        sockets.renew(tls);
    }

    @Override
    public boolean send(Member to, Lane lane, byte[] frame) {
        Outbox outbox = outboxes.get(to);
        return outbox == null ? links.send(to, lane, frame) : outbox.offer(lane, frame);
    }

    @Override
    public List<Member> contacts() {
        return links.contacts();
    }

    @Override
    public void connect(Member member, InetSocketAddress address) {
        IpAddress physical = new IpAddress(address);
        links.onMentioned(member, physical);
        stack.remember(physical);
    }

    @Override
    public boolean isLegacy(Member member) {
        return outboxes.containsKey(member);
    }

    @Override
    public void receive(Message message) {
        Member from = MemberAddress.memberOrNull(message.getSrc());
        if (from != null && message.hasArray()) {
            mailbox.putFrame(from, message.getArray(), message.getOffset(), message.getLength());
        }
    }

    @Override
    public synchronized void viewAccepted(View view) {
        if (closed) {
            return;
        }
        List<Member> others = new ArrayList<>();
        List<String> all = new ArrayList<>();
        for (Address address : view.getMembers()) {
            Member member = MemberAddress.memberOrNull(address);
            if (member != null) {
                all.add(member.name());
                if (!address.equals(channel.getAddress())) {
                    others.add(member);
                    if (!MemberAddress.gossips(address)) {
                        outboxes.computeIfAbsent(member, key -> newOutbox(member, address));
                    }
                }
            }
        }
        closeAllBut(others);
        names = List.copyOf(all);
        mailbox.putView(others);
    }

    private Outbox newOutbox(Member member, Address address) {
        return new Outbox(member.name(), (lane, frame) -> send(address, lane, frame), counters).start();
    }

    private void send(Address to, Lane lane, byte[] frame) throws Exception {
        BytesMessage message = new BytesMessage(to, frame);
        if (lane == Lane.CONTROL) {
            message.setFlag(Message.Flag.OOB, Message.Flag.NO_FC);
        }
        channel.send(message);
    }

    private void closeAllBut(Collection<Member> others) {
        Set<Member> gone = new HashSet<>(outboxes.keySet());
        gone.removeAll(others);
        gone.forEach(member -> outboxes.remove(member).close());
    }

    /** The names in the view, the coordinator first; none when not joined. */
    List<String> members() {
        return names;
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            names = List.of();
        }
        links.close();
        stack.abandonJoin();
        channel.close();
        closeAllBut(List.of());
    }
}
