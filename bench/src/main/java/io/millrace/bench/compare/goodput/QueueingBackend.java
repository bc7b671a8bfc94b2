package io.millrace.bench.compare.goodput;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * An HTTP server that responds as four workers of 100 ms behind one queue would. As in gunicorn, health checks wait in
 * that queue, and a request takes its time even if the client has left.
 */
@NullMarked
public final class QueueingBackend {
    private static final int WORKERS = 4;
    private static final int MAX_CONNECTIONS = 1000;
    private static final long SERVICE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    public static final long CAPACITY_PER_SECOND = TimeUnit.SECONDS.toNanos(WORKERS) / SERVICE_NANOS;

    private final long[] freeAtNanos = new long[WORKERS];

    /** Requests take equally long, so workers become free in turn. */
    private int nextWorker;

    private int connections;

    QueueingBackend(long nowNanos) {
        Arrays.fill(freeAtNanos, nowNanos);
    }

    /** Starts a backend, adds its listener to {@code listeners}, and returns its port on 127.0.0.1. */
    public static int start(EventLoop loop, ChannelGroup listeners) {
        QueueingBackend backend = new QueueingBackend(System.nanoTime());
        Channel listener = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        backend.countWhileOpen(channel);
                        channel.pipeline()
                                .addLast(
                                        new HttpServerCodec(),
                                        new HttpServerKeepAliveHandler(),
                                        backend.new Responder());
                    }
                })
                .bind("127.0.0.1", 0)
                .syncUninterruptibly()
                .channel();
        listeners.add(listener);
        return ((InetSocketAddress) listener.localAddress()).getPort();
    }

    /** Further connections wait in the kernel, so that one proxy cannot use up the file descriptors of all backends. */
    private void countWhileOpen(Channel channel) {
        channel.parent().config().setAutoRead(++connections < MAX_CONNECTIONS);
        var unused = channel.closeFuture()
                .addListener(closed -> channel.parent().config().setAutoRead(--connections < MAX_CONNECTIONS));
    }

    /** Queues a request, and returns the nanoseconds until its response. */
    long enqueue(String path, long nowNanos) {
        long delayNanos = Math.max(0, freeAtNanos[nextWorker] - nowNanos);
        if (!path.equals("/healthz")) {
            delayNanos += SERVICE_NANOS;
            freeAtNanos[nextWorker] = nowNanos + delayNanos;
            nextWorker = (nextWorker + 1) % WORKERS;
        }
        return delayNanos;
    }

    private final class Responder extends SimpleChannelInboundHandler<HttpRequest> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, HttpRequest request) {
            HttpResponse response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
            HttpUtil.setContentLength(response, 0);
            Runnable respond = () -> {
                var unused = context.writeAndFlush(response);
            };
            long delayNanos = enqueue(request.uri(), System.nanoTime());
            var unused = context.executor().schedule(respond, delayNanos, TimeUnit.NANOSECONDS);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable reset) {
            var unused = context.close();
        }
    }
}
