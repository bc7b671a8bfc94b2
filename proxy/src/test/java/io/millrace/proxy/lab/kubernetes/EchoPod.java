package io.millrace.proxy.lab.kubernetes;

import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import io.netty.handler.ssl.SslHandler;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import tools.jackson.databind.JsonNode;

/**
 * A backend with HTTP/1.1, h2c and gRPC on ports 3000 and 3001, and HTTPS on 8443. It replies to a datagram on
 * port 53 or 8080 with the name of its app.
 *
 * <p>A response names the pod in {@code app}, {@code pod} and {@code zone}. It repeats the request in {@code seen-target},
 * {@code seen-version} and {@code seen-HEADER}. A gRPC reply is the app's name. The request header {@code reply-NAME}
 * adds the response header NAME, and {@code delay-millis} delays the response.
 */
final class EchoPod implements Pod {
    static final X509Bundle CERTIFICATE = certificate();

    private static final int TLS_PORT = 8443;
    private static final SSLContext TLS = tls();
    private static final EventLoopGroup LOOP =
            new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("echo", true), NioIoHandler.newFactory());

    private final ChannelGroup channels = new DefaultChannelGroup(LOOP.next(), true);
    private final Set<String> targets = ConcurrentHashMap.newKeySet();
    private final String name;
    private final String app;
    private final String address;
    private final String zone;
    private volatile boolean healthy = true;

    EchoPod(JsonNode pod, String address, String zone) {
        this.name = Manifests.name(pod);
        this.app = pod.at("/metadata/labels/app").asString();
        this.address = address;
        this.zone = zone;
        for (int port : new int[] {53, 8080}) {
            channels.add(new Bootstrap()
                    .group(LOOP)
                    .channel(NioDatagramChannel.class)
                    .handler(new DatagramResponder())
                    .bind(address, port)
                    .syncUninterruptibly()
                    .channel());
        }
        for (int port : new int[] {3000, 3001, TLS_PORT}) {
            channels.add(new ServerBootstrap()
                    .group(LOOP)
                    .channel(NioServerSocketChannel.class)
                    .childHandler(initializer(channel -> accept(channel, port == TLS_PORT)))
                    .bind(address, port)
                    .syncUninterruptibly()
                    .channel());
        }
    }

    /** With the names that the Gateway API's policies expect. */
    private static X509Bundle certificate() {
        try {
            return new CertificateBuilder()
                    .ecp256()
                    .subject("CN=echo")
                    .addExtendedKeyUsageServerAuth()
                    .addSanDnsName("echo.example.com")
                    .addSanDnsName("abc.example.com")
                    .addSanDnsName("other.example.com")
                    .addSanUriName("spiffe://abc.example.com/test-identity")
                    .buildIssuedBy(Certificates.authority());
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private static SSLContext tls() {
        try {
            return TlsClients.context(CERTIFICATE.toKeyManagerFactory().getKeyManagers());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static ChannelHandler initializer(Consumer<Channel> setUp) {
        return new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel channel) {
                setUp.accept(channel);
            }
        };
    }

    private void accept(Channel channel, boolean secure) {
        channels.add(channel);
        if (secure) {
            SSLEngine engine = TLS.createSSLEngine();
            engine.setUseClientMode(false);
            engine.setHandshakeApplicationProtocolSelector((_, offered) -> offered.equals(List.of("h2")) ? "h2" : "");
            channel.pipeline().addLast(new SslHandler(engine));
        }
        channel.pipeline().addLast(new VersionDetector());
    }

    private void serve(Channel channel, ChannelHandler codec, String version) {
        channel.pipeline().addLast(codec, new HttpObjectAggregator(1 << 24), new Responder(version));
    }

    String app() {
        return app;
    }

    String zone() {
        return zone;
    }

    boolean received(String target) {
        return targets.contains(target);
    }

    /** Sets whether {@code /health} returns 200 or 503. The pod stays ready. */
    void healthy(boolean healthy) {
        this.healthy = healthy;
    }

    @Override
    public String address() {
        return address;
    }

    @Override
    public boolean ready() {
        return true;
    }

    @Override
    public boolean stop() {
        channels.close().awaitUninterruptibly();
        return true;
    }

    private final class DatagramResponder extends SimpleChannelInboundHandler<DatagramPacket> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, DatagramPacket request) {
            var unused = context.writeAndFlush(
                    new DatagramPacket(Unpooled.copiedBuffer(app, StandardCharsets.US_ASCII), request.sender()));
        }
    }

    private final class VersionDetector extends ByteToMessageDecoder {
        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
            if (in.readableBytes() < 3) {
                return;
            }
            if (in.toString(in.readerIndex(), 3, StandardCharsets.US_ASCII).equals("PRI")) {
                ChannelHandler streams =
                        initializer(stream -> serve(stream, new Http2StreamFrameToHttpObjectCodec(true), "2"));
                context.pipeline()
                        .addLast(Http2FrameCodecBuilder.forServer().build(), new Http2MultiplexHandler(streams));
            } else {
                serve(context.channel(), new HttpServerCodec(), "1.1");
            }
            context.pipeline().remove(this);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The client notices a failed write.
    private final class Responder extends SimpleChannelInboundHandler<FullHttpRequest> {
        private final String version;

        Responder(String version) {
            this.version = version;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, FullHttpRequest request) {
            targets.add(request.uri());
            boolean fails = !healthy && request.uri().equals("/health");
            FullHttpResponse response = new DefaultFullHttpResponse(
                    HttpVersion.HTTP_1_1, fails ? HttpResponseStatus.SERVICE_UNAVAILABLE : HttpResponseStatus.OK);
            HttpHeaders headers =
                    response.headers().add("app", app).add("pod", name).add("zone", zone);
            headers.add("seen-target", request.uri()).add("seen-version", version);
            SslHandler tls = context.pipeline().get(SslHandler.class);
            if (tls != null) {
                ((ExtendedSSLSession) tls.engine().getSession())
                        .getRequestedServerNames()
                        .forEach(sni -> headers.add("sni", ((SNIHostName) sni).getAsciiName()));
            }
            for (Map.Entry<String, String> header : request.headers()) {
                String key = header.getKey();
                headers.add(
                        key.startsWith("reply-") ? key.substring("reply-".length()) : "seen-" + key, header.getValue());
            }
            if (version.equals("2") && request.headers().get("content-type", "").startsWith("application/grpc")) {
                headers.add("content-type", "application/grpc");
                response.content()
                        .writeByte(0)
                        .writeInt(app.length())
                        .writeCharSequence(app, StandardCharsets.US_ASCII);
                response.trailingHeaders().add("grpc-status", "0");
            } else {
                headers.add("content-length", "0");
            }
            context.executor()
                    .schedule(
                            () -> {
                                context.writeAndFlush(response);
                            },
                            request.headers().getInt("delay-millis", 0),
                            TimeUnit.MILLISECONDS);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            context.close();
        }
    }
}
