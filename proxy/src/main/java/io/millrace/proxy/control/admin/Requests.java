package io.millrace.proxy.control.admin;

import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseStatus;

/** Puts requests together; one with too large a body is answered, and ends its connection. Threading: the loop. */
final class Requests extends HttpObjectAggregator {

    private final int mostBytes;

    Requests(int mostBytes) {
        super(mostBytes);
        this.mostBytes = mostBytes;
    }

    @Override
    protected void handleOversizedMessage(ChannelHandlerContext channel, HttpMessage request) {
        Problem tooLarge = new Problem(
                HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE,
                "the body is too large (expected: at most " + mostBytes + " bytes)");
        channel.writeAndFlush(AdminConnection.response(Answer.of(tooLarge), false))
                .addListener(ChannelFutureListener.CLOSE);
    }
}
