package io.millrace.proxy.net.socket;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.SocketProtocolFamily;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Queue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A link inside a Netty channel.
 *
 * <p>Threading: its worker. Limits: what is sent before the channel is connected, which takes a turn of the loop at most, waits: {@value
 * #MAX_EARLY} datagrams, and then the others are dropped. With NIO empty datagrams are
 * dropped too, since the JDK's connected sockets send none.
 */
final class ChannelUdpLink extends UdpLink {

    private static final Logger LOG = LoggerFactory.getLogger(ChannelUdpLink.class);
    private static final int MAX_EARLY = 64;
    private static final WriteBufferWaterMark WAITING_BYTES = new WriteBufferWaterMark(128 * 1024, 256 * 1024);

    private final Worker worker;
    private final DatagramChannel channel;
    private final Receiving receiving;
    private Queue<ByteBuf> early = new ArrayDeque<>(2);

    private ChannelUdpLink(Worker worker, DatagramChannel channel, Receiving receiving) {
        this.worker = worker;
        this.channel = channel;
        this.receiving = receiving;
    }

    static ChannelUdpLink connect(Worker worker, InetSocketAddress peer, SocketBinding binding, UdpLinkHandler handler)
            throws IOException {
        DatagramChannel channel;
        try {
            channel = worker.transport().newDatagramChannel(family(peer));
        } catch (ChannelException e) {
            throw new IOException(e);
        }
        try {
            if (binding != null) {
                binding.apply(channel);
            }
        } catch (IOException e) {
            channel.unsafe().closeForcibly();
            throw e;
        }
        channel.config().setRecvByteBufAllocator(new FixedRecvByteBufAllocator(ChannelUdpPort.LONGEST_BYTES));
        channel.config().setWriteBufferWaterMark(WAITING_BYTES);
        channel.config().setOption(ChannelOption.ALLOCATOR, worker.allocator());
        Receiving receiving = new Receiving(channel, handler);
        channel.pipeline().addLast(receiving);
        ChannelUdpLink link = new ChannelUdpLink(worker, channel, receiving);
        worker.loop().register(channel);
        ChannelFuture connect = channel.connect(peer);
        if (connect.isDone() && EphemeralPorts.failureOrNull(connect) instanceof Throwable failure) {
            link.close();
            throw failure instanceof IOException io ? io : new IOException(failure);
        }
        connect.addListener(connected -> link.connected((ChannelFuture) connected));
        return link;
    }

    static SocketProtocolFamily family(InetSocketAddress address) {
        return address.getAddress() instanceof Inet6Address ? SocketProtocolFamily.INET6 : SocketProtocolFamily.INET;
    }

    private void connected(ChannelFuture connected) {
        Queue<ByteBuf> waiting = early;
        early = null;
        if (waiting == null) {
            return;
        }
        Throwable failure = EphemeralPorts.failureOrNull(connected);
        if (failure == null) {
            waiting.forEach(payload -> channel.write(payload, channel.voidPromise()));
            channel.flush();
            return;
        }
        waiting.forEach(ByteBuf::release);
        receiving.tell(failure);
    }

    @Override
    public boolean send(ByteBuf payload) {
        if (!payload.isReadable() && worker.transport() == Transport.NIO) {
            return false;
        }
        if (early == null && (!channel.isActive() || !channel.isWritable())) {
            return false;
        }
        if (early != null && early.size() >= MAX_EARLY) {
            return false;
        }
        int bytes = payload.readableBytes();
        ByteBuf copy = worker.allocator().directBuffer(bytes).writeBytes(payload, payload.readerIndex(), bytes);
        if (early != null) {
            early.add(copy);
        } else {
            channel.writeAndFlush(copy, channel.voidPromise());
        }
        return true;
    }

    @Override
    public void close() {
        if (early != null) {
            early.forEach(ByteBuf::release);
            early = null;
        }
        receiving.handler = null;
        channel.close();
    }

    /** Passes on what comes until the link is closed. */
    private static final class Receiving extends ChannelInboundHandlerAdapter {
        private final DatagramChannel channel;
        private UdpLinkHandler handler;

        Receiving(DatagramChannel channel, UdpLinkHandler handler) {
            this.channel = channel;
            this.handler = handler;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            try {
                if (handler != null) {
                    handler.onDatagram(((DatagramPacket) message).content());
                }
            } finally {
                ReferenceCountUtil.release(message);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            tell(cause);
        }

        private void tell(Throwable cause) {
            String phrase = Unreachable.phraseOrNull(cause);
            if (phrase != null && handler != null) {
                handler.onUnreachable(phrase);
            } else if (Sockets.isFault(cause)) {
                onFault(cause);
            }
        }

        private void onFault(Throwable fault) {
            UdpLinkHandler told = handler;
            if (told == null) {
                LOG.error("internal error after a link of datagrams was closed", fault);
                return;
            }
            handler = null;
            channel.close();
            told.onFailed(fault);
        }
    }
}
