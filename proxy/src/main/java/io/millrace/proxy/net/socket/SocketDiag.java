package io.millrace.proxy.net.socket;

import io.millrace.proxy.net.loop.SystemCall;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.FileDescriptor;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The kernel's hash lookup of one TCP socket, whose cost does not depend on the number of sockets.
 *
 * <p>Threading: no event loop. Spec: sock_diag(7).
 */
@NullMarked
final class SocketDiag {

    private static final int AF_INET = 2;
    private static final int AF_INET6 = 10;
    private static final int AF_NETLINK = 16;
    private static final int RAW_NONBLOCKING_CLOEXEC = 3 | 0x800 | 0x80000;
    private static final int NETLINK_SOCK_DIAG = 4;
    private static final int IPPROTO_TCP = 6;
    private static final short SOCK_DIAG_BY_FAMILY = 20;
    private static final short NLM_F_REQUEST = 1;
    private static final int ALL_STATES = -1;
    private static final long NO_COOKIE = -1;
    private static final int ADDRESS_BYTES = 16;
    private static final int REQUEST_BYTES = 72;

    // Offsets in the reply: an nlmsghdr, then an inet_diag_msg.
    private static final int TYPE = 4;
    private static final int STATE = 17;
    private static final int UID = 80;
    private static final int INODE = 84;
    private static final int REPLY_BYTES = 88;

    private SocketDiag() {}

    /**
     * Null if there is no such socket, or if this process or kernel cannot ask. In place of a connection that is gone,
     * the kernel returns a socket that listens on its address. An IPv4 address also finds a dual-stack socket.
     */
    static SocketOwner.@Nullable Entry find(InetSocketAddress local, InetSocketAddress remote) {
        long number = Epoll.isAvailable() && SystemCall.awaitReady()
                ? SystemCall.SOCKET.make(AF_NETLINK, RAW_NONBLOCKING_CLOEXEC, NETLINK_SOCK_DIAG, 0)
                : -1;
        try {
            return number < 0 ? null : exchange(new FileDescriptor((int) number), request(local, remote));
        } catch (IOException forbidden) {
            return null;
        }
    }

    private static ByteBuffer request(InetSocketAddress local, InetSocketAddress remote) {
        ByteBuffer out = ByteBuffer.allocateDirect(REPLY_BYTES).order(ByteOrder.nativeOrder());
        out.putInt(REQUEST_BYTES)
                .putShort(SOCK_DIAG_BY_FAMILY)
                .putShort(NLM_F_REQUEST)
                .putLong(0);
        out.put((byte) (local.getAddress() instanceof Inet4Address ? AF_INET : AF_INET6));
        out.put((byte) IPPROTO_TCP).putShort((short) 0).putInt(ALL_STATES);
        out.order(ByteOrder.BIG_ENDIAN).putShort((short) local.getPort()).putShort((short) remote.getPort());
        out.put(Arrays.copyOf(local.getAddress().getAddress(), ADDRESS_BYTES));
        out.put(Arrays.copyOf(remote.getAddress().getAddress(), ADDRESS_BYTES));
        return out.putInt(0).putLong(NO_COOKIE).order(ByteOrder.nativeOrder());
    }

    /** The kernel replies during the write. The read drops the attributes that do not fit. */
    private static SocketOwner.@Nullable Entry exchange(FileDescriptor socket, ByteBuffer buffer) throws IOException {
        try {
            socket.write(buffer, 0, REQUEST_BYTES);
            if (socket.read(buffer, 0, REPLY_BYTES) < REPLY_BYTES || buffer.getShort(TYPE) != SOCK_DIAG_BY_FAMILY) {
                return null;
            }
            return new SocketOwner.Entry(
                    buffer.get(STATE),
                    Integer.toUnsignedLong(buffer.getInt(UID)),
                    Integer.toUnsignedLong(buffer.getInt(INODE)));
        } finally {
            socket.close();
        }
    }
}
