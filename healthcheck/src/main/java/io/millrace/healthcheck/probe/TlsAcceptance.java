package io.millrace.healthcheck.probe;

import io.millrace.healthcheck.verdict.ProbeResult;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Passes unless the server refuses the client's certificate. In TLS 1.3 it does so with an alert after the client's
 * handshake has ended, where other servers send a session ticket or nothing.
 *
 * <p>Threading: the event loop of the attempt.
 */
@NullMarked
final class TlsAcceptance implements Question {

    private static final long MIN_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final EventLoop loop;
    private final long startNanos;

    TlsAcceptance(EventLoop loop) {
        this.loop = loop;
        this.startNanos = loop.ticker().nanoTime();
    }

    @Override
    public void ask(StreamAttempt attempt) {
        ChannelPipeline pipeline = attempt.pipeline();
        ChannelHandlerContext tls = pipeline.context(SslHandler.class);
        if (!((SslHandler) tls.handler()).engine().getSession().getProtocol().equals("TLSv1.3")) {
            attempt.pass();
            return;
        }
        attempt.explainStops(stop -> ProbeResult.passed(stop.layer()));
        pipeline.addBefore(tls.name(), null, new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object records) {
                // An alert among them ends the attempt first.
                context.fireChannelRead(records);
                attempt.pass();
            }
        });
        // The connect and the handshake have taken two round trips, and the alert takes one.
        long waitNanos = MIN_WAIT_NANOS + loop.ticker().nanoTime() - startNanos;
        var unused = loop.schedule(attempt::pass, waitNanos, TimeUnit.NANOSECONDS);
    }
}
