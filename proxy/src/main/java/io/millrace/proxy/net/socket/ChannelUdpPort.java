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
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.LinuxSocket;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.unix.UnixChannelOption;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;

/**
 * One socket for datagrams of anybody, inside a Netty channel.
 *
 * <p>Threading: its worker, but {@link #bind} and {@link #close}. Limits: {@link #WAITING_BYTES} wait to be sent at most, what is beyond
 * is dropped.
 */
final class ChannelUdpPort {

    /** More than any datagram has, which is 65,507 bytes over IPv4, so that none is cut. */
    static final int LONGEST_BYTES = 64 * 1024;

    /** Asked of the kernel, which gives as much as its own limit allows: a burst of 2,000 datagrams of 1,200 bytes. */
    private static final int RECEIVE_BUFFER_BYTES = 4 * 1024 * 1024;

    private static final ByteBuffer NOTHING = ByteBuffer.allocateDirect(1);

    private static final WriteBufferWaterMark WAITING_BYTES = new WriteBufferWaterMark(512 * 1024, 1024 * 1024);

    private final Worker worker;
    private final DatagramChannel channel;
    private final SegmentBatch batch;
    private boolean flushDue;

    private ChannelUdpPort(Worker worker, DatagramChannel channel) {
        this.worker = worker;
        this.channel = channel;
        this.batch = new SegmentBatch(worker, channel, this::send);
    }

    /**
     * Binds beside the other workers, and waits until that is done. Receives nothing yet. Threading: any thread but the worker's.
     *
     * @param tellsRecipient whether it is to tell for each datagram of IPv4 which address that was sent to, where the transport can
     */
    static ChannelUdpPort bind(Worker worker, InetSocketAddress address, boolean tellsRecipient, UdpPortHandler handler)
            throws IOException {
        DatagramChannel channel;
        try {
            channel = worker.transport().newDatagramChannel(ChannelUdpLink.family(address));
        } catch (ChannelException e) {
            throw new IOException(e);
        }
        configure(worker, channel, tellsRecipient);
        // For port 0, the kernel could otherwise choose a port that another listener shares.
        sharePort(worker, channel, address.getPort() != 0);
        FreeBind.allow(channel);
        channel.pipeline().addLast(new Receiving(handler));
        ChannelFuture registered = worker.loop().register(channel).awaitUninterruptibly();
        ChannelFuture bound = registered.isSuccess() ? channel.bind(address).awaitUninterruptibly() : registered;
        if (!bound.isSuccess()) {
            channel.close().awaitUninterruptibly();
            throw new IOException(bound.cause());
        }
        sharePort(worker, channel, true);
        return new ChannelUdpPort(worker, channel);
    }

    private static void sharePort(Worker worker, DatagramChannel channel, boolean share) {
        ChannelOption<Boolean> option = worker.transport() == Transport.NIO
                ? NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT)
                : UnixChannelOption.SO_REUSEPORT;
        channel.config().setOption(option, share);
    }

    /** As {@link #bind}, but takes over a predecessor's socket. */
    static ChannelUdpPort adopt(Worker worker, int descriptor, UdpPortHandler handler) {
        DatagramChannel channel = new EpollDatagramChannel(descriptor);
        configure(worker, channel, channel.localAddress().getAddress().isAnyLocalAddress());
        channel.pipeline().addLast(new Receiving(handler));
        worker.loop().register(channel).syncUninterruptibly();
        return new ChannelUdpPort(worker, channel);
    }

    /** Takes over a channel that only sends. Threading: the worker. */
    static ChannelUdpPort sending(Worker worker, DatagramChannel channel, UdpPortHandler handler) {
        channel.config().setAutoRead(false);
        channel.config().setWriteBufferWaterMark(WAITING_BYTES);
        channel.pipeline().addLast(new Receiving(handler));
        worker.loop().register(channel);
        return new ChannelUdpPort(worker, channel);
    }

    private static void configure(Worker worker, DatagramChannel channel, boolean tellsRecipient) {
        channel.config().setAutoRead(false);
        channel.config().setOption(ChannelOption.ALLOCATOR, worker.allocator());
        channel.config().setOption(ChannelOption.SO_RCVBUF, RECEIVE_BUFFER_BYTES);
        channel.config().setWriteBufferWaterMark(WAITING_BYTES);
        RecvByteBufAllocator receiving =
                new FixedRecvByteBufAllocator(LONGEST_BYTES).maxMessagesPerRead(DatagramBursts.MOST);
        if (worker.transport() == Transport.EPOLL && tellsRecipient) {
            channel.config().setOption(EpollChannelOption.IP_RECVORIGDSTADDR, true);
        } else if (worker.transport() == Transport.EPOLL) {
            channel.config().setOption(EpollChannelOption.MAX_DATAGRAM_PAYLOAD_SIZE, LONGEST_BYTES);
            receiving = new DatagramBursts(LONGEST_BYTES);
        }
        channel.config().setRecvByteBufAllocator(receiving);
    }

    /** Threading: any. */
    InetSocketAddress address() {
        return channel.localAddress();
    }

    /** Threading: any. */
    void start() {
        channel.config().setAutoRead(true);
    }

    void pause() {
        channel.config().setAutoRead(false);
    }

    /** Threading: any. */
    int descriptor() {
        return ((EpollDatagramChannel) channel).fd().intValue();
    }

    /** Sends in this turn, or drops where too much waits. Returns whether it is sent. */
    boolean send(ByteBuf payload, InetSocketAddress to) {
        batch.write();
        if (!payload.isReadable() && worker.transport() != Transport.IO_URING) {
            return sendEmpty(to);
        }
        if (!hasRoom()) {
            return false;
        }
        int bytes = payload.readableBytes();
        ByteBuf copy = worker.allocator().directBuffer(bytes).writeBytes(payload, payload.readerIndex(), bytes);
        channel.write(new DatagramPacket(copy, to), channel.voidPromise());
        flushAtTurnEnd();
        return true;
    }

    /** As {@link UdpPort#sendBatched}. */
    boolean sendBatched(ByteBuf payload, InetSocketAddress to) {
        if (!batch.usable() || !payload.isReadable() || !hasRoom()) {
            return send(payload, to);
        }
        flushAtTurnEnd();
        batch.add(payload, to);
        return true;
    }

    private boolean hasRoom() {
        if (!channel.isWritable()) {
            channel.flush();
        }
        return channel.isWritable();
    }

    private void flushAtTurnEnd() {
        if (!flushDue) {
            flushDue = true;
            worker.execute(this::flush);
        }
    }

    /** Netty takes an empty datagram for one that is sent already, and with NIO there is no other way. */
    private boolean sendEmpty(InetSocketAddress to) {
        channel.flush();
        if (!(channel instanceof EpollDatagramChannel epoll) || !channel.isOpen()) {
            return false;
        }
        try {
            LinuxSocket.newSocket(epoll.fd().intValue()).sendTo(NOTHING, 0, 0, to.getAddress(), to.getPort());
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    private void flush() {
        batch.write();
        flushDue = false;
        channel.flush();
    }

    /** Waits until it is closed, but on the worker itself. Threading: any. */
    void close() {
        ChannelFuture closed = channel.close();
        if (!worker.loop().inEventLoop()) {
            closed.syncUninterruptibly();
        }
    }

    private static final class Receiving extends ChannelInboundHandlerAdapter {
        private final UdpPortHandler handler;

        Receiving(UdpPortHandler handler) {
            this.handler = handler;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            DatagramPacket packet = (DatagramPacket) message;
            try {
                handler.onDatagram(packet.sender(), packet.recipient(), packet.content());
            } finally {
                ReferenceCountUtil.release(message);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            handler.onSendFailed(cause);
        }
    }
}
