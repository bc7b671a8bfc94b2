package io.millrace.sessionsync.engine;

import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.gossip.NodeId;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jgroups.Address;
import org.jgroups.stack.IpAddress;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The links to the other nodes, over JGroups' connections. TCP provides order and flow control.
 *
 * <p>Threading: any thread. Limits: one link for each address, and {@value Seeds#MOST} in all.
 */
@NullMarked
final class Links implements AutoCloseable {

    /** Longer than the slowest interval of discovery, which names every node that answers. */
    private static final long UNUSED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final byte[] DISCONNECTED = {};

    private final Member self;
    private final long id;
    private final IpAddress ownAddress;
    private final long deadNanos;
    private final MemberTcp transport;
    private final Mailbox mailbox;
    private final EngineCounters counters;
    private final Map<Address, Link> byAddress = new ConcurrentHashMap<>();
    private final Map<Member, Link> byMember = new ConcurrentHashMap<>();
    private volatile List<Member> contacts = List.of();
    private boolean closed;

    Links(EngineSettings settings, MemberTcp transport, Mailbox mailbox, EngineCounters counters) {
        this.self = settings.self();
        this.id = NodeId.of(self);
        this.ownAddress = new IpAddress(settings.bind());
        this.deadNanos =
                TimeUnit.MILLISECONDS.toNanos(settings.detection().gossip().deadMillis());
        this.transport = transport;
        this.mailbox = mailbox;
        this.counters = counters;
    }

    List<Member> contacts() {
        return contacts;
    }

    List<InetAddress> addresses() {
        return byAddress.keySet().stream()
                .map(address -> ((IpAddress) address).getIpAddress())
                .toList();
    }

    /** Whether the node at this address is sending. */
    boolean hears(Address address) {
        Link link = byAddress.get(address);
        return link != null && link.heard();
    }

    boolean send(Member to, Lane lane, byte[] frame) {
        Link link = byMember.get(to);
        return link != null && link.offer(lane, frame);
    }

    /** Hearsay may be about an earlier process at the address, so it never replaces a link that works. */
    void onMentioned(Member member, IpAddress address) {
        Link link = byAddress.get(address);
        if (link != null && link.member().equals(member)) {
            link.onMentioned();
        } else if (link == null || !link.heard()) {
            open(member, address);
        }
    }

    /** Takes a message that {@link LinkHeader#begins}, and copies what it keeps. */
    void onMessage(IpAddress from, ByteBuffer message) {
        LinkHeader header = LinkHeader.read(message);
        if (header == null) {
            counters.messagesRefused.increment();
            return;
        }
        if (header.receiver() != id) {
            return;
        }
        Link link = byAddress.get(from);
        if (link == null || !link.member().equals(header.sender())) {
            link = open(header.sender(), from);
        }
        if (link != null) {
            link.onHeard();
            byte[] frame = new byte[message.remaining()];
            message.get(frame);
            if (link.repeatsHello(frame)) {
                mailbox.putHeartbeat(link.member(), frame, System.nanoTime());
            } else {
                mailbox.putFrame(link.member(), frame, 0, frame.length);
            }
        }
    }

    /** The notice queues behind the node's last frames. */
    void onDisconnected(Address address) {
        Link link = byAddress.get(address);
        if (link != null && link.heard()) {
            mailbox.putFrame(link.member(), DISCONNECTED, 0, 0);
        }
    }

    /** How long until a link can have been silent for too long. */
    long nextSweepInMillis() {
        long silentNanos =
                byAddress.values().stream().mapToLong(Link::silentNanos).max().orElse(0);
        return 1 + TimeUnit.NANOSECONDS.toMillis(Math.max(0, deadNanos - silentNanos));
    }

    /** Resets silent links and ends unused ones. It may block. */
    void sweep() {
        for (Link link : byAddress.values()) {
            link.resetIfSilentFor(deadNanos);
            if (link.unusedFor(UNUSED_NANOS)) {
                remove(link);
            }
        }
    }

    private synchronized @Nullable Link open(Member member, IpAddress address) {
        if (closed || address.equals(ownAddress) || member.equals(self)) {
            return null;
        }
        Link known = byMember.get(member);
        if (known != null) {
            return known;
        }
        Link previous = byAddress.get(address);
        if (previous != null) {
            onDisconnected(address);
            remove(previous);
        } else if (byAddress.size() >= Seeds.MOST) {
            return null;
        }
        Link link = new Link(self, member, address, transport, counters).start();
        byAddress.put(address, link);
        byMember.put(member, link);
        contacts = List.copyOf(byMember.keySet());
        mailbox.wake();
        return link;
    }

    private synchronized void remove(Link link) {
        if (byAddress.remove(link.address(), link)) {
            byMember.remove(link.member());
            contacts = List.copyOf(byMember.keySet());
            link.stop();
        }
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        for (Link link : byAddress.values()) {
            remove(link);
            link.abortIfWriting();
        }
    }
}
