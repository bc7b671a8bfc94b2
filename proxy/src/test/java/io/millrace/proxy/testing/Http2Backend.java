package io.millrace.proxy.testing;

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
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.DefaultHttp2ResetFrame;
import io.netty.handler.codec.http2.DefaultHttp2SettingsFrame;
import io.netty.handler.codec.http2.DefaultHttp2WindowUpdateFrame;
import io.netty.handler.codec.http2.Http2DataFrame;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameCodec;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2FrameStream;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersFrame;
import io.netty.handler.codec.http2.Http2ResetFrame;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ApplicationProtocolNegotiationHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.pkitesting.X509Bundle;
import io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A backend that speaks HTTP/2 in clear text by Netty's codec, and does on each stream what its script says.
 *
 * <p>Threading: scripts run on the backend's only thread, so they must not wait; calls may be used from any.
 */
public final class Http2Backend implements AutoCloseable {

    /** What the backend does when a request is there. */
    public interface Script {
        /** The fields of the request have come. */
        default void onHead(Call call) {}

        /** Some of the body has come. */
        default void onData(Call call, byte[] bytes) {}

        /** The whole request has come. */
        void onRequest(Call call);
    }

    /** One stream. */
    public static final class Call {
        private final ChannelHandlerContext context;
        private final Http2FrameStream stream;
        private final Http2Headers fields;
        private final ByteArrayOutputStream body = new ByteArrayOutputStream();
        private volatile Http2Headers trailers;
        private final AtomicLong sentBytes = new AtomicLong();
        private volatile Long resetCode;

        private Call(ChannelHandlerContext context, Http2FrameStream stream, Http2Headers fields) {
            this.context = context;
            this.stream = stream;
            this.fields = fields;
        }

        /** The value of a field or pseudo-field; null when there is none. */
        public String field(String name) {
            CharSequence value = fields.get(name);
            return value == null ? null : value.toString();
        }

        public Http2Headers fields() {
            return fields;
        }

        public byte[] body() {
            synchronized (body) {
                return body.toByteArray();
            }
        }

        public Http2Headers trailersOrNull() {
            return trailers;
        }

        /** The code with which the peer has reset the stream; null when it has not. */
        public Long resetCodeOrNull() {
            return resetCode;
        }

        public int streamId() {
            return stream.id();
        }

        public Channel channel() {
            return context.channel();
        }

        /** Sends fields, pseudo-fields first: names and values in turn. */
        public Call head(boolean end, String... namesAndValues) {
            Http2Headers headers = new DefaultHttp2Headers(false);
            for (int i = 0; i < namesAndValues.length; i += 2) {
                headers.add(namesAndValues[i], namesAndValues[i + 1]);
            }
            context.writeAndFlush(new DefaultHttp2HeadersFrame(headers, end).stream(stream));
            return this;
        }

        public Call data(byte[] bytes, boolean end) {
            ByteBuf content = Unpooled.wrappedBuffer(bytes);
            context.writeAndFlush(new DefaultHttp2DataFrame(content, end).stream(stream))
                    .addListener(sent -> sentBytes.addAndGet(sent.isSuccess() ? bytes.length : 0));
            return this;
        }

        /** Sends data in a frame with {@code padding} bytes beside it. */
        public Call padded(byte[] bytes, int padding, boolean end) {
            context.writeAndFlush(
                    new DefaultHttp2DataFrame(Unpooled.wrappedBuffer(bytes), end, padding).stream(stream));
            return this;
        }

        /** Changes settings of the connection. */
        public Call settings(Http2Settings changed) {
            context.writeAndFlush(new DefaultHttp2SettingsFrame(changed));
            return this;
        }

        /** How much of the data has left: of each {@link #data} all or nothing. */
        public long sentBytes() {
            return sentBytes.get();
        }

        public Call data(String text, boolean end) {
            return data(text.getBytes(StandardCharsets.ISO_8859_1), end);
        }

        /** A whole answer. */
        public Call ok(String text) {
            return head(false, ":status", "200", "content-type", "text/plain").data(text, true);
        }

        public Call reset(Http2Error code) {
            context.writeAndFlush(new DefaultHttp2ResetFrame(code).stream(stream));
            return this;
        }

        /** Says that streams newer than {@code lastStream} are not begun with. */
        public Call goAway(int lastStream) {
            return goAway(lastStream, Http2Error.NO_ERROR);
        }

        /** As {@link #goAway(int)}, with a reason. */
        public Call goAway(int lastStream, Http2Error reason) {
            ByteBuf frame = Unpooled.buffer(17).writeMedium(8).writeByte(7).writeByte(0);
            return raw(frame.writeInt(0)
                    .writeInt(lastStream)
                    .writeInt((int) reason.code())
                    .array());
        }

        /** Sends bytes past the codec. */
        public Call raw(byte[] frames) {
            context.pipeline().context(Http2FrameCodec.class).writeAndFlush(Unpooled.wrappedBuffer(frames));
            return this;
        }

        /** Says what it has begun with, and closes. */
        public void closeConnection() {
            context.close();
        }

        /** Closes without a word. */
        public void cutConnection() {
            context.pipeline().context(Http2FrameCodec.class).close();
        }
    }

    private final EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final List<Channel> connections = new CopyOnWriteArrayList<>();
    private final List<Call> calls = new CopyOnWriteArrayList<>();
    private final List<String> http1Requests = new CopyOnWriteArrayList<>();
    private final Channel listening;
    private volatile Script script;
    private volatile boolean readsBodies = true;

    private Http2Backend(SslContext tlsOrNull, boolean proxyLine, Http2Settings settings, Script script)
            throws InterruptedException {
        this.script = script;
        listening = new ServerBootstrap()
                .group(group)
                .channel(NioServerSocketChannel.class)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        connections.add(channel);
                        if (proxyLine) {
                            channel.pipeline().addLast(new ProxyLine());
                        }
                        if (tlsOrNull != null) {
                            channel.pipeline()
                                    .addLast(tlsOrNull.newHandler(channel.alloc()))
                                    .addLast(new Agreed(settings));
                        } else {
                            speakHttp2(channel.pipeline(), settings);
                        }
                    }
                })
                .bind("127.0.0.1", 0)
                .sync()
                .channel();
    }

    private void speakHttp2(ChannelPipeline pipeline, Http2Settings settings) {
        pipeline.addLast(Http2FrameCodecBuilder.forServer()
                        .initialSettings(settings)
                        .validateHeaders(false)
                        .build())
                .addLast(new Streams());
    }

    public static Http2Backend start(Script script) throws InterruptedException {
        return start(Http2Settings.defaultSettings(), script);
    }

    public static Http2Backend start(Http2Settings settings, Script script) throws InterruptedException {
        return new Http2Backend(null, false, settings, script);
    }

    /** One whose connections begin with the PROXY protocol, version 1. */
    public static Http2Backend startBehindProxy(Http2Settings settings, Script script) throws InterruptedException {
        return new Http2Backend(null, true, settings, script);
    }

    /** One that is spoken to over TLS, and agrees on h2 by ALPN; without ALPN it answers in HTTP/1.1. */
    public static Http2Backend startTls(X509Bundle certificate, Script script) throws Exception {
        return startTls(certificate, Http2Settings.defaultSettings(), script);
    }

    public static Http2Backend startTls(X509Bundle certificate, Http2Settings settings, Script script)
            throws Exception {
        SslContext tls = SslContextBuilder.forServer(certificate.toKeyManagerFactory())
                .sslProvider(SslProvider.JDK)
                .applicationProtocolConfig(new ApplicationProtocolConfig(
                        ApplicationProtocolConfig.Protocol.ALPN,
                        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                        "h2"))
                .build();
        return new Http2Backend(tls, false, settings, script);
    }

    /** As {@link #start(Script)}, with a script that cares for whole requests only. */
    public void script(Script next) {
        script = next;
    }

    /** Whether it opens its windows for what it has received. */
    public void readsBodies(boolean reads) {
        readsBodies = reads;
    }

    public String address() {
        return "127.0.0.1:" + ((InetSocketAddress) listening.localAddress()).getPort();
    }

    /** All connections since the start. */
    public List<Channel> connections() {
        return connections;
    }

    public long openConnections() {
        return connections.stream().filter(Channel::isActive).count();
    }

    /** Method and path of all requests in HTTP/1.1 since the start. */
    public List<String> http1Requests() {
        return http1Requests;
    }

    /** All streams since the start. */
    public List<Call> calls() {
        return calls;
    }

    /** Whoever connects from now on is refused; connections that are open stay. */
    public void refuse() {
        listening.close().syncUninterruptibly();
    }

    @Override
    public void close() {
        listening.close().syncUninterruptibly();
        for (Channel connection : connections) {
            connection.close().syncUninterruptibly();
        }
        group.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
    }

    /** Leaves out the first line. */
    private static final class ProxyLine extends ByteToMessageDecoder {
        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
            int end = in.indexOf(in.readerIndex(), in.writerIndex(), (byte) '\n');
            if (end >= 0) {
                in.readerIndex(end + 1);
                context.pipeline().remove(this);
            }
        }
    }

    /** What follows the handshake. */
    private final class Agreed extends ApplicationProtocolNegotiationHandler {
        private final Http2Settings settings;

        Agreed(Http2Settings settings) {
            super(ApplicationProtocolNames.HTTP_1_1);
            this.settings = settings;
        }

        /** A node that stops resets its handshakes in flight; Netty would log that as a warning. */
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            context.close();
        }

        @Override
        protected void handshakeFailure(ChannelHandlerContext context, Throwable cause) {
            // Netty would warn of a client that leaves during the handshake, and a warning fails the test.
            context.close();
        }

        @Override
        protected void configurePipeline(ChannelHandlerContext context, String protocol) {
            if (protocol.equals(ApplicationProtocolNames.HTTP_2)) {
                speakHttp2(context.pipeline(), settings);
            } else {
                context.pipeline()
                        .addLast(new HttpServerCodec())
                        .addLast(new HttpObjectAggregator(64 * 1024))
                        .addLast(new OldRequests());
            }
        }
    }

    /** Answers requests in HTTP/1.1 with their bodies behind the word "old". */
    private final class OldRequests extends SimpleChannelInboundHandler<FullHttpRequest> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, FullHttpRequest request) {
            http1Requests.add(request.method() + " " + request.uri());
            ByteBuf body = Unpooled.copiedBuffer(
                    "old" + request.content().toString(StandardCharsets.ISO_8859_1), StandardCharsets.ISO_8859_1);
            FullHttpResponse answer = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK, body);
            answer.headers().set(HttpHeaderNames.CONTENT_LENGTH, body.readableBytes());
            context.writeAndFlush(answer);
        }
    }

    /** The streams of one connection. */
    private final class Streams extends ChannelInboundHandlerAdapter {
        private final Map<Http2FrameStream, Call> open = new HashMap<>();

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            try {
                if (message instanceof Http2HeadersFrame frame) {
                    onFields(context, frame);
                } else if (message instanceof Http2DataFrame frame) {
                    onData(context, frame);
                } else if (message instanceof Http2ResetFrame frame) {
                    open.get(frame.stream()).resetCode = frame.errorCode();
                }
            } finally {
                ReferenceCountUtil.release(message);
            }
        }

        private void onFields(ChannelHandlerContext context, Http2HeadersFrame frame) {
            Call call = open.get(frame.stream());
            if (call == null) {
                call = new Call(context, frame.stream(), frame.headers());
                open.put(frame.stream(), call);
                calls.add(call);
                script.onHead(call);
            } else {
                call.trailers = frame.headers();
            }
            if (frame.isEndStream()) {
                script.onRequest(call);
            }
        }

        private void onData(ChannelHandlerContext context, Http2DataFrame frame) {
            Call call = open.get(frame.stream());
            byte[] bytes = new byte[frame.content().readableBytes()];
            frame.content().readBytes(bytes);
            synchronized (call.body) {
                call.body.writeBytes(bytes);
            }
            script.onData(call, bytes);
            if (readsBodies) {
                context.writeAndFlush(
                        new DefaultHttp2WindowUpdateFrame(frame.initialFlowControlledBytes()).stream(frame.stream()));
            }
            if (frame.isEndStream()) {
                script.onRequest(call);
            }
        }

        @Override
        @SuppressWarnings("deprecation")
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            context.close();
        }
    }
}
