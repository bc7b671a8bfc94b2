package io.millrace.proxy.net.socket;

import io.millrace.proxy.config.TcpKeepalive;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.unix.UnixChannel;
import io.netty.channel.unix.UnixChannelOption;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A listening socket inside a Netty channel. */
final class ChannelListeningSocket extends ListeningSocket {

    /** Keepalive that each accepted connection needs for itself, because NIO cannot set it on a listening socket. */
    private static final AttributeKey<TcpKeepalive> PER_CONNECTION =
            AttributeKey.valueOf(ChannelListeningSocket.class, "keepalive");

    /** NIO accepts in each round. io_uring may first have to complete a cancellation, a poll and the accept. */
    private static final int ROUNDS_PER_ACCEPT = 4;

    private static final long CLOSE_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final ServerChannel channel;
    private final Accepting handler;
    private final int backlog;

    private ChannelListeningSocket(ServerChannel channel, Accepting handler, int backlog) {
        this.channel = channel;
        this.handler = handler;
        this.backlog = backlog;
    }

    /** Binds, on any thread but the worker's, and waits until that is done. Accepts nothing yet. */
    static ChannelListeningSocket bind(Worker worker, InetSocketAddress address, int backlog, AcceptListener listener)
            throws IOException {
        ServerChannel channel = worker.transport().newServerChannel();
        channel.config().setAutoRead(false);
        channel.config().setOption(ChannelOption.SO_REUSEADDR, true);
        channel.config().setOption(ChannelOption.SO_BACKLOG, backlog);
        if (worker.transport() == Transport.NIO) {
            channel.config().setOption(NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT), true);
        } else {
            channel.config().setOption(UnixChannelOption.SO_REUSEPORT, true);
        }
        FreeBind.allow(channel);
        Accepting handler = new Accepting(worker, listener);
        channel.pipeline().addLast(handler);
        ChannelFuture registered = worker.loop().register(channel).awaitUninterruptibly();
        ChannelFuture bound = registered.isSuccess() ? channel.bind(address).awaitUninterruptibly() : registered;
        if (!bound.isSuccess()) {
            channel.close().awaitUninterruptibly();
            throw new IOException(bound.cause());
        }
        return new ChannelListeningSocket(channel, handler, backlog);
    }

    @Override
    public InetSocketAddress address() {
        return (InetSocketAddress) channel.localAddress();
    }

    @Override
    public void keepAlive(TcpKeepalive keepalive) {
        if (channel instanceof UnixChannel) {
            KeepaliveOptions.set(channel, keepalive);
        } else {
            channel.attr(PER_CONNECTION).set(keepalive.enabled() ? keepalive : null);
        }
    }

    @Override
    public void accepting(boolean wanted) {
        channel.config().setAutoRead(wanted);
    }

    @Override
    public void close() {
        if (channel.eventLoop().inEventLoop()) {
            channel.close().syncUninterruptibly();
            return;
        }
        awaitEmptyBacklog();
        channel.close().syncUninterruptibly();
        // NIO keeps the port open until its selector runs again.
        awaitRound();
    }

    /** Counts rounds, so that a slow worker loses no client. The limits are for a stream of new clients. */
    private void awaitEmptyBacklog() {
        long most = handler.count.get() + backlog;
        long beganNanos = NanoClock.now();
        // A round that accepts as many as it may has left others in the backlog, so the time limit waits for them.
        int fullRound = channel.metadata().defaultMaxMessagesPerRead();
        long accepted = 0;
        int quietRounds = 0;
        while (quietRounds < ROUNDS_PER_ACCEPT
                && channel.config().isAutoRead()
                && handler.count.get() <= most
                && (accepted >= fullRound || NanoClock.now() - beganNanos < CLOSE_LIMIT_NANOS)) {
            long before = handler.count.get();
            awaitRound();
            accepted = handler.count.get() - before;
            quietRounds = accepted == 0 ? quietRounds + 1 : 0;
        }
    }

    /** Returns when the loop has looked at its sockets again. */
    private void awaitRound() {
        EventLoop loop = channel.eventLoop();
        loop.submit(() -> loop.schedule(() -> {}, 0, TimeUnit.NANOSECONDS))
                .syncUninterruptibly()
                .getNow()
                .awaitUninterruptibly();
    }

    private static final class Accepting extends ChannelInboundHandlerAdapter {
        private final Worker worker;
        private final AcceptListener listener;
        private final AtomicLong count = new AtomicLong();

        Accepting(Worker worker, AcceptListener listener) {
            this.worker = worker;
            this.listener = listener;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object accepted) {
            count.incrementAndGet();
            ChannelSocket socket = new ChannelSocket(worker, (SocketChannel) accepted);
            try {
                TcpKeepalive keepalive = ctx.channel().attr(PER_CONNECTION).get();
                if (keepalive != null) {
                    socket.keepAlive(keepalive);
                }
                listener.onAccepted(socket);
            } catch (RuntimeException | Error e) {
                socket.close();
                throw e;
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            if (ctx.channel().isOpen() && !endsOneConnectionOnly(cause)) {
                listener.onAcceptFailed(cause);
            }
        }
    }
}
