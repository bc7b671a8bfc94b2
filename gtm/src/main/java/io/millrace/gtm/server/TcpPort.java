package io.millrace.gtm.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollServerSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A listening TCP socket. Its connections outlive it, within their own time limits. */
@NullMarked
final class TcpPort implements BoundPort {

    private static final Logger LOG = LoggerFactory.getLogger(TcpPort.class);

    private final ServerLoop loop;
    private final Channel channel;

    TcpPort(InetSocketAddress address, boolean freeBind, ServerLoop loop, TcpConnections connections)
            throws IOException {
        this.loop = loop;
        channel = loop.newServerChannel(address);
        channel.config().setOption(ChannelOption.SO_REUSEADDR, true);
        // The connections inherit it. It bounds what a client that does not read can leave in the kernel.
        channel.config().setOption(ChannelOption.SO_RCVBUF, TcpConnection.SOCKET_BUFFER_BYTES);
        channel.pipeline().addLast(new Acceptor(connections));
        ServerLoop.await(loop.bind(channel, address, freeBind));
    }

    /** Takes over another process's socket. */
    TcpPort(int descriptor, ServerLoop loop, TcpConnections connections) {
        this.loop = loop;
        channel = new EpollServerSocketChannel(descriptor);
        channel.config().setAutoRead(false);
        channel.pipeline().addLast(new Acceptor(connections));
        loop.eventLoop().register(channel).syncUninterruptibly();
    }

    int descriptor() {
        return ((EpollServerSocketChannel) channel).fd().intValue();
    }

    @Override
    public void start() {
        channel.config().setAutoRead(true);
    }

    @Override
    public void close() {
        loop.runAndAwaitClosed(() -> ServerLoop.close(channel));
    }

    private static final class Acceptor extends ChannelInboundHandlerAdapter {
        private final TcpConnections connections;

        Acceptor(TcpConnections connections) {
            this.connections = connections;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object accepted) {
            Channel client = (Channel) accepted;
            client.pipeline().addLast(new TcpConnection(client, connections));
            context.channel().eventLoop().register(client).addListener(registration -> {
                if (!registration.isSuccess()) {
                    client.unsafe().closeForcibly();
                }
            });
        }

        /** Usually the process is out of file descriptors. Accepting again at once would spin. */
        @Override
        @SuppressWarnings("FutureReturnValueIgnored")
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            Channel channel = context.channel();
            if (channel.config().isAutoRead()) {
                LOG.warn("cannot accept DNS connections, retrying in 1 s: {}", cause.getMessage());
                channel.config().setAutoRead(false);
                channel.eventLoop().schedule(() -> channel.config().setAutoRead(true), 1, TimeUnit.SECONDS);
            }
        }
    }
}
