package io.millrace.gtm.server;

import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;

/**
 * A Linux UDP socket with a thread that answers in batches: one {@code recvmmsg} and one {@code sendmmsg} for up to 64
 * queries. Netty's datagram channels allocate for each packet and cannot set a packet's source address. Here {@code
 * IP_PKTINFO} does, so a wildcard socket answers from the queried address, even from one that has just been added.
 */
@NullMarked
final class BatchedUdpSocket implements BoundPort {

    /** The constants and structure layouts are those of these two platforms. Like epoll, it needs native access. */
    static final boolean AVAILABLE = Epoll.isAvailable()
            && Set.of("Linux amd64", "Linux aarch64")
                    .contains(System.getProperty("os.name") + " " + System.getProperty("os.arch"));

    /** Holds a burst of some thousand queries, or those of a garbage collection. The kernel caps it at rmem_max. */
    static final int BUFFER_BYTES = 2 << 20;

    private static final int SOCK_DGRAM_CLOEXEC = 2 | 0x80000;
    private static final int SOL_SOCKET = 1;
    private static final int SO_SNDBUF = 7;
    private static final int SO_RCVBUF = 8;
    private static final int SO_REUSEPORT = 15;
    private static final int SO_RCVTIMEO = 20;
    private static final int IPPROTO_IP = 0;
    private static final int IP_PKTINFO = 8;
    private static final int IP_MTU_DISCOVER = 10;
    private static final int IP_FREEBIND = 15;
    private static final int IP_PMTUDISC_OMIT = 5;
    private static final int IPPROTO_IPV6 = 41;
    private static final int IPV6_V6ONLY = 26;
    private static final int IPV6_RECVPKTINFO = 49;
    private static final int MSG_DONTWAIT = 0x40;
    private static final int MSG_WAITFORONE = 0x10000;
    private static final int SHUT_RD = 0;
    private static final int F_SETFL = 4;
    private static final int EAGAIN = 11;
    private static final long ERROR_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /**
     * A wake-up costs more than a query. So when queries overlap but there is no backlog, the thread lets the next batch
     * gather for this long, like a network card that moderates its interrupts. Isolated queries are not delayed.
     */
    private static final long COALESCE_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

    /** A {@code timeval} of 250 ms. A shared socket must not be shut down, so only a timeout ends its thread's wait. */
    private static final int[] RECEIVE_TIMEOUT = {0, 0, 250_000, 0};

    private final ServerState state;
    private final QueryHandler handler;
    private final DatagramBatch batch;
    private final ThreadFactory threads;
    private final int fd;
    private CompletableFuture<Void> stopped = CompletableFuture.completedFuture(null);
    private volatile boolean closing;
    private boolean shared;

    BatchedUdpSocket(InetSocketAddress address, boolean freeBind, ServerState state, ThreadFactory threads)
            throws IOException {
        this(address, open(address), state, threads);
        shared = false;
        try {
            configure(
                    address.getAddress() instanceof Inet6Address,
                    address.getAddress().isAnyLocalAddress());
            Libc.check(setOption(IPPROTO_IP, IP_FREEBIND, freeBind ? 1 : 0));
            Libc.check(bind(address));
        } catch (IOException e) {
            Libc.CLOSE.call(fd, 0, 0, 0, 0);
            throw e;
        }
    }

    /** Takes over another process's socket. */
    BatchedUdpSocket(InetSocketAddress address, int fd, ServerState state, ThreadFactory threads) {
        this.state = state;
        this.threads = threads;
        this.handler = new QueryHandler(state, false);
        this.batch = new DatagramBatch(address.getAddress() instanceof Inet6Address);
        this.fd = fd;
        this.shared = true;
    }

    private static int open(InetSocketAddress address) throws IOException {
        int family = address.getAddress() instanceof Inet6Address ? DatagramBatch.AF_INET6 : DatagramBatch.AF_INET;
        return Libc.check(Libc.SOCKET.call(family, SOCK_DGRAM_CLOEXEC, 0, 0, 0));
    }

    int descriptor() {
        return fd;
    }

    @Override
    public void markShared() {
        shared = true;
    }

    private void configure(boolean ipv6, boolean wildcard) throws IOException {
        Libc.check(setOption(SOL_SOCKET, SO_REUSEPORT, 1));
        Libc.check(setOption(SOL_SOCKET, SO_RCVTIMEO, RECEIVE_TIMEOUT));
        if (ipv6) {
            Libc.check(setOption(IPPROTO_IPV6, IPV6_V6ONLY, 0));
        }
        if (wildcard) {
            Libc.check(ipv6 ? setOption(IPPROTO_IPV6, IPV6_RECVPKTINFO, 1) : setOption(IPPROTO_IP, IP_PKTINFO, 1));
        }
        // The rest is optional. Forged ICMP must not lower the path MTU: fragments help to poison caches.
        setOption(IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_OMIT);
        setOption(SOL_SOCKET, SO_RCVBUF, BUFFER_BYTES);
        setOption(SOL_SOCKET, SO_SNDBUF, BUFFER_BYTES);
    }

    private int setOption(int level, int name, int... value) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment copy = arena.allocateFrom(ValueLayout.JAVA_INT, value);
            return Libc.SETSOCKOPT.call(fd, level, name, copy.address(), copy.byteSize());
        }
    }

    private int bind(InetSocketAddress address) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment copy = arena.allocateFrom(ValueLayout.JAVA_BYTE, socketAddress(address));
            return Libc.BIND.call(fd, copy.address(), copy.byteSize(), 0, 0);
        }
    }

    /** A {@code sockaddr_in} or {@code sockaddr_in6}. */
    private static byte[] socketAddress(InetSocketAddress address) {
        ByteBuffer bytes = ByteBuffer.allocate(28).order(ByteOrder.LITTLE_ENDIAN);
        bytes.putShort(2, Short.reverseBytes((short) address.getPort()));
        if (address.getAddress() instanceof Inet6Address ipv6) {
            bytes.putShort(0, DatagramBatch.AF_INET6).put(8, ipv6.getAddress()).putInt(24, ipv6.getScopeId());
        } else {
            bytes.putShort(0, DatagramBatch.AF_INET).put(4, address.getAddress().getAddress());
        }
        return bytes.array();
    }

    @Override
    public void start() {
        stopped = CompletableFuture.runAsync(
                this::serve, task -> threads.newThread(task).start());
    }

    private void serve() {
        while (!closing) {
            serveBatch(MSG_WAITFORONE);
        }
        // What arrived last is answered too.
        serveBatch(MSG_DONTWAIT);
    }

    private void serveBatch(int flags) {
        int received = Libc.RECVMMSG.call(fd, batch.queryHeaders(), DatagramBatch.CAPACITY, flags, 0);
        if (received < 0) {
            if (received == -EAGAIN) {
                // A successor that receives the socket makes it non-blocking, for both processes.
                Libc.FCNTL.call(fd, F_SETFL, 0, 0, 0);
            } else {
                // A signal or a shortage of kernel memory; both pass.
                LockSupport.parkNanos(ERROR_PAUSE_NANOS);
            }
            return;
        }
        long nowNanos = System.nanoTime();
        int responses = 0;
        for (int index = 0; index < received; index++) {
            int queryLength = batch.readQuery(index, handler.query, handler.requester);
            // The shutdown arrives as an empty datagram.
            int length = queryLength == 0 && closing ? 0 : handler.handle(queryLength, nowNanos);
            if (length > 0) {
                batch.writeResponse(index, responses++, handler.response(), length);
            }
            batch.recycle(index);
        }
        send(responses);
        if (received > 1 && received < DatagramBatch.CAPACITY / 2) {
            LockSupport.parkNanos(COALESCE_NANOS);
        }
    }

    private void send(int responses) {
        int next = 0;
        while (next < responses) {
            int sent = Libc.SENDMMSG.call(fd, batch.responseHeaders(next), responses - next, MSG_DONTWAIT, 0);
            if (sent <= 0) {
                state.count(DnsCounter.SEND_FAILED);
            }
            next += Math.max(sent, 1);
        }
    }

    @Override
    public void stop() {
        if (closing) {
            return;
        }
        closing = true;
        if (!shared) {
            // On an unconnected socket this fails with ENOTCONN, but wakes the thread all the same.
            Libc.SHUTDOWN.call(fd, SHUT_RD, 0, 0, 0);
        }
        stopped = stopped.whenComplete((result, failure) -> Libc.CLOSE.call(fd, 0, 0, 0, 0));
    }

    @Override
    public void close() {
        stop();
        stopped.join();
    }
}
