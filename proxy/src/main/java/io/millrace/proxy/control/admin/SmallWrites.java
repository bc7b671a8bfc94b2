package io.millrace.proxy.control.admin;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;

/**
 * Sends what is large in pieces, a system call for each while the socket has room.
 *
 * <p>Threading: the loop. Why: a worker that waits for the core may not get it before a call is over, which for a whole scrape takes 0.2 ms and more.
 */
final class SmallWrites extends ChannelOutboundHandlerAdapter {

    private static final int PIECE_BYTES = 32 * 1024;

    @Override
    public void write(ChannelHandlerContext channel, Object message, ChannelPromise promise) {
        while (message instanceof ByteBuf bytes && bytes.readableBytes() > PIECE_BYTES) {
            channel.writeAndFlush(bytes.readRetainedSlice(PIECE_BYTES));
        }
        channel.write(message, promise);
    }
}
