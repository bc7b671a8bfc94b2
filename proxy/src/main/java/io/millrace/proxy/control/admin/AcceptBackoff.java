package io.millrace.proxy.control.admin;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Pauses after a failed accept, as when no file descriptor is left. Threading: the loop. */
@NullMarked
final class AcceptBackoff extends ChannelDuplexHandler {
    private static final Logger LOG = LoggerFactory.getLogger(AcceptBackoff.class);
    private static final long PAUSE_MILLIS = 200;

    private boolean failing;
    private boolean paused;

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!failing) {
            failing = true;
            LOG.warn("admin: accepting pauses: {}", cause.getMessage());
        }
        paused = true;
        // The failed read stays pending, and Netty withdraws it only when this option changes to false.
        context.channel().config().setAutoRead(true).setAutoRead(false);
        var unused = context.executor().schedule(() -> resume(context), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void resume(ChannelHandlerContext context) {
        paused = false;
        context.read();
    }

    @Override
    public void read(ChannelHandlerContext context) {
        if (!paused) {
            context.read();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
        if (failing) {
            failing = false;
            LOG.info("admin: accepting again");
        }
        context.fireChannelRead(accepted);
    }
}
