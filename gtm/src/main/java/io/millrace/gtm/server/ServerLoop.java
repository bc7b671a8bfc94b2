package io.millrace.gtm.server;

import io.millrace.healthcheck.thread.ThreadScope;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketProtocolFamily;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.unix.UnixChannelOption;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.spi.SelectorProvider;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** The server's Netty event loop, on epoll or NIO, and the channels that fit it. */
@NullMarked
final class ServerLoop {

    private final boolean epoll;
    private final EventLoop loop;

    ServerLoop(boolean nativeTransport) {
        epoll = nativeTransport && Epoll.isAvailable();
        // The shutdown of a group would start the thread of GlobalEventExecutor.
        loop = new SingleThreadIoEventLoop(
                null,
                ThreadScope.current().track(new DefaultThreadFactory("millrace-dns", true)),
                epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    }

    EventLoop eventLoop() {
        return loop;
    }

    Channel newServerChannel(InetSocketAddress address) {
        return epoll
                ? new EpollServerSocketChannel(family(address))
                : new NioServerSocketChannel(SelectorProvider.provider(), family(address));
    }

    Channel newDatagramChannel(InetSocketAddress address) {
        return epoll ? new EpollDatagramChannel(family(address)) : new NioDatagramChannel(family(address));
    }

    /** Binds with {@code SO_REUSEPORT}. The channel does not read yet, and is closed if the bind fails. */
    ChannelFuture bind(Channel channel, InetSocketAddress address, boolean freeBind) {
        channel.config().setAutoRead(false);
        if (epoll && freeBind) {
            channel.config().setOption(EpollChannelOption.IP_FREEBIND, true);
        }
        channel.config()
                .setOption(
                        epoll
                                ? UnixChannelOption.SO_REUSEPORT
                                : NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT),
                        true);
        ChannelPromise bound = channel.newPromise();
        eventLoop().register(channel).addListener(registration -> {
            if (registration.isSuccess()) {
                channel.bind(address, bound).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
            } else {
                bound.setFailure(registration.cause());
            }
        });
        return bound;
    }

    static Channel await(ChannelFuture bound) throws IOException {
        if (!bound.awaitUninterruptibly().isSuccess()) {
            throw new IOException(bound.cause().getMessage(), bound.cause());
        }
        return bound.channel();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // Nothing can be done about a failed close.
    static void close(Channel channel) {
        channel.close();
    }

    static void close(int descriptor) {
        try {
            new FileDescriptor(descriptor).close();
        } catch (IOException ignored) {
            // The descriptor is gone whatever close reports.
        }
    }

    /** Runs a task that closes channels. NIO frees their addresses only at the next poll, so this waits for one. */
    void runAndAwaitClosed(Runnable closing) {
        eventLoop().submit(closing).awaitUninterruptibly();
        for (int polls = 0; polls < (epoll ? 0 : 2); polls++) {
            eventLoop().schedule(() -> {}, 1, TimeUnit.MILLISECONDS).awaitUninterruptibly();
        }
    }

    void shutDown() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    private static SocketProtocolFamily family(InetSocketAddress address) {
        return address.getAddress() instanceof Inet4Address ? SocketProtocolFamily.INET : SocketProtocolFamily.INET6;
    }
}
