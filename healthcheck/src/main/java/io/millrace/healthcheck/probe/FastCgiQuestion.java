package io.millrace.healthcheck.probe;

import io.millrace.healthcheck.fastcgi.FastCgiParams;
import io.millrace.healthcheck.fastcgi.FastCgiParser;
import io.millrace.healthcheck.fastcgi.Records;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.nio.ByteBuffer;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * An HTTP check over FastCGI. Its path is php-fpm's {@code ping.path}, or the file name of a script.
 *
 * <p>Threading: the event loop of the attempt.
 */
@NullMarked
final class FastCgiQuestion extends SimpleChannelInboundHandler<ByteBuf> implements FastCgiParser.Listener {

    private final Probe.Http probe;
    private final StreamAttempt attempt;
    private final FastCgiParser parser = new FastCgiParser(this);
    private final PlainResponseDecoder response;

    FastCgiQuestion(Probe.Http probe, StreamAttempt attempt) {
        this.probe = probe;
        this.attempt = attempt;
        this.response = new PlainResponseDecoder(probe, attempt);
    }

    void send() {
        String[] target = probe.path().split("\\?", 2);
        FastCgiParams params = new FastCgiParams(Set.of());
        params.add("GATEWAY_INTERFACE", "CGI/1.1");
        params.add("SERVER_PROTOCOL", "HTTP/1.1");
        params.add("REDIRECT_STATUS", "200");
        params.add("REQUEST_URI", probe.path());
        params.add("SCRIPT_NAME", target[0]);
        params.add("SCRIPT_FILENAME", target[0]);
        params.add("QUERY_STRING", target.length > 1 ? target[1] : "");
        params.addHead(new HttpQuestion(probe).encode(attempt.target()));
        ByteBuf request = Unpooled.buffer();
        params.writeRequest(request);
        Records.writeStdin(request, 0);
        attempt.reached(Layer.L7);
        // A failed write shows as a closed connection.
        var _ = attempt.pipeline().addLast(this).writeAndFlush(request);
        attempt.listen();
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
        parser.read(bytes);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        attempt.end(SocketFailure.bug(cause));
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        parser.stop();
        response.release();
    }

    @Override
    public void onHead(byte[] statusLine, byte[] headers, int headersLength) {
        response.read(ByteBuffer.wrap(statusLine));
        response.read(ByteBuffer.wrap(headers, 0, headersLength));
    }

    @Override
    public void onBody(ByteBuf in, int bytes) {
        response.read(in.nioBuffer(in.readerIndex(), bytes));
    }

    @Override
    public void onEnd() {
        response.readEnd();
    }

    @Override
    public void onRefused() {
        attempt.end(ProbeResult.failed(Layer.L7, Reason.STATUS, "FastCGI overloaded"));
    }

    @Override
    public void onInvalid(String reason) {
        attempt.end(ProbeResult.failed(Layer.L7, Reason.MALFORMED, reason));
    }
}
