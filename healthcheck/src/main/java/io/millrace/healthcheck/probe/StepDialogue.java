package io.millrace.healthcheck.probe;

import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * One run of {@link Probe.Steps}. A failure names its step, but never the bytes: a server may echo a password.
 *
 * <p>Threading: the event loop of the attempt.
 */
@NullMarked
final class StepDialogue extends SimpleChannelInboundHandler<ByteBuf> {

    /** By name, because this library does not depend on the epoll transport. Other transports ignore it. */
    private static final ChannelOption<Boolean> QUICK_ACK =
            ChannelOption.valueOf("io.netty.channel.epoll.EpollChannelOption#TCP_QUICKACK");

    private final List<Probe.Step> steps;
    private final StreamAttempt attempt;
    private final StepReply reply = new StepReply();
    private ChannelFuture lastWrite;
    private int index = -1;
    private boolean finished;

    StepDialogue(List<Probe.Step> steps, StreamAttempt attempt) {
        this.steps = steps;
        this.attempt = attempt;
        this.lastWrite = attempt.pipeline().newSucceededFuture();
    }

    void start() {
        attempt.reached(Layer.L7);
        attempt.explainStops(this::explain);
        attempt.pipeline().addLast(this);
        if (steps.get(0).send().isEmpty()) {
            invite(attempt);
        }
        beginNextStep();
        advance();
        attempt.listen();
    }

    /** A Wire may delay the last ACK of the handshake by 200 ms, and the server cannot greet before it. */
    static void invite(StreamAttempt attempt) {
        attempt.pipeline().channel().config().setOption(QUICK_ACK, true);
    }

    private void beginNextStep() {
        index++;
        Probe.Step step = steps.get(index);
        reply.expect(step);
        if (!step.send().isEmpty()) {
            reply.clear();
            byte[] bytes = step.send().getBytes(StandardCharsets.ISO_8859_1);
            lastWrite = attempt.pipeline().writeAndFlush(Unpooled.wrappedBuffer(bytes));
        }
    }

    private void advance() {
        while (!finished && !attempt.isEnded()) {
            switch (reply.search()) {
                case FOUND -> endStep();
                case FULL -> attempt.end(failure(Reason.TOO_LONG, noMatch()));
                case TOO_COSTLY -> attempt.end(failure(Reason.BODY, ": the regex is too costly"));
                case MISSING -> {
                    return;
                }
            }
        }
    }

    private void endStep() {
        if (index + 1 < steps.size()) {
            beginNextStep();
            return;
        }
        finished = true;
        // The end of an attempt discards what is not yet written. After a failed write, the close ends the attempt.
        lastWrite.addListener(written -> {
            if (written.isSuccess()) {
                attempt.pass();
            }
        });
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
        reply.append(bytes);
        advance();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        attempt.end(SocketFailure.bug(cause));
    }

    /** A server that sent something else, such as a replica, is not a silent one, which counts as unreachable. */
    private ProbeResult explain(ProbeResult stop) {
        if (reply.length() == 0) {
            return failure(stop.reason(), "");
        }
        return failure(stop.reason() == Reason.TIMED_OUT ? Reason.BODY : stop.reason(), noMatch());
    }

    private String noMatch() {
        return ": no match in " + reply.length() + " bytes";
    }

    private ProbeResult failure(Reason reason, String detail) {
        return ProbeResult.failed(Layer.L7, reason, "at step " + (index + 1) + detail);
    }
}
