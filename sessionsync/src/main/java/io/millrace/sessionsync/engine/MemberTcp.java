package io.millrace.sessionsync.engine;

import io.millrace.sessionsync.cluster.Member;
import java.io.DataInput;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.PhysicalAddress;
import org.jgroups.blocks.cs.Connection;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.TCP;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.NameCache;
import org.jgroups.util.Util;

/**
 * The library's transport over TCP, for which a message that cannot be read is one message less.
 *
 * <p>Threading: that of the library, which reads each connection by a thread of its own.
 * <br>Errors: what {@link KnownTypes} does not allow, and garbage, is dropped and counted.
 * <br>Why: the library reads from the connection as it goes, so that it loses its place with the first such message and with it the
 * connection, and logs a stack for each.
 */
final class MemberTcp extends TCP {

    private final ThreadLocal<MessageReader> readers =
            ThreadLocal.withInitial(() -> new MessageReader(new YieldingPace()));
    private final LongAdder refused;
    private volatile Links linksOrNull;

    MemberTcp(LongAdder refused) {
        this.refused = refused;
        // A virtual thread that gives way leaves its carrier on the core.
        useVirtualThreads(false);
        setId(ClassConfigurator.getProtocolId(TCP.class));
    }

    /** Lets links use the connections. Call it before the channel connects. */
    void shareWith(Links links) {
        linksOrNull = links;
    }

    /* The timer ends with the channel. */
    @Override
    public void start() throws Exception {
        super.start();
        if (linksOrNull != null) {
            sweep();
        }
    }

    private void sweep() {
        try {
            linksOrNull.sweep();
            forgetAllBut(linksOrNull.contacts());
        } finally {
            timer.schedule(this::sweep, linksOrNull.nextSweepInMillis(), TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public void receive(Address sender, DataInput in, int length) throws Exception {
        readers.get().read(in, length, message -> {
            ByteBuffer bytes = ByteBuffer.wrap(((ByteArrayDataInputStream) message).buffer(), 0, length);
            if (linksOrNull != null && LinkHeader.begins(bytes)) {
                linksOrNull.onMessage((IpAddress) sender, bytes);
            } else {
                super.receive(sender, message, length);
            }
        });
    }

    /* Discovery reports every node that asks or answers here. */
    @Override
    public boolean addPhysicalAddressToCache(Address logical, PhysicalAddress physical) {
        Member member = MemberAddress.memberOrNull(logical);
        if (linksOrNull != null && member != null && physical instanceof IpAddress address) {
            linksOrNull.onMentioned(member, address);
        }
        return super.addPhysicalAddressToCache(logical, physical);
    }

    /* The library forgets an address only when a view drops it, and there is no view. */
    private void forgetAllBut(List<Member> contacts) {
        for (Address logical : logical_addr_cache.keySet()) {
            Member member = MemberAddress.memberOrNull(logical);
            if (!logical.equals(local_addr) && (member == null || !contacts.contains(member))) {
                logical_addr_cache.remove(logical, true);
                NameCache.remove(logical);
            }
        }
    }

    @Override
    public void connectionClosed(Connection connection) {
        Address peer = connection.peerAddress();
        if (linksOrNull != null && peer != null && !srv.connectionEstablishedTo(peer)) {
            linksOrNull.onDisconnected(peer);
        }
        super.connectionClosed(connection);
    }

    /** Closes the connection to an address without writing to it. */
    void abort(Address peer) {
        srv.forAllConnections((address, connection) -> {
            if (address.equals(peer)) {
                Util.close(() -> connection.close(false));
            }
        });
    }

    /* Discovery sends out of band. The other messages are those that 0.5.0 sends about its view, and are dropped. */
    @Override
    protected void handleMessageBatch(DataInput in, boolean multicast) {
        try {
            processBatch(Util.readMessageBatch(in, multicast)[1], true);
        } catch (Exception e) {
            refused.increment();
        }
    }

    @Override
    protected void handleSingleMessage(DataInput in, boolean multicast) {
        try {
            Message message = Util.readMessage(in);
            if (message.isFlagSet(Message.Flag.OOB) && (multicast || !unicastDestMismatch(message.getDest()))) {
                msg_processing_policy.process(message, true);
            }
        } catch (Exception e) {
            refused.increment();
        }
    }
}
