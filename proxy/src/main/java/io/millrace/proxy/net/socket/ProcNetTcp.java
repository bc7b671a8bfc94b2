package io.millrace.proxy.net.socket;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The kernel's list of all TCP sockets, for where {@link SocketDiag} is not available.
 *
 * <p>Threading: no event loop. Time: a pass over the sockets of the network namespace, in constant memory.
 */
@NullMarked
final class ProcNetTcp {

    private static final HexFormat HEX = HexFormat.of().withUpperCase();
    private static final String IPV4_MAPPED = words(HEX.parseHex("00000000000000000000FFFF"));

    // Columns, from the local address on.
    private static final int STATE = 2;
    private static final int UID = 6;
    private static final int INODE = 8;

    private ProcNetTcp() {}

    /** Null if there is no such socket. */
    static SocketOwner.@Nullable Entry find(InetSocketAddress local, InetSocketAddress remote) throws IOException {
        if (!(local.getAddress() instanceof Inet4Address)) {
            return find("tcp6", text(local) + " " + text(remote));
        }
        SocketOwner.Entry entry = find("tcp", text(local) + " " + text(remote));
        return entry != null ? entry : find("tcp6", mapped(local) + " " + mapped(remote));
    }

    private static SocketOwner.@Nullable Entry find(String table, String addresses) throws IOException {
        try (BufferedReader in = Files.newBufferedReader(Path.of("/proc/net", table), StandardCharsets.ISO_8859_1)) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                int start = line.indexOf(": ") + 2;
                if (line.startsWith(addresses, start)) {
                    String[] columns = line.substring(start).split(" +", -1);
                    return new SocketOwner.Entry(
                            Integer.parseInt(columns[STATE], 16),
                            Long.parseLong(columns[UID]),
                            Long.parseLong(columns[INODE]));
                }
            }
            return null;
        } catch (NoSuchFileException withoutIpv6) {
            return null;
        }
    }

    /** How a dual-stack socket lists an IPv4 address. */
    private static String mapped(InetSocketAddress address) {
        return (address.getAddress().isAnyLocalAddress() ? "0".repeat(IPV4_MAPPED.length()) : IPV4_MAPPED)
                + text(address);
    }

    private static String text(InetSocketAddress address) {
        return words(address.getAddress().getAddress()) + ":" + HEX.toHexDigits((short) address.getPort());
    }

    /** The kernel prints each four bytes as a number of the machine's byte order. */
    private static String words(byte[] address) {
        StringBuilder text = new StringBuilder();
        ByteBuffer bytes = ByteBuffer.wrap(address).order(ByteOrder.nativeOrder());
        while (bytes.hasRemaining()) {
            text.append(HEX.toHexDigits(bytes.getInt()));
        }
        return text.toString();
    }
}
