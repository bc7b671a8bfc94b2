package io.millrace.proxy.net.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Pace;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicClientCodecBuilder;
import io.netty.handler.codec.quic.QuicConnectionAddress;
import io.netty.handler.codec.quic.QuicSslContextBuilder;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("lab")
@SuppressWarnings("FutureReturnValueIgnored")
class QuicTimerLoopIT {
    /** Longer than the first probe timeout, which is 999 ms (RFC 9002 section 6.2.2). */
    private static final Duration BUSY = Duration.ofMillis(1200);

    private static final int CONNECTION_ID_BYTES = 20;
    private static final int SHORT_HEADER = 0x40;

    private final AtomicInteger sentPackets = new AtomicInteger();

    @Test
    void aWorkerRetransmitsAtOnceWhenATimerExpiredWhileItWasBusy() throws Exception {
        try (PromptLoops loops = new PromptLoops(1, "quic-timer", Transport.NIO);
                DatagramSocket silent = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            InetSocketAddress server = (InetSocketAddress) silent.getLocalSocketAddress();
            EventLoop loop = loops.next();
            Channel socket = quicClient(loop);

            Future<Future<Integer>> retransmitted = loop.submit(() -> {
                QuicChannel.newBootstrap(socket)
                        .handler(new ChannelInboundHandlerAdapter())
                        .localConnectionAddress(new QuicConnectionAddress(new byte[CONNECTION_ID_BYTES]))
                        .remoteAddress(server)
                        .connect();
                assertThat(sentPackets.getAndSet(0)).as("the first flight").isPositive();
                Pace.pause(BUSY);
                socket.pipeline().fireChannelRead(packetTo(socket, server)).fireChannelReadComplete();
                return loop.schedule(sentPackets::get, 0, TimeUnit.NANOSECONDS);
            });

            assertThat(retransmitted.get().get()).isPositive();
        }
    }

    /** Has the client's connection ID and cannot be decrypted. After any packet, the codec sends what is due. */
    private static DatagramPacket packetTo(Channel socket, InetSocketAddress sender) {
        ByteBuf packet = socket.alloc().directBuffer().writeByte(SHORT_HEADER).writeZero(3 * CONNECTION_ID_BYTES);
        return new DatagramPacket(packet, (InetSocketAddress) socket.localAddress(), sender);
    }

    private Channel quicClient(EventLoop loop) throws InterruptedException {
        Channel socket = new Bootstrap()
                .group(loop)
                .channel(NioDatagramChannel.class)
                .handler(new QuicClientCodecBuilder()
                        .sslContext(QuicSslContextBuilder.forClient()
                                .applicationProtocols("h3")
                                .build())
                        .build())
                .bind(InetAddress.getLoopbackAddress(), 0)
                .sync()
                .channel();
        socket.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext context, Object packet, ChannelPromise promise) {
                sentPackets.incrementAndGet();
                context.write(packet, promise);
            }
        });
        return socket;
    }
}
