package io.millrace.proxy.net.socket;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.AbstractNioChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The user at the other end of a TCP connection within this network namespace, as Linux reports it.
 *
 * <p>Threading: it blocks, so no event loop.
 */
@NullMarked
public final class SocketOwner {

    /** A socket in the kernel's table. */
    record Entry(int state, long uid, long inode) {
        private static final int ESTABLISHED = 1;
        private static final int FIN_WAIT_1 = 4;
        private static final int FIN_WAIT_2 = 5;
        private static final int CLOSE = 7;
        private static final int LISTEN = 10;

        /** A socket that its process has closed has no inode, and may show user 0 whoever opened it. */
        boolean isOpenConnection() {
            return inode != 0 && (state == ESTABLISHED || state == FIN_WAIT_1 || state == FIN_WAIT_2);
        }
    }

    private SocketOwner() {}

    /** The ID of the user who opened the peer's socket. Empty if that is closed, or is on another machine or behind NAT. */
    public static OptionalLong ofPeer(Channel accepted) throws IOException {
        InetSocketAddress client = (InetSocketAddress) accepted.remoteAddress();
        InetSocketAddress server = (InetSocketAddress) accepted.localAddress();
        OptionalLong owner = isReset(accepted) ? OptionalLong.empty() : ofConnection(client, server);
        // After a reset, the addresses may already be those of another user's connection.
        return isReset(accepted) ? OptionalLong.empty() : owner;
    }

    /** The owner of the open connection's socket that has these addresses. */
    public static OptionalLong ofConnection(InetSocketAddress local, InetSocketAddress remote) throws IOException {
        Entry entry = find(local, remote);
        return entry != null && entry.isOpenConnection() ? OptionalLong.of(entry.uid()) : OptionalLong.empty();
    }

    /** The owner of the socket that listens on this address. */
    public static OptionalLong ofListener(InetSocketAddress address) throws IOException {
        InetAddress any = InetAddress.getByAddress(new byte[address.getAddress().getAddress().length]);
        Entry entry = find(address, new InetSocketAddress(any, 0));
        return entry != null && entry.state() == Entry.LISTEN ? OptionalLong.of(entry.uid()) : OptionalLong.empty();
    }

    private static @Nullable Entry find(InetSocketAddress local, InetSocketAddress remote) throws IOException {
        Entry entry = SocketDiag.find(local, remote);
        return entry != null ? entry : ProcNetTcp.find(local, remote);
    }

    /** This reads nothing. */
    private static boolean isReset(Channel connected) throws IOException {
        if (connected instanceof EpollSocketChannel epoll) {
            try {
                // In this order, because another socket may have the number of a closed file descriptor.
                return epoll.tcpInfo().state() == Entry.CLOSE || !epoll.isOpen();
            } catch (ChannelException closed) {
                return true;
            }
        }
        // A connected channel is selected for OP_CONNECT only after an error or a hang-up.
        try (Selector selector = Selector.open()) {
            ((AbstractNioChannel) connected).unsafe().ch().register(selector, SelectionKey.OP_CONNECT);
            return selector.selectNow() > 0;
        }
    }
}
