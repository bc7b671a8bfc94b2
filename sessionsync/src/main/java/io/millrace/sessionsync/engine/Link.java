package io.millrace.sessionsync.engine;

import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.gossip.Router;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jgroups.stack.IpAddress;
import org.jspecify.annotations.NullMarked;

/**
 * The send queue and thread for one node. The thread connects and writes, so a slow or unreachable node
 * delays only its own frames.
 *
 * <p>Threading: any thread. Errors: queued frames are dropped when a write or connect fails; replication resends them.
 */
@NullMarked
final class Link {

    private final Member member;
    private final IpAddress address;
    private final MemberTcp transport;
    private final byte[] header;
    private final Outbox outbox;
    private volatile long usedAtNanos = System.nanoTime();
    private volatile long heardAtNanos;
    private volatile boolean heard;
    private volatile boolean writing;
    private volatile byte[] lastHello = {};

    Link(Member self, Member member, IpAddress address, MemberTcp transport, EngineCounters counters) {
        this.member = member;
        this.address = address;
        this.transport = transport;
        this.header = LinkHeader.write(self, member);
        this.outbox = new Outbox(member.name(), (lane, frame) -> write(frame), counters);
    }

    Link start() {
        outbox.start();
        return this;
    }

    Member member() {
        return member;
    }

    IpAddress address() {
        return address;
    }

    boolean offer(Lane lane, byte[] frame) {
        return outbox.offer(lane, frame);
    }

    private void write(byte[] frame) {
        byte[] message = ByteBuffer.allocate(header.length + frame.length)
                .put(header)
                .put(frame)
                .array();
        writing = true;
        try {
            transport.send(address, message, 0, message.length);
        } catch (Exception unreachable) {
            outbox.clear();
        } finally {
            writing = false;
        }
    }

    /** Discovery or gossip has named this node again. */
    void onMentioned() {
        usedAtNanos = System.nanoTime();
    }

    /** Whether a frame equals the node's previous hello, and so only shows that the node is alive. */
    boolean repeatsHello(byte[] frame) {
        if (!Router.isHello(frame)) {
            return false;
        }
        boolean same = Arrays.equals(frame, lastHello);
        lastHello = frame;
        return same;
    }

    void onHeard() {
        long nowNanos = System.nanoTime();
        usedAtNanos = nowNanos;
        heardAtNanos = nowNanos;
        heard = true;
    }

    /** Whether the node has sent something since its connection was last reset. */
    boolean heard() {
        return heard;
    }

    /** 0 unless it was {@link #heard}. */
    long silentNanos() {
        return heard ? System.nanoTime() - heardAtNanos : 0;
    }

    boolean unusedFor(long nanos) {
        return System.nanoTime() - usedAtNanos >= nanos;
    }

    /** Frees a blocked writer, and spares a link that returns the wait for TCP's next retransmission. */
    void resetIfSilentFor(long nanos) {
        if (silentNanos() >= nanos) {
            heard = false;
            outbox.clear();
            transport.abort(address);
        }
    }

    /** Ends the thread. The connection stays, for JGroups and for the next process at the address. */
    void stop() {
        outbox.close();
    }

    /** A blocked write would make the channel's graceful close wait too. */
    void abortIfWriting() {
        if (writing) {
            transport.abort(address);
        }
    }
}
