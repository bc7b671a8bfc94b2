package io.millrace.proxy.testing;

import io.millrace.proxy.testing.tls.Certificates;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundInvoker;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.unix.IntegerUnixChannelOption;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/**
 * Thousands of clients that stall, and their {@link StallingBackend}, on one thread and on loopback. Requests for the
 * host {@code healthy} reach a backend with a thread of its own, so that they wait only for the node.
 *
 * <p>Small segments and socket buffers keep the kernel from taking megabytes for each connection.
 */
public final class StalledPeers implements AutoCloseable {
    /** More than the sockets between a client and the backend take. */
    static final int BULK_BYTES = 1024 * 1024;

    private static final ChannelOption<Integer> SEGMENT_SIZE = new IntegerUnixChannelOption("TEST_TCP_MAXSEG", 6, 2);
    private static final int BATCH = 50;
    private static final int SEGMENT_BYTES = 1400;
    private static final int SOCKET_BYTES = 16 * 1024;

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    private final EventLoopGroup healthyLoop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    private final ChannelGroup clients = new DefaultChannelGroup(loop.next());
    private final ChannelGroup stalledBackends = new DefaultChannelGroup(loop.next());
    private final ChannelGroup healthyBackends = new DefaultChannelGroup(healthyLoop.next());
    private final ChannelGroup listeners = new DefaultChannelGroup(loop.next());
    private final Map<StalledLoad, ByteBuf> payloads = new EnumMap<>(StalledLoad.class);
    private final SslContext tls = SslContextBuilder.forClient()
            .trustManager(Certificates.authority().getCertificate())
            .endpointIdentificationAlgorithm(null)
            .build();
    private final DatagramSocket udpBackend = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    private final int stallingPort = startBackend(loop, stalledBackends);
    private final int healthyPort = startBackend(healthyLoop, healthyBackends);
    private int flows;

    public StalledPeers() throws IOException {}

    private int startBackend(EventLoopGroup group, ChannelGroup accepted) {
        Channel listening = new ServerBootstrap()
                .group(group)
                .channel(EpollServerSocketChannel.class)
                .option(SEGMENT_SIZE, SEGMENT_BYTES)
                .option(ChannelOption.SO_RCVBUF, SOCKET_BYTES)
                .childOption(ChannelOption.SO_SNDBUF, SOCKET_BYTES)
                .childOption(ChannelOption.SO_LINGER, 0)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        accepted.add(channel);
                        channel.pipeline().addLast(new StallingBackend());
                    }
                })
                .bind(InetAddress.getLoopbackAddress(), 0)
                .syncUninterruptibly()
                .channel();
        listeners.add(listening);
        return ((InetSocketAddress) listening.localAddress()).getPort();
    }

    /** Listeners for every {@link StalledLoad} and for UDP ({@code flows}), with default limits. */
    public String config(Path directory) {
        Certificates.PemFiles files = Certificates.write(directory, "server", Certificates.ecdsa("localhost"));
        return """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    routes:
                      - { match: { host: healthy }, pool: healthy }
                      - { match: { path: /silent }, pool: silent }
                      - { pool: app }
                  - { name: raw, bind: "127.0.0.1:0", protocol: tcp, pool: bytes }
                  - { name: proxied, bind: "127.0.0.1:0", protocol: http, pool: app, proxy-protocol: { from: [ 127.0.0.0/8 ] } }
                  - { name: flows, bind: "127.0.0.1:0", protocol: udp, pool: datagrams }
                  - name: secure
                    bind: 127.0.0.1:0
                    protocol: https
                    pool: healthy
                    tls: { certificates: [ { certificate: "%s", key: "%s" } ] }
                pools:
                  - { name: healthy, endpoints: [ "127.0.0.1:%d" ] }
                  - { name: app, endpoints: [ "127.0.0.1:%d" ] }
                  - name: silent
                    endpoints: [ "127.0.0.1:%d" ]
                    upstream-protocol: h1
                    tls: { server-name: localhost, ca: "%1$s" }
                    timeouts: { connect: 30s, connect-budget: 30s }
                  - { name: bytes, endpoints: [ "127.0.0.1:%d" ] }
                  - { name: datagrams, endpoints: [ "127.0.0.1:%d" ] }
                """.formatted(
                        files.chain(),
                        files.key(),
                        healthyPort,
                        stallingPort,
                        stallingPort,
                        stallingPort,
                        udpBackend.getLocalPort());
    }

    /** Opens connections, which send their bytes in the background and stay until {@link #disconnect}. */
    public void open(StalledLoad load, InetSocketAddress listener, int count) throws SSLException {
        if (!payloads.containsKey(load)) {
            payloads.put(load, constant(load.bytes()));
        }
        ByteBuf payload = payloads.get(load);
        Bootstrap bootstrap = new Bootstrap()
                .group(loop)
                .channel(EpollSocketChannel.class)
                .option(SEGMENT_SIZE, SEGMENT_BYTES)
                .option(ChannelOption.SO_RCVBUF, SOCKET_BYTES)
                .option(ChannelOption.SO_SNDBUF, SOCKET_BYTES)
                .option(ChannelOption.SO_LINGER, 0)
                .option(ChannelOption.AUTO_READ, false)
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        clients.add(channel);
                        if (load == StalledLoad.TLS_RECORDS) {
                            channel.pipeline().addLast(tls.newHandler(channel.alloc()));
                        }
                        channel.pipeline().addLast(new Client(payload.duplicate()));
                    }
                });
        for (int opened = 0; opened < count; opened += BATCH) {
            List<ChannelFuture> batch = Stream.generate(() -> bootstrap.connect(listener))
                    .limit(Math.min(BATCH, count - opened))
                    .toList();
            for (ChannelFuture connect : batch) {
                // The node may have shed it already.
                SslHandler handshake =
                        connect.awaitUninterruptibly().channel().pipeline().get(SslHandler.class);
                if (handshake != null) {
                    handshake.handshakeFuture().awaitUninterruptibly();
                }
            }
        }
    }

    /** Sends one datagram from each of so many loopback addresses. */
    public void openFlows(InetSocketAddress listener, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            flows++;
            InetAddress source = InetAddress.getByAddress(new byte[] {127, 1, (byte) (flows >> 8), (byte) flows});
            try (DatagramSocket socket = new DatagramSocket(0, source)) {
                socket.send(new DatagramPacket(new byte[100], 100, listener));
            }
        }
    }

    /** Resets all stalled clients and backend connections. */
    public void disconnect() {
        clients.close().awaitUninterruptibly();
        stalledBackends.close().awaitUninterruptibly();
    }

    @Override
    public void close() {
        udpBackend.close();
        listeners.close().awaitUninterruptibly();
        disconnect();
        healthyBackends.close().awaitUninterruptibly();
        healthyLoop.shutdownGracefully(0, 10, TimeUnit.SECONDS).syncUninterruptibly();
        loop.shutdownGracefully(0, 10, TimeUnit.SECONDS).syncUninterruptibly();
    }

    /** Bytes that every connection can send without a copy, and that need no release. */
    static ByteBuf constant(byte[] bytes) {
        return Unpooled.unreleasableBuffer(Unpooled.wrappedBuffer(
                ByteBuffer.allocateDirect(bytes.length).put(bytes).flip()));
    }

    static void send(ChannelOutboundInvoker to, ByteBuf bytes) {
        to.writeAndFlush(bytes).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    }

    /** Sends its bytes once; after a TLS handshake it sends them below TLS. */
    private static final class Client extends ChannelInboundHandlerAdapter {
        private final ByteBuf payload;

        Client(ByteBuf payload) {
            this.payload = payload;
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            if (context.pipeline().get(SslHandler.class) == null) {
                send(context, payload);
            }
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof SslHandshakeCompletionEvent done && done.isSuccess()) {
                ChannelHandlerContext below = context.pipeline().context(SslHandler.class);
                context.executor().execute(() -> send(below, payload));
            }
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ((ByteBuf) message).release();
        }

        /** The node resets the connections that it sheds. */
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            context.close().addListener(closed -> {});
        }
    }
}
