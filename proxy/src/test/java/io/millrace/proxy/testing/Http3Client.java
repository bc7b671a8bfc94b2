package io.millrace.proxy.testing;

import io.millrace.proxy.net.loop.QuicTimerLoop;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.ChannelInputShutdownReadComplete;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.handler.codec.http3.DefaultHttp3DataFrame;
import io.netty.handler.codec.http3.DefaultHttp3Headers;
import io.netty.handler.codec.http3.DefaultHttp3HeadersFrame;
import io.netty.handler.codec.http3.Http3;
import io.netty.handler.codec.http3.Http3ClientConnectionHandler;
import io.netty.handler.codec.http3.Http3DataFrame;
import io.netty.handler.codec.http3.Http3ErrorCode;
import io.netty.handler.codec.http3.Http3GoAwayFrame;
import io.netty.handler.codec.http3.Http3Headers;
import io.netty.handler.codec.http3.Http3HeadersFrame;
import io.netty.handler.codec.quic.DefaultQuicStreamFrame;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicConnectionCloseEvent;
import io.netty.handler.codec.quic.QuicSslContext;
import io.netty.handler.codec.quic.QuicSslContextBuilder;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.netty.handler.codec.quic.QuicStreamFrame;
import io.netty.handler.codec.quic.QuicStreamResetException;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.pkitesting.X509Bundle;
import io.netty.util.AsciiString;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A blocking HTTP/3 client on Netty's codec. It sends headers as they are, valid or not, and trusts any certificate. */
@SuppressWarnings("FutureReturnValueIgnored")
public final class Http3Client implements AutoCloseable {
    private static final long WAIT_SECONDS = 10;
    private static final int WINDOW_BYTES = 256 * 1024;

    /** The stream IDs of the GOAWAY frames that have arrived. */
    public final List<Long> goAways = new CopyOnWriteArrayList<>();

    private final EventLoopGroup loop =
            new QuicTimerLoop(new DefaultThreadFactory("http3-client"), NioIoHandler.newFactory());
    private final CompletableFuture<QuicConnectionCloseEvent> closedByPeer = new CompletableFuture<>();
    private Channel socket;
    private QuicChannel quic;

    /** {@code resetCode} is -1 unless the stream was reset. */
    public record Reply(Map<String, String> headers, String body, Map<String, String> trailers, long resetCode) {
        public String status() {
            return headers.get(":status");
        }
    }

    private Http3Client() {}

    public static Http3Client connect(InetSocketAddress node) throws IOException {
        return connect(node, "a.test", null);
    }

    /** An address as {@code serverName} is not sent. {@code identity} may be null. */
    public static Http3Client connect(InetSocketAddress node, String serverName, X509Bundle identity)
            throws IOException {
        Http3Client client = new Http3Client();
        try {
            client.open(node, serverName, identity);
            return client;
        } catch (Exception e) {
            client.close();
            throw new IOException(e);
        }
    }

    private void open(InetSocketAddress node, String serverName, X509Bundle identity) throws Exception {
        QuicSslContextBuilder tls = QuicSslContextBuilder.forClient()
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm(null)
                .applicationProtocols("h3");
        if (identity != null) {
            tls.keyManager(identity.getKeyPair().getPrivate(), null, identity.getCertificatePath());
        }
        QuicSslContext context = tls.build();
        ChannelHandler codec = Http3.newQuicClientCodecBuilder()
                .sslEngineProvider(channel -> context.newEngine(channel.alloc(), serverName, node.getPort()))
                .initialMaxData(16L * WINDOW_BYTES)
                .initialMaxStreamDataBidirectionalLocal(WINDOW_BYTES)
                .build();
        socket = new Bootstrap()
                .group(loop)
                .channel(NioDatagramChannel.class)
                .handler(codec)
                .connect(node)
                .sync()
                .channel();
        socket.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void exceptionCaught(ChannelHandlerContext failed, Throwable cause) {
                // QUIC retransmits until the node is back or the client gives up.
                if (!(cause instanceof PortUnreachableException)) {
                    failed.fireExceptionCaught(cause);
                }
            }
        });
        ChannelHandler control = new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext unused, Object frame) {
                if (frame instanceof Http3GoAwayFrame goAway) {
                    goAways.add(goAway.id());
                }
                ReferenceCountUtil.release(frame);
            }
        };
        ChannelHandler events = new ChannelInboundHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext added) {
                added.pipeline().addFirst(new Http3ClientConnectionHandler(control, null, null, null, true));
            }

            @Override
            public void userEventTriggered(ChannelHandlerContext unused, Object event) {
                if (event instanceof QuicConnectionCloseEvent close) {
                    closedByPeer.complete(close);
                }
            }

            @Override
            public void exceptionCaught(ChannelHandlerContext unused, Throwable cause) {
                closedByPeer.completeExceptionally(cause);
            }
        };
        quic = QuicChannel.newBootstrap(socket)
                .handler(events)
                .remoteAddress(node)
                .connect()
                .get(WAIT_SECONDS, TimeUnit.SECONDS);
    }

    public X509Certificate serverCertificate() throws IOException {
        return (X509Certificate) quic.sslEngine().getSession().getPeerCertificates()[0];
    }

    /** Waits until the server closes the connection, and returns its error code. */
    public int closeCode() throws Exception {
        return closedByPeer.get(WAIT_SECONDS, TimeUnit.SECONDS).error();
    }

    public boolean closed() {
        return closedByPeer.isDone();
    }

    /** Waits until the server allows another stream. */
    public Call open() throws IOException {
        Call call = new Call();
        Await.until("room for a stream", () -> closed() || tryOpen(call));
        if (call.stream == null) {
            throw new IOException("the connection is closed");
        }
        return call;
    }

    private boolean tryOpen(Call call) {
        call.stream = Http3.newRequestStream(quic, call).awaitUninterruptibly().getNow();
        return call.stream != null;
    }

    /** Sends the headers of a request; {@code more} are pairs of a name and a value. */
    public Call start(String method, String path, String... more) throws IOException {
        String[] pairs = Http2Client.request(method, path, more);
        pairs[3] = "https";
        return open().headers(pairs);
    }

    public Reply get(String path, String... more) throws IOException {
        return start("GET", path, more).end().reply();
    }

    @Override
    public void close() {
        if (quic != null) {
            quic.close().awaitUninterruptibly();
        }
        if (socket != null) {
            socket.close().awaitUninterruptibly();
        }
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    /** One request stream. */
    public static final class Call extends ChannelInboundHandlerAdapter {
        private static final Long END = -1L;

        /** Headers, data, and at last {@link #END} or the code of a reset. */
        private final BlockingQueue<Object> events = new LinkedBlockingQueue<>();

        private QuicStreamChannel stream;
        private ChannelFuture headersSent;

        public Call headers(String... pairs) {
            Http3Headers headers = new DefaultHttp3Headers(false);
            for (int i = 0; i < pairs.length; i += 2) {
                headers.add(AsciiString.of(pairs[i]), AsciiString.of(pairs[i + 1]));
            }
            headersSent = stream.writeAndFlush(new DefaultHttp3HeadersFrame(headers));
            return this;
        }

        /** Whether the headers have left. The codec sends no new request once it has seen GOAWAY. */
        public boolean sent() {
            return headersSent.awaitUninterruptibly().isSuccess();
        }

        public Call data(String text) {
            send(text.getBytes(StandardCharsets.ISO_8859_1));
            return this;
        }

        /** The result is done once QUIC has taken the bytes. */
        public ChannelFuture send(byte[] bytes) {
            return stream.writeAndFlush(new DefaultHttp3DataFrame(Unpooled.wrappedBuffer(bytes)));
        }

        /** Sends bytes that need not be frames. */
        public Call raw(byte... bytes) {
            stream.eventLoop().execute(() -> stream.unsafe().write(Unpooled.wrappedBuffer(bytes), stream.newPromise()));
            return this;
        }

        public Call end() {
            stream.eventLoop().execute(() -> stream.unsafe().write(QuicStreamFrame.EMPTY_FIN, stream.newPromise()));
            return this;
        }

        /** Sends a DATA frame of under 64 bytes in one packet with FIN. */
        public void endWith(String text) {
            byte[] frame = ("\0" + (char) text.length() + text).getBytes(StandardCharsets.ISO_8859_1);
            QuicStreamFrame last = new DefaultQuicStreamFrame(Unpooled.wrappedBuffer(frame), true);
            stream.eventLoop().execute(() -> stream.unsafe().write(last, stream.newPromise()));
        }

        /** Sends STOP_SENDING alone, as a browser does once its request is complete. */
        public void cancelResponse() {
            stream.shutdownInput(Http3ErrorCode.H3_REQUEST_CANCELLED.code()).awaitUninterruptibly();
        }

        /** Sends RESET_STREAM alone. */
        public void cancelUpload() {
            stream.shutdownOutput(Http3ErrorCode.H3_REQUEST_CANCELLED.code()).awaitUninterruptibly();
        }

        public void reset() {
            stream.shutdown(Http3ErrorCode.H3_REQUEST_CANCELLED.code()).awaitUninterruptibly();
        }

        public Call reading(boolean wanted) {
            stream.config().setAutoRead(wanted);
            return this;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object frame) {
            if (frame instanceof Http3HeadersFrame headers) {
                events.add(headers.headers());
            } else if (frame instanceof Http3DataFrame data) {
                events.add(data.content().toString(StandardCharsets.ISO_8859_1));
            }
            ReferenceCountUtil.release(frame);
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof ChannelInputShutdownReadComplete) {
                events.add(END);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            events.add(
                    cause instanceof QuicStreamResetException reset ? (Object) reset.applicationProtocolCode() : cause);
        }

        private Object next() throws IOException {
            try {
                Object event = events.poll(WAIT_SECONDS, TimeUnit.SECONDS);
                if (event == null || event instanceof Throwable) {
                    throw new IOException("no more of the response", (Throwable) event);
                }
                return event;
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
        }

        public Map<String, String> head() throws IOException {
            return toMap((Http3Headers) next());
        }

        /** At least so many bytes of the body. */
        public String text(int length) throws IOException {
            StringBuilder text = new StringBuilder();
            while (text.length() < length) {
                text.append((String) next());
            }
            return text.toString();
        }

        /** All that is left of the response. */
        public Reply reply() throws IOException {
            Map<String, String> headers = Map.of();
            Map<String, String> trailers = Map.of();
            StringBuilder body = new StringBuilder();
            while (true) {
                Object event = next();
                if (event instanceof Long code) {
                    return new Reply(headers, body.toString(), trailers, code);
                } else if (event instanceof String data) {
                    body.append(data);
                } else if (headers.isEmpty()) {
                    headers = toMap((Http3Headers) event);
                } else {
                    trailers = toMap((Http3Headers) event);
                }
            }
        }

        private static Map<String, String> toMap(Http3Headers headers) {
            Map<String, String> map = new LinkedHashMap<>();
            headers.forEach(
                    each -> map.merge(each.getKey().toString(), each.getValue().toString(), (a, b) -> a + ", " + b));
            return map;
        }
    }
}
