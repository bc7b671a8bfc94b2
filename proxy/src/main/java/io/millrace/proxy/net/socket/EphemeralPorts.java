package io.millrace.proxy.net.socket;

import io.netty.channel.ChannelFuture;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;

/**
 * The range of ports that the kernel gives to sockets which connect. A socket to a closed local port in it can get that
 * very port, and would then return to clients what they sent. Threading: any.
 */
public final class EphemeralPorts {

    private static final Path RANGE = Path.of("/proc/sys/net/ipv4/ip_local_port_range");
    private static final Path RESERVED = RANGE.resolveSibling("ip_local_reserved_ports");
    private static final int[] BOUNDS = read();
    private static final String SELF_CONNECT = "connected to itself";

    private EphemeralPorts() {}

    /** The size of the range now; an administrator may change it at any time. */
    public static int count() {
        int[] bounds = read();
        return bounds[1] - bounds[0] + 1;
    }

    /** The ports that the kernel may choose now; none if that is unknown. */
    public static BitSet unreserved() {
        BitSet ports = new BitSet();
        try {
            String reserved = String.join("", Files.readAllLines(RESERVED));
            int[] bounds = read();
            ports.set(bounds[0], bounds[1] + 1);
            for (String range : reserved.isBlank() ? new String[0] : reserved.split(",")) {
                String[] ends = range.split("-");
                ports.clear(Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]) + 1);
            }
        } catch (IOException | RuntimeException unknown) {
            ports.clear();
        }
        return ports;
    }

    static boolean contain(int port) {
        return port >= BOUNDS[0] && port <= BOUNDS[1];
    }

    static void refuseSelfConnect(Socket socket, InetSocketAddress peer) throws ConnectException {
        if (contain(peer.getPort()) && peer.equals(socket.localAddress())) {
            throw new ConnectException(SELF_CONNECT);
        }
    }

    /** Why a completed connect has failed, which includes a socket that is connected to itself. */
    static Throwable failureOrNull(ChannelFuture connect) {
        boolean self = connect.isSuccess()
                && connect.channel().localAddress() instanceof InetSocketAddress local
                && local.equals(connect.channel().remoteAddress());
        return self ? new ConnectException(SELF_CONNECT) : connect.cause();
    }

    /** By lines, since a file of /proc/sys has no size and gives its content to the first read only: with room for all of it. */
    private static int[] read() {
        try {
            String[] bounds = Files.readAllLines(RANGE).get(0).trim().split("\\s+");
            return new int[] {Integer.parseInt(bounds[0]), Integer.parseInt(bounds[1])};
        } catch (IOException | RuntimeException unknown) {
            return new int[] {1, 65_535};
        }
    }
}
