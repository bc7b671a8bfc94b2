package io.millrace.proxy.control.admin;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The limit of a server's connections. At the limit whoever comes takes the place of the client that has let the server wait longest, be it
 * for a request or to take an answer; while it waits for none of them, he waits in the kernel.
 *
 * <p>Threading: the loop of the server and of all its connections. Why: it takes no token to be idle, and whoever is must not keep the
 * health checks of this node out.
 */
final class ConnectionLimit extends ChannelInboundHandlerAdapter {

    private final int most;

    /** Clients that it is the turn of, the one that has been so for the longest time first. */
    private final Set<Channel> awaited = new LinkedHashSet<>();

    private ChannelHandlerContext server;
    private int open;

    /** Whether a connection is asked for; the first one is as soon as the server is active. */
    private boolean accepting = true;

    ConnectionLimit(int most) {
        this.most = most;
    }

    @Override
    public void channelActive(ChannelHandlerContext active) {
        server = active;
        server.read();
    }

    /** Says that nothing happens on a connection until its client does something. */
    void awaits(Channel client) {
        awaited.remove(client);
        if (client.isOpen()) {
            awaited.add(client);
            accept();
        }
    }

    /** Says that the server has something to do for a client. */
    void awaitsNoLonger(Channel client) {
        awaited.remove(client);
    }

    private void accept() {
        if (!accepting && (open < most || !awaited.isEmpty())) {
            accepting = true;
            server.read();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
        if (open >= most && !awaited.isEmpty()) {
            end(awaited.iterator().next());
        }
        open++;
        Channel client = (Channel) accepted;
        client.closeFuture().addListener(closed -> {
            open--;
            awaited.remove(client);
            accept();
        });
        context.fireChannelRead(accepted);
    }

    /** Frees a place at once. With TLS a close alone waits for the client to take word of it, and he may take nothing. */
    private static void end(Channel client) {
        client.close();
        if (client.isOpen()) {
            client.pipeline().firstContext().close();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        accepting = false;
        accept();
    }
}
