package io.millrace.proxy.net.socket;

import io.netty.channel.Channel;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a listening socket bind an address that the machine does not hold yet (IP_FREEBIND). The kernel then no longer
 * refuses a mistyped address, so whoever binds calls {@link #checkLocal} first.
 */
@NullMarked
public final class FreeBind {
    private static final int LEVEL_IP = 0;
    private static final int IP_FREEBIND = 15;

    private FreeBind() {}

    /** Works for IPv6 sockets too. */
    static void allow(Socket socket) throws IOException {
        socket.setIntOpt(LEVEL_IP, IP_FREEBIND, 1);
    }

    /** NIO has no such option; there the sysctl {@code ip_nonlocal_bind} does the same. */
    static void allow(Channel channel) throws IOException {
        if (channel instanceof UnixChannel unix && unix.fd() instanceof Socket socket) {
            allow(socket);
        }
    }

    /** Returns whether the machine holds {@code address} now. Throws if it does not and the address is not virtual. */
    public static boolean checkLocal(InetAddress address, boolean virtual) throws IOException {
        try (SocketChannel probe = SocketChannel.open()) {
            probe.bind(new InetSocketAddress(address, 0));
            return true;
        } catch (BindException foreign) {
            if (virtual) {
                return false;
            }
            throw foreign;
        }
    }
}
