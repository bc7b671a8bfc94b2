package io.millrace.proxy.testing.tunnel;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.DuplexChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketServerProtocolConfig;
import io.netty.handler.codec.http.websocketx.WebSocketServerProtocolHandler;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2HeadersFrame;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ApplicationProtocolNegotiationHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.pkitesting.X509Bundle;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A WebSocket server of Netty on a free loopback port that sends every frame back as it came, answers pings and closes, and
 * closes itself when it gets {@value #BYE_TEXT}.
 *
 * <p>Threading: all methods may be called by any thread; it serves on one thread of its own.
 */
public final class WebSocketEcho implements AutoCloseable {
    private static final int MAX_FRAME_BYTES = 32 << 20;
    private static final int MAX_REQUEST_BYTES = 64 << 10;

    /** The text that the server answers with its own close. */
    public static final String BYE_TEXT = "bye";
    /** The code of that close. */
    public static final int GOING = 4001;

    /** What a process with one says before its address. */
    public static final String LISTENING = "echo at ";

    private static final ByteBuf BYE = Unpooled.unreleasableBuffer(Unpooled.wrappedBuffer(BYE_TEXT.getBytes(UTF_8)));

    private final Queue<Channel> connections = new ConcurrentLinkedQueue<>();
    private final BlockingQueue<String> failures = new LinkedBlockingQueue<>();
    private final AtomicInteger open = new AtomicInteger();
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final SslContext tls;
    private final Channel listening;

    public WebSocketEcho() {
        this((SslContext) null);
    }

    /** One behind TLS that chooses HTTP/2 where a client offers it, and takes no WebSockets there. */
    public WebSocketEcho(X509Bundle certificate) throws Exception {
        this(SslContextBuilder.forServer(certificate.toKeyManagerFactory())
                .sslProvider(SslProvider.JDK)
                .applicationProtocolConfig(new ApplicationProtocolConfig(
                        ApplicationProtocolConfig.Protocol.ALPN,
                        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                        ApplicationProtocolNames.HTTP_2,
                        ApplicationProtocolNames.HTTP_1_1))
                .build());
    }

    private WebSocketEcho(SslContext tlsOrNull) {
        tls = tlsOrNull;
        listening = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .childHandler(new Pipeline())
                .bind("127.0.0.1", 0)
                .syncUninterruptibly()
                .channel();
    }

    /** Runs one in a process of its own, which says {@value #LISTENING} and its address, and then what failed but for its clients' breaches. */
    public static void main(String[] arguments) throws InterruptedException {
        WebSocketEcho echo = new WebSocketEcho();
        System.out.println(LISTENING + echo.address());
        while (true) {
            System.out.println("failed: " + echo.failures.take());
        }
    }

    public String address() {
        return "127.0.0.1:" + ((InetSocketAddress) listening.localAddress()).getPort();
    }

    /** How many WebSockets are open now. */
    public int open() {
        return open.get();
    }

    @Override
    public void close() {
        listening.close().syncUninterruptibly();
        connections.forEach(connection -> connection.close().syncUninterruptibly());
        loop.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private final class Pipeline extends ChannelInitializer<Channel> {
        private final WebSocketServerProtocolConfig config = WebSocketServerProtocolConfig.newBuilder()
                .websocketPath("/")
                .checkStartsWith(true)
                .decoderConfig(WebSocketDecoderConfig.newBuilder()
                        .maxFramePayloadLength(MAX_FRAME_BYTES)
                        .closeOnProtocolViolation(false)
                        .build())
                .sendCloseFrame(null)
                .build();

        @Override
        protected void initChannel(Channel channel) {
            connections.add(channel);
            if (tls == null) {
                speakHttp1(channel.pipeline());
            } else {
                channel.pipeline().addLast(tls.newHandler(channel.alloc()), new Choice());
            }
        }

        private void speakHttp1(ChannelPipeline pipeline) {
            pipeline.addLast(
                    new HttpServerCodec(),
                    new HttpObjectAggregator(MAX_REQUEST_BYTES),
                    new WebSocketServerProtocolHandler(config),
                    new Echo());
        }

        private final class Choice extends ApplicationProtocolNegotiationHandler {
            Choice() {
                super(ApplicationProtocolNames.HTTP_1_1);
            }

            @Override
            protected void handshakeFailure(ChannelHandlerContext context, Throwable cause) {
                // Netty would warn of a client that leaves during the handshake, and a warning fails the test.
                context.close();
            }

            @Override
            protected void configurePipeline(ChannelHandlerContext context, String protocol) {
                if (protocol.equals(ApplicationProtocolNames.HTTP_2)) {
                    context.pipeline()
                            .addLast(Http2FrameCodecBuilder.forServer().build(), new PlainAnswers());
                } else {
                    speakHttp1(context.pipeline());
                }
            }
        }
    }

    /** What HTTP/2 is good for here. */
    private static final class PlainAnswers extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (message instanceof Http2HeadersFrame request) {
                context.writeAndFlush(new DefaultHttp2HeadersFrame(
                                new DefaultHttp2Headers().status("204").add("x-version", "h2"), true)
                        .stream(request.stream()));
            }
            ReferenceCountUtil.release(message);
        }
    }

    private final class Echo extends SimpleChannelInboundHandler<WebSocketFrame> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, WebSocketFrame frame) {
            ByteBuf content = frame.content();
            if (frame instanceof TextWebSocketFrame && content.equals(BYE)) {
                context.writeAndFlush(new CloseWebSocketFrame(GOING, "as you asked"));
            } else {
                context.writeAndFlush(frame.replace(content.retain()));
            }
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof WebSocketServerProtocolHandler.HandshakeComplete) {
                open.incrementAndGet();
                context.pipeline()
                        .addBefore(
                                context.pipeline()
                                        .context(WebSocketServerProtocolHandler.class)
                                        .name(),
                                null,
                                new Violations());
                context.channel().closeFuture().addListener(closed -> open.decrementAndGet());
            }
        }
    }

    /**
     * The answer to what breaks the protocol: a close with its code, then the end of the output; input is read to its end.
     *
     * <p>Why: a socket that is closed with input unread resets the connection, and whether the client still gets the code would
     * be chance.
     */
    private final class Violations extends ChannelInboundHandlerAdapter {
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            if (cause instanceof CorruptedWebSocketFrameException violation) {
                context.writeAndFlush(new CloseWebSocketFrame(violation.closeStatus()))
                        .addListener(sent -> ((DuplexChannel) context.channel()).shutdownOutput());
            } else {
                failures.add(String.valueOf(cause));
                context.close();
            }
        }
    }
}
