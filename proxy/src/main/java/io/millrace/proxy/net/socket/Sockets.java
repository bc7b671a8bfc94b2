package io.millrace.proxy.net.socket;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.netty.channel.epoll.LinuxSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.List;

/** The making of sockets, in the way that suits the worker's transport. */
public final class Sockets {

    /** An upper estimate of the heap of a new connection with its socket, for the memory budget. */
    public static final int CONNECTION_BYTES = 4 * 1024;

    private Sockets() {}

    /**
     * Begins to connect a new socket to {@code address}.
     *
     * <p>Threading: the worker. Errors: told to the listener, possibly before this returns; it hears nothing of a socket that is
     * closed before it is connected.
     *
     * @param bufferBytes as for {@link TcpSocket#bound}
     * @return the socket, to be closed when it is no longer wanted; null when it could not be opened, which was told
     */
    public static TcpSocket connect(
            Worker worker, InetSocketAddress address, int bufferBytes, ConnectListener listener) {
        return connect(worker, address, bufferBytes, null, null, listener);
    }

    /** The same over a link. A null {@code binding} leaves the route to the kernel, and a null {@code account} counts nothing. */
    public static TcpSocket connect(
            Worker worker,
            InetSocketAddress address,
            int bufferBytes,
            SocketBinding binding,
            SocketAccount account,
            ConnectListener listener) {
        worker.memory().noteGrowth(CONNECTION_BYTES);
        if (worker.transport() == Transport.EPOLL) {
            return EpollSocket.connect(worker, address, bufferBytes, binding, account, listener);
        }
        return ChannelSocket.connect(worker, address, bufferBytes, binding, account, listener);
    }

    /** Takes over a detached socket's descriptor, without its bytes. The socket has not begun. Threading: the worker, on epoll. */
    public static TcpSocket adopt(Worker worker, DetachedSocket detached) {
        worker.memory().noteGrowth(CONNECTION_BYTES + detached.heldBytes());
        return EpollSocket.adopted(EpollShare.of(worker), detached);
    }

    /** The local address of a client's socket from {@link #adopt}; for a Unix socket, its path. */
    public static InetSocketAddress acceptedAt(TcpSocket adopted) {
        return ((EpollSocket) adopted).acceptedAt();
    }

    /**
     * Listens on {@code address}, beside the other workers (SO_REUSEPORT). Accepts nothing until {@link
     * ListeningSocket#accepting}.
     *
     * <p>Threading: any thread but a worker's; it waits.
     *
     * @param backlog connections that wait in the kernel at most
     */
    public static ListeningSocket bind(Worker worker, InetSocketAddress address, int backlog, AcceptListener listener)
            throws IOException {
        if (worker.transport() == Transport.EPOLL) {
            return EpollListeningSocket.bind(worker, address, backlog, listener);
        }
        return ChannelListeningSocket.bind(worker, address, backlog, listener);
    }

    /** As {@link #bind}, but accepts from a socket that stays open when this worker leaves it. */
    public static ListeningSocket share(Worker worker, SocketFile file, int backlog, AcceptListener listener) {
        return EpollListeningSocket.share(worker, file, backlog, listener);
    }

    /** As {@link #bind}, but takes over a predecessor's socket. Needs epoll. */
    public static ListeningSocket adopt(Worker worker, int descriptor, int backlog, AcceptListener listener) {
        return EpollListeningSocket.adopt(worker, descriptor, backlog, listener);
    }

    /**
     * Throws where another program listens on {@code address}. Why: SO_REUSEPORT would let both share the port in silence; a plain bind
     * tells.
     */
    public static void requireUnused(InetSocketAddress address) throws IOException {
        try (SocketChannel probe = SocketChannel.open()) {
            probe.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            probe.bind(address);
        }
    }

    /**
     * Takes datagrams at {@code address}, beside the other workers (SO_REUSEPORT). Receives nothing until {@link UdpPort#start}.
     *
     * <p>Threading: any thread but a worker's; it waits.
     */
    public static UdpPort bindUdp(Worker worker, InetSocketAddress address, UdpPortHandler handler) throws IOException {
        return BoundUdpPort.bind(worker, address, handler, LocalAddresses::of);
    }

    /** How many sockets {@link #bindUdp} opens for this address. */
    public static int udpSockets(InetAddress address) {
        return 1 + (address.isAnyLocalAddress() ? LocalAddresses.of(address).size() : 0);
    }

    /** As {@link #bindUdp}, but a wildcard gets its sockets for single addresses only at {@link UdpPort#followAddresses}. */
    public static UdpPort bindUdpAlone(Worker worker, InetSocketAddress address, UdpPortHandler handler)
            throws IOException {
        return BoundUdpPort.bindAlone(worker, address, handler, LocalAddresses::of);
    }

    /** As {@link #bindUdp}, but takes over a predecessor's {@link UdpPort#descriptors}. Needs epoll. */
    public static UdpPort adoptUdp(Worker worker, List<Integer> descriptors, UdpPortHandler handler) {
        return BoundUdpPort.adopt(worker, descriptors, handler, LocalAddresses::of);
    }

    /** A link to {@code peer}. Threading: the worker. Errors: {@link IOException} when it cannot be opened. */
    public static UdpLink connectUdp(Worker worker, InetSocketAddress peer, UdpLinkHandler handler) throws IOException {
        return connectUdp(worker, peer, null, handler);
    }

    /** The same with a source address, interface or mark; null for none. */
    public static UdpLink connectUdp(
            Worker worker, InetSocketAddress peer, SocketBinding binding, UdpLinkHandler handler) throws IOException {
        return worker.transport() == Transport.EPOLL
                ? EpollUdpLink.connect(EpollShare.of(worker), peer, binding, handler)
                : ChannelUdpLink.connect(worker, peer, binding, handler);
    }

    /** Takes over the socket of a predecessor's link. It receives after {@link MovableUdpSocket#resume}. Threading: the worker. */
    public static UdpLink adoptUdpLink(Worker worker, int descriptor, UdpLinkHandler handler) {
        return EpollUdpLink.adopt(EpollShare.of(worker), descriptor, handler);
    }

    /** The address that a predecessor's socket is bound to. */
    public static InetSocketAddress localAddress(int descriptor) {
        return LinuxSocket.newSocket(descriptor).localAddress();
    }

    /** The memory of one link of {@code worker}. Netty's io_uring channel has hundreds of message headers and a receive buffer. */
    public static int udpLinkBytes(Worker worker) {
        return switch (worker.transport()) {
            case EPOLL -> 256;
            case NIO -> 2048;
            case IO_URING -> 320 * 1024;
        };
    }

    /** What a failure to connect a link says of the peer, as {@link UdpLinkHandler#onUnreachable} does; null where it says nothing. */
    public static String unreachablePhraseOrNull(IOException cause) {
        return Unreachable.phraseOrNull(cause);
    }

    /** Whether a phrase of {@link UdpLinkHandler#onUnreachable} means that the peer's machine was reached. */
    public static boolean isRefusal(String phrase) {
        return Unreachable.REFUSED.equals(phrase);
    }

    /** Whether a failure that a {@link SocketHandler} is told is the program's own, and not the network's. */
    public static boolean isFault(Throwable cause) {
        return cause instanceof RuntimeException || cause instanceof Error;
    }
}
