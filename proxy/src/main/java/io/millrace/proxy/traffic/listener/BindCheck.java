package io.millrace.proxy.traffic.listener;

import io.millrace.healthcheck.errno.Errno;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.net.socket.FreeBind;
import io.millrace.proxy.net.socket.Sockets;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.DatagramChannel;
import org.jspecify.annotations.NullMarked;

/** Finds out whether an IP address can be bound, without listening on it, and explains why not. */
@NullMarked
public final class BindCheck {

    private BindCheck() {}

    /**
     * Fails as {@link BoundSocket#bind} would.
     *
     * @param portIsOurs whether this node holds the port on an overlapping address, so that a probe would find it
     * @param quic whether to check the UDP port of HTTP/3
     */
    public static void check(
            ListenerConfig listener, InetSocketAddress address, boolean portIsOurs, boolean virtual, boolean quic)
            throws BindException {
        try {
            if (FreeBind.checkLocal(address.getAddress(), virtual) && !portIsOurs) {
                requireUnused(address, quic || listener.protocol() == Protocol.UDP);
            }
        } catch (IOException | RuntimeException e) {
            throw new BindException(message(listener.name(), address, quic, e));
        }
    }

    /** As {@link Sockets#requireUnused}, for datagrams too. Port 0 is always free. */
    static void requireUnused(InetSocketAddress address, boolean datagrams) throws IOException {
        if (address.getPort() == 0) {
            return;
        }
        if (!datagrams) {
            Sockets.requireUnused(address);
            return;
        }
        boolean ipv6 = address.getAddress() instanceof Inet6Address;
        try (DatagramChannel probe =
                DatagramChannel.open(ipv6 ? StandardProtocolFamily.INET6 : StandardProtocolFamily.INET)) {
            probe.bind(address);
        }
    }

    static String message(String listener, InetSocketAddress configured, boolean quic, Exception cause) {
        return "listener " + listener + ": cannot bind "
                + configured.getAddress().getHostAddress() + (quic ? " UDP port " : " port ") + configured.getPort()
                + (quic ? " for http3: " : ": ") + reason(cause);
    }

    private static String reason(Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        String message = String.valueOf(root.getMessage());
        if (Errno.of(root) == Errno.EADDRNOTAVAIL) {
            return message + " (expected: an address of this machine or one in ha.addresses;"
                    + " with transport nio, the sysctl ip_nonlocal_bind)";
        }
        return Errno.of(root) == Errno.EADDRINUSE ? "the port is in use by another program" : message;
    }
}
