package io.millrace.proxy.net.socket;

import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.SystemCall;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * One ICMP echo request on a raw socket with a {@link SocketBinding}. The JDK's own ping cannot set an interface, a mark
 * or an exact source address. Threading: it blocks, so not on an event loop.
 */
@NullMarked
public final class IcmpEcho {

    private static final int AF_INET = 2;
    private static final int AF_INET6 = 10;
    private static final int SOCK_RAW_CLOEXEC = 3 | 0x8_0000;
    private static final int ICMP = 1;
    private static final int ICMPV6 = 58;
    private static final int LEVEL_SOCKET = 1;
    private static final int SO_RCVTIMEO = 20;

    /** Type, code, checksum, identifier and sequence number. */
    private static final int HEADER_BYTES = 8;

    private static final int TOKEN_OFFSET = 4;

    /** How soon a ping that is no longer wanted frees its thread. */
    private static final long POLL_MICROS = 100_000;

    /** Holds the longest IPv4 header and an ICMP header. Direct buffers are freed late, so each thread keeps one. */
    private static final ThreadLocal<ByteBuffer> BUFFER = ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(128));

    private IcmpEcho() {}

    /**
     * Whether {@code destination} replies while that is {@code wanted}. The request is repeated every {@code interval},
     * and a reply to any of them counts. Throws only if there is no raw socket to be had.
     */
    public static boolean answers(
            SocketBinding binding, InetAddress destination, Duration interval, BooleanSupplier wanted)
            throws IOException {
        boolean ipv6 = destination instanceof Inet6Address;
        long descriptor = Epoll.isAvailable() && SystemCall.awaitReady()
                ? SystemCall.SOCKET.make(ipv6 ? AF_INET6 : AF_INET, SOCK_RAW_CLOEXEC, ipv6 ? ICMPV6 : ICMP, 0)
                : -1;
        if (descriptor < 0) {
            throw new IOException("cannot open a raw socket for a ping over a link");
        }
        Socket socket = new Socket((int) descriptor);
        try {
            // Raw IPv6 sockets refuse the option that a binding sets along with its source address.
            new SocketBinding(null, binding.device(), binding.mark()).apply(socket);
            if (binding.source() != null) {
                socket.bind(new InetSocketAddress(binding.source(), 0));
            }
            socket.connect(new InetSocketAddress(destination, 0));
            ByteBuffer timeval = ByteBuffer.allocate(2 * Long.BYTES).order(ByteOrder.nativeOrder());
            socket.setRawOpt(LEVEL_SOCKET, SO_RCVTIMEO, timeval.putLong(Long.BYTES, POLL_MICROS));
            long dueNanos = NanoClock.now();
            int token = (int) dueNanos;
            while (wanted.getAsBoolean()) {
                if (NanoClock.now() - dueNanos >= 0) {
                    socket.write(request(ipv6, token), 0, HEADER_BYTES);
                    dueNanos = NanoClock.now() + interval.toNanos();
                }
                if (readReply(socket, ipv6, token)) {
                    return true;
                }
            }
            return false;
        } catch (IOException noRouteOrInterface) {
            return false;
        } finally {
            socket.close();
        }
    }

    /** RFC 792 and RFC 4443. The kernel replaces the checksum for IPv6. */
    private static ByteBuffer request(boolean ipv6, int token) {
        int typeAndCode = (ipv6 ? 128 : 8) << 8;
        int sum = typeAndCode + (token >>> 16) + (token & 0xffff);
        sum = (sum & 0xffff) + (sum >>> 16);
        sum += sum >>> 16;
        return BUFFER.get()
                .putShort(0, (short) typeAndCode)
                .putShort(2, (short) ~sum)
                .putInt(TOKEN_OFFSET, token);
    }

    private static boolean readReply(Socket socket, boolean ipv6, int token) throws IOException {
        ByteBuffer packet = BUFFER.get();
        int length = socket.read(packet, 0, packet.capacity());
        int start = ipv6 ? 0 : 4 * (packet.get(0) & 0x0f);
        return length >= start + HEADER_BYTES
                && (packet.get(start) & 0xff) == (ipv6 ? 129 : 0)
                && packet.getInt(start + TOKEN_OFFSET) == token;
    }
}
