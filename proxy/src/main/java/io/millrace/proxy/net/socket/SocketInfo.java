package io.millrace.proxy.net.socket;

import io.millrace.proxy.net.loop.Worker;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.NullMarked;

/** Reads the kernel's figures about a socket without allocating. Each read replaces the last. Threading: one worker. */
@NullMarked
final class SocketInfo implements AutoCloseable {

    static final int SOL_SOCKET = 1;

    /** Since Linux 4.12. The offsets are those of SK_MEMINFO_* in linux/sock_diag.h. */
    private static final int SO_MEMINFO = 55;

    private static final int RMEM_ALLOC = 0;
    private static final int RCVBUF = 4;
    private static final int SNDBUF = 12;
    private static final int WMEM_QUEUED = 20;

    /** The offset of tcpi_last_data_recv, in milliseconds. */
    private static final int LAST_DATA_RECV = 52;

    /** The offset of tcpi_rcv_rtt. */
    private static final int RCV_RTT = 92;

    /** The offset of tcpi_min_rtt, which follows what {@link TcpCounts} reads. */
    private static final int MIN_RTT = TcpCounts.BYTES;

    private final ByteBuffer memory = upTo(WMEM_QUEUED);
    private final ByteBuffer tcp = upTo(MIN_RTT);

    static SocketInfo of(Worker worker) {
        return worker.shared(SocketInfo.class, unused -> new SocketInfo());
    }

    private static ByteBuffer upTo(int lastOffset) {
        return ByteBuffer.allocateDirect(lastOffset + Integer.BYTES).order(ByteOrder.nativeOrder());
    }

    /** Sets the next four figures, which include the kernel's overhead. */
    void readMemory(Socket socket) throws IOException {
        socket.getRawOpt(SOL_SOCKET, SO_MEMINFO, memory.clear());
    }

    int receiveQueueBytes() {
        return memory.getInt(RMEM_ALLOC);
    }

    int receiveBufferBytes() {
        return memory.getInt(RCVBUF);
    }

    int sendQueueBytes() {
        return memory.getInt(WMEM_QUEUED);
    }

    int sendBufferBytes() {
        return memory.getInt(SNDBUF);
    }

    TcpCounts counts(Socket socket) throws IOException {
        return TcpCounts.of(readTcp(socket));
    }

    int untransmittedBytes(Socket socket) throws IOException {
        return readTcp(socket).getInt(TcpCounts.NOT_SENT_BYTES);
    }

    /** For a listening socket, tcpi_unacked is the number of connections that wait to be accepted. */
    int backlog(Socket listening) throws IOException {
        return readTcp(listening).getInt(TcpCounts.UNACKED_SEGMENTS);
    }

    /** Sets the next three figures. */
    void readRoundTrips(Socket socket) throws IOException {
        readTcp(socket);
    }

    /** The shortest recent round trip of what the socket has sent; over an hour if none was measured. */
    long minRttMicros() {
        return Integer.toUnsignedLong(tcp.getInt(MIN_RTT));
    }

    /** The kernel's estimate from received data; 0 if it has none. */
    long receiveRttMicros() {
        return Integer.toUnsignedLong(tcp.getInt(RCV_RTT));
    }

    /** Whether the latest data arrived within a quarter of {@link #receiveRttMicros}. */
    boolean dataJustArrived() {
        return Integer.toUnsignedLong(tcp.getInt(LAST_DATA_RECV)) * 1000 < receiveRttMicros() / 4;
    }

    private ByteBuffer readTcp(Socket socket) throws IOException {
        socket.getRawOpt(TcpCounts.LEVEL_TCP, TcpCounts.TCP_INFO, tcp.clear());
        return tcp;
    }

    @Override
    public void close() {
        // The collector frees both buffers.
    }
}
