package io.millrace.proxy.control.admin;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;

/** Lets a channel read when it is its turn. Threading: the loop. */
final class PacedReads extends ChannelOutboundHandlerAdapter {

    private final Turns turns;
    private boolean waiting;

    PacedReads(Turns turns) {
        this.turns = turns;
    }

    @Override
    public void read(ChannelHandlerContext channel) {
        if (!waiting) {
            waiting = true;
            turns.take(() -> {
                waiting = false;
                channel.read();
            });
        }
    }
}
