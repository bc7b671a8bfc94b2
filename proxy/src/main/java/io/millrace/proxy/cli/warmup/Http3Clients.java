package io.millrace.proxy.cli.warmup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.net.tls.keys.SelfSigned;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.handler.codec.http3.DefaultHttp3DataFrame;
import io.netty.handler.codec.http3.DefaultHttp3HeadersFrame;
import io.netty.handler.codec.http3.Http3;
import io.netty.handler.codec.http3.Http3ClientConnectionHandler;
import io.netty.handler.codec.http3.Http3DataFrame;
import io.netty.handler.codec.http3.Http3HeadersFrame;
import io.netty.handler.codec.http3.Http3RequestStreamInboundHandler;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicSslContext;
import io.netty.handler.codec.quic.QuicSslContextBuilder;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullMarked;

/** HTTP/3 clients on Netty's codec, with an event loop of their own. */
@SuppressWarnings("FutureReturnValueIgnored") // A failed write shows as a missing response.
@NullMarked
final class Http3Clients implements AutoCloseable {

    private final QuicSslContext tls;
    private final EventLoopGroup loop;
    private int next;

    Http3Clients(SelfSigned identity) {
        tls = QuicSslContextBuilder.forClient()
                .keyManager(identity.key(), null, identity.certificate())
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm(null)
                .applicationProtocols("h3")
                .build();
        loop = new MultiThreadIoEventLoopGroup(
                1, OnDemandThread.daemons("millrace-warm-up-quic"), NioIoHandler.newFactory());
    }

    Client connect(InetSocketAddress node, List<Request> requests) throws IOException {
        ChannelFuture socket = new Bootstrap()
                .group(loop)
                .channel(NioDatagramChannel.class)
                .option(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
                .handler(Http3.newQuicClientCodecBuilder()
                        .sslEngineProvider(channel -> tls.newEngine(channel.alloc(), Request.HOST, node.getPort()))
                        .initialMaxData(1 << 22)
                        .initialMaxStreamDataBidirectionalLocal(1 << 20)
                        .build())
                .bind(node.getAddress(), 0);
        await(socket);
        Future<QuicChannel> quic = QuicChannel.newBootstrap(socket.channel())
                .option(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
                .streamOption(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
                .handler(new Http3ClientConnectionHandler())
                .remoteAddress(node)
                .connect();
        return new Client() {
            private CompletableFuture<Boolean> served = new CompletableFuture<>();

            @Override
            public void send() throws IOException {
                served = new CompletableFuture<>();
                Http3.newRequestStream(await(quic), new Exchange(requests.get(next++ % requests.size()), served));
            }

            @Override
            public boolean receive() throws IOException {
                return await(served);
            }

            @Override
            public void close() {
                socket.channel().close();
            }
        };
    }

    private static final class Exchange extends Http3RequestStreamInboundHandler {

        private final Request request;
        private final CompletableFuture<Boolean> served;
        private String status = "";

        Exchange(Request request, CompletableFuture<Boolean> served) {
            this.request = request;
            this.served = served;
        }

        @Override
        public void channelActive(ChannelHandlerContext stream) {
            Http3HeadersFrame head = new DefaultHttp3HeadersFrame();
            head.headers()
                    .method(request.method())
                    .scheme("https")
                    .authority(request.authority())
                    .path(request.path());
            request.headers().forEach((name, value) -> head.headers().add(name.toLowerCase(Locale.ROOT), value));
            ChannelFuture sent = stream.write(head);
            if (!request.body().isEmpty()) {
                sent = stream.write(new DefaultHttp3DataFrame(PooledByteBufAllocator.DEFAULT
                        .directBuffer()
                        .writeBytes(request.body().getBytes(US_ASCII))));
            }
            sent.addListener(QuicStreamChannel.SHUTDOWN_OUTPUT);
            stream.flush();
        }

        @Override
        protected void channelRead(ChannelHandlerContext stream, Http3HeadersFrame head) {
            status = String.valueOf(head.headers().status());
        }

        @Override
        protected void channelRead(ChannelHandlerContext stream, Http3DataFrame data) {
            data.release();
        }

        @Override
        protected void channelInputClosed(ChannelHandlerContext stream) {
            served.complete(status.equals("200") || status.equals("302"));
            stream.close();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext stream, Throwable cause) {
            served.completeExceptionally(cause);
        }
    }

    private static <T> T await(Future<T> result) throws IOException {
        try {
            return result.get(Client.TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    @Override
    public void close() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
