package io.millrace.proxy.net.socket;

import io.millrace.proxy.net.loop.LogBudget;
import io.millrace.proxy.net.loop.PollRounds;
import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoRegistration;
import io.netty.channel.unix.IovArray;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the epoll sockets of one worker share. Threading: that worker. */
final class EpollShare implements AutoCloseable {

    /** The most that one read takes: what the kernel holds for a fast sender after a round of the loop. */
    static final int RECEIVE_BYTES = 64 * 1024;

    /** Pieces that one write takes; a full send queue has fewer. */
    private static final int PIECES_PER_WRITE = 64;

    /** The length of an accepted address of IPv6, and one byte for that length. */
    private static final int ADDRESS_BYTES = 25;

    private static final Logger LOG = LoggerFactory.getLogger(EpollShare.class);

    final Worker worker;

    /** The buffer that is lent to the handlers. */
    final ByteBuf in;

    final IovArray vector = new IovArray(PIECES_PER_WRITE);
    final Pipes pipes;

    /** Of all splices together. */
    final RoundBudget splicing = new RoundBudget();

    final byte[] acceptedFrom = new byte[ADDRESS_BYTES];

    private final SocketInfo info;
    private final LogBudget notRegisteredLog = new LogBudget();
    private final SocketDescriptor.Calls ipv4 = new SocketDescriptor.Calls();
    private final SocketDescriptor.Calls ipv6 = new SocketDescriptor.Calls();

    /** Of the worker's loop; known once a socket is registered. */
    PollRounds rounds;

    private EpollShare(Worker worker) {
        this.worker = worker;
        this.info = SocketInfo.of(worker);
        this.pipes = new Pipes(worker);
        this.in = worker.allocator().directBuffer(RECEIVE_BYTES, RECEIVE_BYTES);
    }

    static EpollShare of(Worker worker) {
        return worker.shared(EpollShare.class, EpollShare::new);
    }

    SocketDescriptor.Calls calls(boolean isIpv6) {
        return isIpv6 ? ipv6 : ipv4;
    }

    /** Registers with the worker's loop. Errors: {@link IOException} when that fails. */
    IoRegistration register(io.netty.channel.IoHandle handle) throws IOException {
        Future<IoRegistration> registered = ((IoEventLoop) worker.loop()).register(handle);
        if (!registered.isSuccess()) {
            throw new IOException("cannot register with the event loop", registered.cause());
        }
        return registered.getNow();
    }

    /** Says that an accepted socket is closed since the loop cannot look after it, at a bounded rate. */
    void tellNotRegistered(IOException cause) {
        // A loop that is shutting down refuses every registration, which is no fault.
        if (!worker.loop().isShuttingDown() && notRegisteredLog.tryTake(worker.coarseNanos())) {
            LOG.warn("a connection is closed, the event loop cannot watch it: {}", cause.getMessage());
        }
    }

    /** Receives into {@link #in}: the number of bytes, 0 when there are none now, or -1 at the end of the input. */
    int receive(SocketDescriptor socket, int bytes) throws IOException {
        return receive(socket, in, bytes);
    }

    int receive(SocketDescriptor socket, ByteBuf into, int bytes) throws IOException {
        int received;
        if (into.hasMemoryAddress()) {
            received = socket.calls().recvAddress(into.memoryAddress(), 0, bytes);
        } else {
            ByteBuffer view = into.internalNioBuffer(0, bytes);
            received = socket.calls().recv(view, view.position(), view.limit());
        }
        into.setIndex(0, Math.max(received, 0));
        return received;
    }

    /** Whether the kernel can be pointed to what {@code source} holds. */
    static boolean isSendable(ByteBuf source) {
        return source.hasMemoryAddress() || source.isDirect() && source.nioBufferCount() == 1;
    }

    /** A sendable copy. Ownership: the caller's. */
    ByteBuf copy(ByteBuf source, int bytes) {
        return worker.allocator().directBuffer(bytes, bytes).writeBytes(source, source.readerIndex(), bytes);
    }

    /** Sends from the reader index on, which stays. Returns how many bytes have left. */
    int send(SocketDescriptor socket, ByteBuf source, int bytes) throws IOException {
        int at = source.readerIndex();
        if (source.hasMemoryAddress()) {
            return socket.calls().sendAddress(source.memoryAddress(), at, at + bytes);
        }
        ByteBuffer view = source.internalNioBuffer(at, bytes);
        return socket.calls().send(view, view.position(), view.limit());
    }

    /**
     * Whether the kernel takes {@link #RECEIVE_BYTES} more for {@code socket}, or would tell of room at once: it does when a third of what it may
     * keep is free. A kernel that does not say (before Linux 4.12) has room.
     */
    boolean hasRoom(SocketDescriptor socket, int untransmittedLimitBytes) {
        try {
            info.readMemory(socket.calls());
            int waiting = info.sendQueueBytes();
            int free = info.sendBufferBytes() - waiting;
            int mostUntransmitted = untransmittedLimitBytes - RECEIVE_BYTES;
            return (free >= RECEIVE_BYTES || free >= waiting / 2)
                    && (untransmittedLimitBytes == 0
                            || waiting <= mostUntransmitted
                            || info.untransmittedBytes(socket.calls()) <= mostUntransmitted);
        } catch (IOException unknown) {
            return true;
        }
    }

    /** What the kernel has counted of {@code socket}; unknown for an old kernel, or a socket that has failed. */
    TcpCounts counts(SocketDescriptor socket) {
        try {
            return info.counts(socket.calls());
        } catch (IOException unknown) {
            return TcpCounts.UNKNOWN;
        }
    }

    @Override
    public void close() {
        in.release();
        vector.release();
        pipes.close();
    }
}
