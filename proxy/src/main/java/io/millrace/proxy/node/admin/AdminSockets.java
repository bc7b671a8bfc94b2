package io.millrace.proxy.node.admin;

import io.millrace.proxy.net.loop.Transport;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Listening sockets for the admin server, which are bound before its event loop exists. */
@NullMarked
final class AdminSockets {

    /** Only epoll can adopt a file descriptor, and an upgrade needs it anyway. */
    static final Transport TRANSPORT = Epoll.isAvailable() ? Transport.EPOLL : Transport.NIO;

    private static final int BACKLOG = 128;

    private AdminSockets() {}

    /** With SO_REUSEPORT, because a reload binds 0.0.0.0 while the active socket still has 127.0.0.1. */
    static ServerSocketChannel bind(InetSocketAddress address) throws IOException {
        try {
            return TRANSPORT == Transport.EPOLL ? bindEpoll(address) : bindNio(address);
        } catch (ChannelException noFileDescriptor) {
            throw new IOException(noFileDescriptor.getMessage(), noFileDescriptor);
        }
    }

    private static ServerSocketChannel bindEpoll(InetSocketAddress address) throws IOException {
        Socket socket = Socket.newSocketStream();
        try {
            socket.setReuseAddress(true);
            socket.setReusePort(true);
            socket.bind(address);
            socket.listen(BACKLOG);
            return adopt(socket.intValue());
        } catch (IOException taken) {
            socket.close();
            throw taken;
        }
    }

    private static ServerSocketChannel bindNio(InetSocketAddress address) throws IOException {
        var socket = java.nio.channels.ServerSocketChannel.open();
        try {
            socket.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
            return new NioServerSocketChannel(socket.bind(address, BACKLOG));
        } catch (IOException taken) {
            socket.close();
            throw taken;
        }
    }

    static ServerSocketChannel adopt(int fileDescriptor) {
        return new EpollServerSocketChannel(fileDescriptor);
    }

    static int fileDescriptor(ServerSocketChannel socket) {
        return ((EpollServerSocketChannel) socket).fd().intValue();
    }

    /** Closes a socket that no server has taken. A server closes its own. */
    static void closeUnused(@Nullable ServerSocketChannel socket) {
        if (socket != null && socket.isOpen() && !socket.isRegistered()) {
            socket.unsafe().closeForcibly();
        }
    }
}
