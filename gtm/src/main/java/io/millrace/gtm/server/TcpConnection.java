package io.millrace.gtm.server;

import io.millrace.gtm.wire.Requester;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One DNS connection (RFC 7766). It answers pipelined queries in order, and stops reading while the client does not
 * take its responses. Only a complete query resets the idle timeout. Runs on the event loop.
 */
@NullMarked
final class TcpConnection extends ChannelInboundHandlerAdapter {

    static final int SOCKET_BUFFER_BYTES = 32 * 1024;

    private static final Logger LOG = LoggerFactory.getLogger(TcpConnection.class);
    private static final WriteBufferWaterMark UNSENT_BYTES = new WriteBufferWaterMark(8 * 1024, 16 * 1024);
    private static final int READ_BYTES = 2048;
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Channel channel;
    private final TcpConnections connections;
    private final InetSocketAddress peer;
    private final long source;
    private final ByteBuf input = Unpooled.buffer(128);
    private final long openedNanos = System.nanoTime();
    private long lastQueryNanos = openedNanos;
    private boolean inputEnded;
    private boolean serving;
    private @Nullable Future<?> timer;

    TcpConnection(Channel channel, TcpConnections connections) {
        this.channel = channel;
        this.connections = connections;
        this.peer = (InetSocketAddress) channel.remoteAddress();
        this.source = new Requester(true).set(peer).high();
    }

    /** The IPv4 address or IPv6 /64 that the per-source limit counts. */
    long source() {
        return source;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        channel.config().setOption(ChannelOption.SO_SNDBUF, SOCKET_BUFFER_BYTES);
        channel.config().setWriteBufferWaterMark(UNSENT_BYTES);
        channel.config().setRecvByteBufAllocator(new FixedRecvByteBufAllocator(READ_BYTES));
        connections.add(this);
        checkDeadline();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        try {
            input.writeBytes(bytes);
        } finally {
            bytes.release();
        }
        serve();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        serve();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            inputEnded = true;
            serve();
        }
    }

    private void serve() {
        // Writes and flushes report changes of writability from within this method.
        if (serving || !channel.isActive()) {
            return;
        }
        serving = true;
        while (channel.isWritable() && hasQuery()) {
            do {
                answerNext();
            } while (channel.isWritable() && hasQuery());
            channel.flush();
        }
        serving = false;
        input.discardReadBytes();
        channel.config().setAutoRead(channel.isWritable());
        boolean oversized = input.readableBytes() >= 2 && nextLength() > QueryHandler.MAX_QUERY_LENGTH;
        if (oversized) {
            close();
        } else if (inputEnded && !hasQuery()) {
            channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
    }

    private boolean hasQuery() {
        return input.readableBytes() >= 2
                && nextLength() <= Math.min(QueryHandler.MAX_QUERY_LENGTH, input.readableBytes() - 2);
    }

    private int nextLength() {
        return input.getUnsignedShort(input.readerIndex());
    }

    private void answerNext() {
        QueryHandler handler = connections.handler;
        int queryLength = input.readUnsignedShort();
        input.readBytes(handler.query, 0, queryLength);
        handler.requester.set(peer);
        long nowNanos = System.nanoTime();
        int length = handler.handle(queryLength, nowNanos);
        if (length > 0) {
            lastQueryNanos = nowNanos;
            connections.markActive(this);
            ByteBuf response = channel.alloc().directBuffer(2 + length);
            channel.write(response.writeShort(length).writeBytes(handler.response(), 0, length))
                    .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
        }
    }

    private void checkDeadline() {
        TcpLimits limits = connections.limits();
        long nowNanos = System.nanoTime();
        long leftNanos = Math.min(
                limits.idleTimeout().toNanos() - (nowNanos - lastQueryNanos),
                limits.maxLifetime().toNanos() - (nowNanos - openedNanos));
        if (leftNanos > 0) {
            timer = channel.eventLoop().schedule(this::checkDeadline, leftNanos, TimeUnit.NANOSECONDS);
        } else {
            connections.state.count(DnsCounter.TCP_TIMED_OUT);
            close();
        }
    }

    /** Whether no query is under way, and none is likely to be on the wire. */
    boolean isQuiet() {
        return !input.isReadable() && channel.isWritable() && System.nanoTime() - lastQueryNanos >= QUIET_NANOS;
    }

    void close() {
        ServerLoop.close(channel);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        connections.remove(this);
        input.clear().release();
        if (timer != null) {
            timer.cancel(false);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException)) {
            LOG.error("closing the DNS connection of {}", peer, cause);
        }
        close();
    }
}
