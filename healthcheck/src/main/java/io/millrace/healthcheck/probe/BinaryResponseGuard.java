package io.millrace.healthcheck.probe;

import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.jspecify.annotations.NullMarked;

/**
 * Fails an HTTP check whose response begins with a control byte, as a TLS alert does. Netty's decoder skips such bytes when
 * it accepts bare LF, so the check would report an early close or a timeout instead of the cause.
 */
@NullMarked
final class BinaryResponseGuard extends ChannelInboundHandlerAdapter {

    static final ProbeResult FAILURE =
            ProbeResult.failed(Layer.L7, Reason.MALFORMED, "binary data instead of a status line");

    private final StreamAttempt attempt;
    private boolean checked;

    BinaryResponseGuard(StreamAttempt attempt) {
        this.attempt = attempt;
    }

    static boolean isBinary(int firstByte) {
        return firstByte < ' ' && firstByte != '\r' && firstByte != '\n';
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (!checked && message instanceof ByteBuf bytes && bytes.isReadable()) {
            checked = true;
            if (isBinary(bytes.getUnsignedByte(bytes.readerIndex()))) {
                bytes.release();
                attempt.end(FAILURE);
                return;
            }
        }
        context.fireChannelRead(message);
    }
}
