package io.millrace.proxy.net.socket;

import io.millrace.proxy.config.TcpKeepalive;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import java.io.IOException;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets the TCP keepalive options of a socket. On a listening socket, accepted connections inherit them.
 *
 * <p>Errors: none. The values are in range, so only a socket that has just been closed refuses them.
 */
@NullMarked
final class KeepaliveOptions {

    private static final Logger LOG = LoggerFactory.getLogger(KeepaliveOptions.class);

    private static final int TCP_KEEPIDLE = 4;
    private static final int TCP_KEEPINTVL = 5;
    private static final int TCP_KEEPCNT = 6;

    private static final ChannelOption<Integer> NIO_IDLE = NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE);
    private static final ChannelOption<Integer> NIO_INTERVAL =
            NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL);
    private static final ChannelOption<Integer> NIO_COUNT = NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT);

    private KeepaliveOptions() {}

    static void set(Socket socket, TcpKeepalive keepalive) {
        try {
            if (keepalive.enabled()) {
                socket.setIntOpt(TcpCounts.LEVEL_TCP, TCP_KEEPIDLE, keepalive.idleSeconds());
                socket.setIntOpt(TcpCounts.LEVEL_TCP, TCP_KEEPINTVL, keepalive.intervalSeconds());
                socket.setIntOpt(TcpCounts.LEVEL_TCP, TCP_KEEPCNT, keepalive.count());
            }
            socket.setKeepAlive(keepalive.enabled());
        } catch (IOException closed) {
            LOG.debug("TCP keepalive was not set", closed);
        }
    }

    /** NIO offers keepalive on connections only, not on listening sockets. */
    static void set(Channel channel, TcpKeepalive keepalive) {
        if (channel instanceof UnixChannel unix && unix.fd() instanceof Socket socket) {
            set(socket, keepalive);
            return;
        }
        ChannelConfig config = channel.config();
        try {
            if (keepalive.enabled()) {
                config.setOption(NIO_IDLE, keepalive.idleSeconds());
                config.setOption(NIO_INTERVAL, keepalive.intervalSeconds());
                config.setOption(NIO_COUNT, keepalive.count());
            }
            config.setOption(ChannelOption.SO_KEEPALIVE, keepalive.enabled());
        } catch (ChannelException closed) {
            LOG.debug("TCP keepalive was not set", closed);
        }
    }
}
