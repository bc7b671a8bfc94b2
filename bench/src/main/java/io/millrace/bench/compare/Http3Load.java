package io.millrace.bench.compare;

import io.millrace.bench.compare.fixture.BrowserRequest;
import io.millrace.bench.compare.host.CannotCompare;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.handler.codec.http3.DefaultHttp3Headers;
import io.netty.handler.codec.http3.DefaultHttp3HeadersFrame;
import io.netty.handler.codec.http3.Http3;
import io.netty.handler.codec.http3.Http3ClientConnectionHandler;
import io.netty.handler.codec.http3.Http3DataFrame;
import io.netty.handler.codec.http3.Http3Headers;
import io.netty.handler.codec.http3.Http3HeadersFrame;
import io.netty.handler.codec.http3.Http3RequestStreamInboundHandler;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicSslContext;
import io.netty.handler.codec.quic.QuicSslContextBuilder;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.netty.handler.codec.quic.QuicStreamType;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.AsciiString;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * One run of a closed loop of HTTP/3 requests. Only a 200 with the production backend's whole body counts as completed.
 *
 * <p>Threading: one event loop in this process, which is pinned to the load generator's core.
 *
 * <p>Why: Debian's h2load lacks HTTP/3, and gtlsclient can neither send headers nor count responses.
 */
@NullMarked
final class Http3Load {
    private static final int BODY_BYTES = 2048;
    private static final int WINDOW_BYTES = 10 << 20;
    private static final int PATIENCE_SECONDS = 10;

    private final Http3Headers headers = new DefaultHttp3Headers();
    private final int port;
    private final Map<String, Long> errors = new ConcurrentHashMap<>();
    private long endNanos;
    private long completed;

    Http3Load(BrowserRequest request, int port) {
        this.port = port;
        headers.method("GET").scheme("https").authority("bench:" + port).path(request.path());
        for (String line : request.headers()) {
            String[] header = line.split(": ", 2);
            headers.add(AsciiString.of(header[0]).toLowerCase(), AsciiString.of(header[1]));
        }
    }

    Load run(Traffic traffic, int seconds) {
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        CountDownLatch running = new CountDownLatch(traffic.connections() * traffic.streams());
        try {
            List<QuicChannel> connections = new ArrayList<>();
            for (int i = 0; i < traffic.connections(); i++) {
                connections.add(connect(loop));
            }
            endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
            for (QuicChannel connection : connections) {
                for (int i = 0; i < traffic.streams(); i++) {
                    loop.execute(() -> new Request(connection, running).send());
                }
            }
            if (!running.await(seconds + PATIENCE_SECONDS, TimeUnit.SECONDS)) {
                errors.put("timeout", running.getCount());
            }
            connections.forEach(connection -> connection.close().awaitUninterruptibly());
        } catch (ExecutionException | InterruptedException e) {
            throw new CannotCompare("no HTTP/3 connection to port " + port + ": " + e.getMessage());
        } finally {
            loop.shutdownGracefully(0, PATIENCE_SECONDS, TimeUnit.SECONDS).awaitUninterruptibly();
        }
        return new Load(completed, completed, seconds, errors, Map.of());
    }

    /** Each connection has its own socket, as separate clients do. */
    private QuicChannel connect(EventLoopGroup loop) throws ExecutionException, InterruptedException {
        QuicSslContext tls = QuicSslContextBuilder.forClient()
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .applicationProtocols("h3")
                .build();
        Channel socket = new Bootstrap()
                .group(loop)
                .channel(NioDatagramChannel.class)
                .handler(Http3.newQuicClientCodecBuilder()
                        .sslEngineProvider(channel -> tls.newEngine(channel.alloc(), "bench", port))
                        .initialMaxData(WINDOW_BYTES)
                        .initialMaxStreamDataBidirectionalLocal(WINDOW_BYTES)
                        .build())
                .bind(Server.address(0))
                .sync()
                .channel();
        return QuicChannel.newBootstrap(socket)
                .handler(new Http3ClientConnectionHandler())
                .remoteAddress(Server.address(port))
                .connect()
                .get();
    }

    /** A request that starts its successor when it ends. */
    private final class Request extends Http3RequestStreamInboundHandler {
        private final QuicChannel connection;
        private final CountDownLatch running;
        private CharSequence status = "none";
        private int bytes;

        Request(QuicChannel connection, CountDownLatch running) {
            this.connection = connection;
            this.running = running;
        }

        void send() {
            // A server may return the credit for a finished stream late.
            if (connection.isActive() && connection.peerAllowedStreams(QuicStreamType.BIDIRECTIONAL) == 0) {
                var unused = connection.eventLoop().schedule(this::send, 1, TimeUnit.MILLISECONDS);
                return;
            }
            Future<QuicStreamChannel> stream = Http3.newRequestStream(connection, this);
            stream.addListener(opened -> {
                if (opened.isSuccess()) {
                    stream.getNow()
                            .writeAndFlush(new DefaultHttp3HeadersFrame(headers))
                            .addListener(QuicStreamChannel.SHUTDOWN_OUTPUT);
                } else {
                    errors.merge("no stream", 1L, Long::sum);
                    running.countDown();
                }
            });
        }

        @Override
        protected void channelRead(ChannelHandlerContext context, Http3HeadersFrame frame) {
            status = String.valueOf(frame.headers().status());
        }

        @Override
        protected void channelRead(ChannelHandlerContext context, Http3DataFrame frame) {
            bytes += frame.content().readableBytes();
            frame.release();
        }

        @Override
        protected void channelInputClosed(ChannelHandlerContext context) {
            var unused = context.close();
            if ("200".contentEquals(status) && bytes == BODY_BYTES) {
                completed++;
            } else {
                errors.merge("status " + status + " with " + bytes + " bytes", 1L, Long::sum);
            }
            if (System.nanoTime() - endNanos < 0) {
                new Request(connection, running).send();
            } else {
                running.countDown();
            }
        }
    }
}
