package io.millrace.bench.compare.recovery;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.unix.IntegerUnixChannelOption;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** One proxy's endpoints for all situations, on one port. They end with their event loop, which must use epoll. */
@NullMarked
public final class Backends {
    /** The kernel silently drops a socket's packets with a lower TTL. Unlike a firewall rule, that needs no root. */
    private static final ChannelOption<Integer> IP_MINTTL = new IntegerUnixChannelOption("IP_MINTTL", 0, 21);

    private final EventLoop loop;
    private final List<Application> applications = new ArrayList<>();
    private final ChannelGroup behindFirewall;
    private int port;

    public Backends(EventLoop loop) {
        this.loop = loop;
        behindFirewall = new DefaultChannelGroup(loop);
        for (Situation situation : Situation.values()) {
            for (int pool = 0; pool < situation.pools(); pool++) {
                for (int endpoint = 1; endpoint <= situation.primaries + situation.backups; endpoint++) {
                    listen(situation, situation.address(pool, endpoint), endpoint > situation.primaries);
                }
            }
        }
    }

    public int port() {
        return port;
    }

    public void beginFaultsIn(int seconds) {
        Runnable begin = () -> {
            applications.forEach(Application::beginFault);
            behindFirewall.forEach(connection -> connection.config().setOption(IP_MINTTL, 255));
        };
        var unused = loop.schedule(begin, seconds, TimeUnit.SECONDS);
    }

    private void listen(Situation situation, String address, boolean backup) {
        Application application = new Application(situation, backup, loop, applications.size());
        applications.add(application);
        Channel listener = new ServerBootstrap()
                .group(loop)
                .channel(EpollServerSocketChannel.class)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        if (channel instanceof Http2StreamChannel) {
                            channel.pipeline().addLast(new Http2StreamFrameToHttpObjectCodec(true));
                        } else if (situation == Situation.FIREWALL) {
                            behindFirewall.add(channel);
                            channel.pipeline()
                                    .addLast(
                                            Http2FrameCodecBuilder.forServer().build(),
                                            new Http2MultiplexHandler(this));
                        } else {
                            channel.pipeline().addLast(new HttpServerCodec(), new HttpServerKeepAliveHandler());
                        }
                        channel.pipeline().addLast(new Responder(application));
                    }
                })
                .bind(address, port)
                .syncUninterruptibly()
                .channel();
        port = ((InetSocketAddress) listener.localAddress()).getPort();
    }
}
