package io.millrace.proxy.backend.simulation;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpRequestDecoder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The HTTP/1.1 server in front of a {@link Backend}. Threading: the loop of its {@link Replay}. */
@SuppressWarnings("FutureReturnValueIgnored") // A write that fails closes its connection.
final class ReplayServer {
    private final Backend backend;
    private final List<Call> calls;
    private final ServerBootstrap bootstrap;
    private final Set<Channel> idle = new HashSet<>();
    /** Bound but not listening, so that no other process gets the port while the backend is dead. */
    private final Socket reservation = new Socket();

    private ChannelFuture listener;
    private boolean started;
    private boolean dead;

    @SuppressWarnings("AddressSelection") // It is a literal address.
    ReplayServer(EventLoopGroup loop, Backend backend, List<Call> calls) throws IOException {
        this.backend = backend;
        this.calls = calls;
        reservation.setReuseAddress(true);
        reservation.bind(new InetSocketAddress("127.0.0.1", 0));
        bootstrap = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_REUSEADDR, true)
                .localAddress(reservation.getLocalSocketAddress())
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        idle.add(channel);
                        channel.pipeline()
                                .addLast(
                                        new HttpRequestDecoder(),
                                        new HttpObjectAggregator(1024),
                                        new Connection(channel));
                    }
                });
        listener = bootstrap.bind().syncUninterruptibly();
    }

    String address() {
        return "127.0.0.1:" + reservation.getLocalPort();
    }

    /** A dead backend refuses connections. As in the simulation, it finishes the requests that it has. */
    void followModel() {
        boolean wasDead = dead;
        started = true;
        dead = backend.fault == Backend.Fault.DEAD;
        if (dead) {
            listener.channel().close();
            List.copyOf(idle).forEach(Channel::close);
        } else if (wasDead) {
            listener = bootstrap.bind();
        } else if (listener.cause() != null) {
            throw new AssertionError("cannot listen on " + address(), listener.cause());
        }
    }

    void releasePort() throws IOException {
        reservation.close();
    }

    private final class Connection extends SimpleChannelInboundHandler<FullHttpRequest> implements Backend.Response {
        private final Channel channel;
        private Runnable onEarlyClose = () -> {};
        private boolean streams;

        Connection(Channel channel) {
            this.channel = channel;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, FullHttpRequest request) {
            idle.remove(channel);
            Integer index = request.headers().getInt(ReplayClient.CALL_HEADER);
            streams = index != null && calls.get(index).clients.streamSeconds > 0;
            if (index != null) {
                onEarlyClose = backend.accept(calls.get(index), this);
            } else if (started) {
                backend.check(this::passCheck);
            } else {
                // The model's clock stands still while the nodes start.
                passCheck();
            }
        }

        private void passCheck() {
            onHead(200);
            onEnd();
        }

        @Override
        public void onHead(int status) {
            streams &= status == 200;
            String framing =
                    streams ? "Content-Type: text/event-stream\r\nTransfer-Encoding: chunked" : "Content-Length: 4";
            send("HTTP/1.1 " + status + " Status\r\n" + framing + "\r\n\r\n");
        }

        @Override
        public void onEnd() {
            onEarlyClose = () -> {};
            send(streams ? "0\r\n\r\n" : "body");
            if (channel.isActive()) {
                idle.add(channel);
            }
        }

        private void send(String text) {
            if (channel.isActive()) {
                channel.writeAndFlush(Unpooled.wrappedBuffer(text.getBytes(US_ASCII)));
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            idle.remove(channel);
            onEarlyClose.run();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            if (!(cause instanceof IOException)) {
                context.fireExceptionCaught(cause);
            }
        }
    }
}
