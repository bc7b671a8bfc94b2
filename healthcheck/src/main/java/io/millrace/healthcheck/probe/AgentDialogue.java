package io.millrace.healthcheck.probe;

import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Outcome;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/**
 * One run of {@link Probe.Agent}. A line that lacks its end is no reply: it may have been cut within a word.
 *
 * <p>Threading: the event loop of the attempt. Limits: {@value #MAX_BYTES} bytes before the end of the line.
 */
@NullMarked
final class AgentDialogue extends SimpleChannelInboundHandler<ByteBuf> {

    static final int MAX_BYTES = 1024;

    private final ProbeOutcome outcome;
    private final StringBuilder line = new StringBuilder();

    AgentDialogue(ProbeOutcome outcome) {
        this.outcome = outcome;
    }

    static void start(Probe.Agent probe, StreamAttempt attempt) {
        AgentDialogue dialogue = new AgentDialogue(attempt);
        attempt.reached(Layer.L7);
        attempt.explainStops(stop ->
                dialogue.line.isEmpty() ? stop : ProbeResult.failed(Layer.L7, stop.reason(), "without a line end"));
        attempt.pipeline().addLast(dialogue);
        if (probe.send().isEmpty()) {
            StepDialogue.invite(attempt);
        } else {
            byte[] bytes = probe.send().getBytes(StandardCharsets.ISO_8859_1);
            var unused = attempt.pipeline().writeAndFlush(Unpooled.wrappedBuffer(bytes));
        }
        attempt.listen();
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
        while (bytes.isReadable() && !outcome.isEnded()) {
            char next = (char) bytes.readUnsignedByte();
            if (next == '\r' || next == '\n') {
                outcome.end(new ProbeResult(Outcome.PASS, Layer.L7, Reason.PASSED, detail()));
            } else if (line.length() == MAX_BYTES) {
                outcome.end(ProbeResult.failed(Layer.L7, Reason.TOO_LONG, ""));
            } else {
                line.append(next == '\t' || (next == ',' && line.indexOf("#") < 0) ? ' ' : next);
            }
        }
    }

    /** A result cuts its detail, which must not turn "upgrading" into "up". */
    private String detail() {
        int most = ProbeResult.MAX_DETAIL;
        return line.length() <= most || line.lastIndexOf("#", most) >= 0
                ? line.toString()
                : line.substring(0, line.lastIndexOf(" ", most) + 1);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        outcome.end(SocketFailure.bug(cause));
    }
}
