package io.millrace.proxy.backend.simulation;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.millrace.proxy.backend.pool.CookieAffinity;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.simulation.Clients.Result;
import io.millrace.proxy.testing.TestNode;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * The HTTP/1.1 client of one node, which reuses its connections. A request that is shed counts as failed.
 *
 * <p>Threading: the loop of its {@link Replay}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Any failure closes the connection, which ends the call.
final class ReplayClient {
    static final String CALL_HEADER = "X-Call";

    private final Bootstrap bootstrap;
    private final ArrayDeque<Connection> idle = new ArrayDeque<>();
    /** The affinity cookie of each endpoint. */
    private final List<String> cookies = new ArrayList<>();

    ReplayClient(EventLoopGroup loop, TestNode node) {
        bootstrap = new Bootstrap().group(loop).channel(NioSocketChannel.class).remoteAddress(node.web());
        Pool pool = node.node().inForce().pools().get(0);
        if (pool.affinityOrNull() instanceof CookieAffinity affinity) {
            for (int place = 0; place < pool.endpoints().size(); place++) {
                cookies.add(affinity.config().name() + "=" + new String(affinity.value(place), US_ASCII));
            }
        }
    }

    void send(Call call, int index) {
        String request = (call.clients.writes ? "POST " : "GET ") + path(call.kind) + " HTTP/1.1\r\nHost: site.test\r\n"
                + CALL_HEADER + ": " + index + "\r\n"
                + (call.clients.credentials ? "Authorization: Bearer test\r\n" : "")
                + (call.home >= 0 ? "Cookie: " + cookies.get(call.home) + "\r\n" : "")
                + (call.clients.writes ? "Content-Length: 4\r\n\r\nbody" : "\r\n");
        (idle.isEmpty() ? new Connection() : idle.pop()).send(call, request);
    }

    /** In letters, because a node ignores a segment with digits when it sorts requests into kinds. */
    private static String path(int kind) {
        StringBuilder path = new StringBuilder("/");
        Integer.toString(kind).chars().forEach(digit -> path.append((char) (digit - '0' + 'a')));
        return path.toString();
    }

    private final class Connection extends SimpleChannelInboundHandler<HttpObject> {
        private ChannelFuture connected;
        private Call call;
        private boolean success;
        private boolean reusable;

        void send(Call next, String request) {
            call = next;
            if (connected == null) {
                connected = bootstrap.clone().handler(this).connect();
                connected.channel().pipeline().addFirst(new HttpResponseDecoder());
            }
            Channel channel = connected.channel();
            call.close = channel::close;
            connected.addListener(done -> channel.writeAndFlush(Unpooled.wrappedBuffer(request.getBytes(US_ASCII))));
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
            if (part instanceof HttpResponse head) {
                call.responding = true;
                success = head.status().code() < 400;
                reusable = HttpUtil.isKeepAlive(head);
                String cookie = head.headers().get("Set-Cookie");
                if (cookie != null) {
                    call.clients.bind(call, cookies.indexOf(cookie.substring(0, cookie.indexOf(';'))));
                }
            }
            if (part instanceof LastHttpContent) {
                call.clients.end(call, success && part.decoderResult().isSuccess() ? Result.SERVED : Result.FAILED);
                if (reusable) {
                    idle.push(this);
                } else {
                    context.close();
                }
            }
        }

        /** A call that is still open at the end of the replay has no result. */
        @Override
        public void channelUnregistered(ChannelHandlerContext context) {
            idle.remove(this);
            if (!context.executor().isShuttingDown()) {
                call.clients.end(call, Result.FAILED);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            if (!(cause instanceof IOException)) {
                context.fireExceptionCaught(cause);
            }
        }
    }
}
