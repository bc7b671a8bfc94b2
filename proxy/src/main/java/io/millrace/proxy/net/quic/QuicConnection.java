package io.millrace.proxy.net.quic;

import io.millrace.proxy.net.socket.Carrier;
import io.millrace.proxy.net.tls.QuicHandshake;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicConnectionCloseEvent;
import io.netty.handler.codec.quic.QuicConnectionPathStats;
import io.netty.handler.codec.quic.QuicConnectionStats;
import io.netty.handler.codec.quic.QuicException;
import io.netty.handler.codec.quic.QuicPathEvent;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.netty.handler.ssl.SniCompletionEvent;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A client's QUIC connection, from its first packet on. Threading: its worker. */
@NullMarked
@SuppressWarnings("FutureReturnValueIgnored")
public final class QuicConnection extends ChannelInboundHandlerAdapter implements Carrier {
    /** The heap and native memory of an idle connection. */
    public static final int BASE_BYTES = 64 * 1024;

    private static final int CONNECTION_REFUSED = 0x02;

    /** quiche grows the receive window of a fast client up to this, and Netty cannot set less. */
    private static final long LARGEST_WINDOW_BYTES = 24 << 20;

    /** The header and tag of a packet, and that with ordinary control frames. */
    private static final int LEAST_OVERHEAD_BYTES = 40;

    private static final int USUAL_OVERHEAD_BYTES = 100;

    public interface Handler {
        /** The ClientHello is complete. {@code proceed} starts the costly part of the handshake, now or later. */
        default void onHello(Runnable proceed) {
            proceed.run();
        }

        /** The handshake is done. No stream was read yet. */
        default void onEstablished() {}

        /** The client has proved a new address. */
        default void onMigrated() {}

        /**
         * The last call, in a turn of its own.
         *
         * @param cause the first error that the codec or a handler has thrown
         */
        void onClosed(@Nullable Throwable cause);
    }

    private final QuicWorker shared;
    private final QuicAcceptor acceptor;
    private final QuicChannel channel;
    private final QuicHandshake handshake;
    private final QuicLimits limits;
    private final InetSocketAddress local;
    private final MovedClients moved;
    private final RecvByteBufAllocator streamReads;

    /** The client's address as quiche first saw it. */
    private final InetSocketAddress first;

    private InetSocketAddress remote;
    private Handler handler = cause -> {};
    private @Nullable Throwable failure;
    private boolean established;
    private boolean migrated;
    private long readBytes;

    QuicConnection(
            QuicWorker shared,
            QuicAcceptor acceptor,
            QuicChannel channel,
            QuicHandshake handshake,
            QuicLimits limits,
            MovedClients moved) {
        this.moved = moved;
        this.shared = shared;
        this.streamReads = shared.buffers().streamReads();
        this.acceptor = acceptor;
        this.channel = channel;
        this.handshake = handshake;
        this.limits = limits;
        this.local = (InetSocketAddress) Objects.requireNonNull(channel.localSocketAddress());
        this.first = (InetSocketAddress) Objects.requireNonNull(channel.remoteSocketAddress());
        this.remote = moved.real(first);
    }

    public void handler(Handler next) {
        handler = next;
    }

    public QuicChannel channel() {
        return channel;
    }

    public QuicHandshake handshake() {
        return handshake;
    }

    /** The address of the handshake, or the last one that the client has proved. */
    @Override
    public InetSocketAddress remoteAddress() {
        return remote;
    }

    @Override
    public InetSocketAddress localAddress() {
        return local;
    }

    void onOpened() {
        shared.onHandshakeBegun();
        shared.worker.memory().noteGrowth(BASE_BYTES);
        acceptor.onOpened(this);
        shared.worker.execute(() -> {
            // quiche would keep waiting after a first packet that it cannot decrypt.
            if (count(QuicConnectionStats::recv) == 0) {
                close();
            }
        });
    }

    void onHello(Runnable proceed) {
        handler.onHello(() -> {
            if (channel.isOpen()) {
                proceed.run();
            }
        });
    }

    void onClosed() {
        if (!established) {
            shared.onHandshakeEnded();
        }
        if (migrated) {
            moved.remove(first);
        }
        handler.onClosed(failure);
        acceptor.onClosed();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof SniCompletionEvent sni) {
            handshake.onServerName(sni.hostname());
        } else if (event instanceof SslHandshakeCompletionEvent done) {
            onHandshakeEnd(done.cause());
        } else if (event instanceof QuicPathEvent.PeerMigrated path) {
            // Netty swaps the bytes of the event's port, so the port comes from the packet that caused the event.
            int port = ((InetSocketAddress) Objects.requireNonNull(channel.remoteSocketAddress())).getPort();
            onMigrated(moved.real(new InetSocketAddress(path.remote().getAddress(), port)));
        } else if (event instanceof QuicConnectionCloseEvent) {
            closeSoon();
        }
    }

    private void onHandshakeEnd(@Nullable Throwable cause) {
        if (cause != null) {
            fail(cause);
        } else if (!established) {
            established = true;
            shared.onHandshakeEnded();
            handler.onEstablished();
        }
    }

    private void onMigrated(InetSocketAddress next) {
        if (acceptor.admits(next)) {
            remote = next;
            migrated = true;
            moved.add(first, next);
            handler.onMigrated();
        } else {
            close();
        }
    }

    /** quiche itself closes an established connection if one of its errors calls for that. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!established || !(cause instanceof QuicException)) {
            fail(cause);
        }
    }

    public void fail(Throwable cause) {
        failure = failure == null ? cause : failure;
        closeSoon();
    }

    /** Tells the client that it is not served. That is possible only once its first packet is read. */
    public void refuse() {
        handshake.refuse();
        closeSoon();
    }

    private void closeSoon() {
        shared.worker.execute(this::close);
    }

    /** Ends it now. A client whose first packet was not read hears nothing, and so tries again. */
    public void close() {
        if (channel.isOpen()) {
            channel.close(false, established ? 0 : CONNECTION_REFUSED, Unpooled.EMPTY_BUFFER);
        }
    }

    /** Ends it now with an error code of the application protocol. Data that the client lacks is lost. */
    public void close(int code) {
        if (channel.isOpen()) {
            channel.close(true, code, Unpooled.EMPTY_BUFFER);
        }
    }

    /** Null if it is closed. */
    private @Nullable QuicConnectionStats stats() {
        return channel.isOpen() ? channel.collectStats().getNow() : null;
    }

    public long sentPackets() {
        return count(QuicConnectionStats::sent);
    }

    public long sentBytes() {
        return count(QuicConnectionStats::sentBytes);
    }

    public long receivedBytes() {
        return count(QuicConnectionStats::recvBytes);
    }

    private long count(ToLongFunction<QuicConnectionStats> figure) {
        QuicConnectionStats stats = stats();
        return stats == null ? 0 : figure.applyAsLong(stats);
    }

    public long roundTripNanos() {
        return ofActivePath(QuicConnectionPathStats::rtt);
    }

    private long ofActivePath(ToLongFunction<QuicConnectionPathStats> figure) {
        for (int path = (int) count(QuicConnectionStats::pathsCount) - 1; path >= 0; path--) {
            QuicConnectionPathStats stats = channel.collectPathStats(path).getNow();
            if (stats != null && stats.active()) {
                return figure.applyAsLong(stats);
            }
        }
        return 0;
    }

    /** Starts to read a stream that the client has opened. The reader should release each buffer at once. */
    public void read(QuicStreamChannel stream, ChannelHandler reader) {
        stream.config().setAllocator(shared.worker.allocator()).setRecvByteBufAllocator(streamReads);
        stream.pipeline().addLast("reader", reader);
        stream.unsafe().register(shared.worker.loop(), stream.voidPromise());
    }

    /** Counts stream data that quiche no longer holds. */
    public void noteRead(int bytes) {
        readBytes += bytes;
    }

    /**
     * Estimates the data in quiche's buffers, which it does not report. It takes no more to send than its congestion
     * window, and holds what has arrived but was not read.
     *
     * @param sending whether some of what was written may be unacknowledged
     * @param paused whether a stream is not being read; if not, only data behind a gap can wait
     */
    public long bufferedBytes(boolean sending, boolean paused) {
        QuicConnectionStats stats = stats();
        if (stats == null) {
            return 0;
        }
        long unread =
                stats.recvBytes() - readBytes - stats.recv() * (paused ? LEAST_OVERHEAD_BYTES : USUAL_OVERHEAD_BYTES);
        return Math.max(0, Math.min(unread, paused ? LARGEST_WINDOW_BYTES : limits.connectionWindowBytes()))
                + (sending ? ofActivePath(QuicConnectionPathStats::cwnd) : 0);
    }
}
