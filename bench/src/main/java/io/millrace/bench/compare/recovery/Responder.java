package io.millrace.bench.compare.recovery;

import io.millrace.bench.compare.recovery.Application.Response;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import org.jspecify.annotations.NullMarked;

/** The HTTP side of an {@link Application}. Health checks always pass at once. */
@NullMarked
final class Responder extends SimpleChannelInboundHandler<HttpRequest> {
    private static final byte[] BODY = new byte[9000];

    private final Application application;

    Responder(Application application) {
        this.application = application;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpRequest request) {
        if (request.uri().equals("/healthz")) {
            send(context, Response.PAGE);
        } else {
            application.serve(response -> send(context, response));
        }
    }

    private static void send(ChannelHandlerContext context, Response kind) {
        HttpResponse response = switch (kind) {
            case PAGE -> whole(HttpResponseStatus.OK);
            case HEAD_ONLY -> new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
            case ERROR -> whole(HttpResponseStatus.INTERNAL_SERVER_ERROR);
            case FULL -> whole(HttpResponseStatus.SERVICE_UNAVAILABLE);
        };
        HttpUtil.setContentLength(response, BODY.length);
        var unused = context.writeAndFlush(response);
    }

    private static HttpResponse whole(HttpResponseStatus status) {
        return new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, Unpooled.wrappedBuffer(BODY));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable reset) {
        var unused = context.close();
    }
}
