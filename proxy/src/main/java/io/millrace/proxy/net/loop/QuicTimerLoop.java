package io.millrace.proxy.net.loop;

import io.netty.channel.IoHandlerFactory;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.DefaultPromise;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * An event loop that runs every QUIC timer itself, even an overdue one.
 *
 * <p>Why: Netty runs an overdue timer at the end of a send, where it cannot send again. quiche then declares a packet
 * lost and stops its timer, so nothing is retransmitted until the connection's next packet.
 */
@NullMarked
public class QuicTimerLoop extends SingleThreadIoEventLoop {
    private static final String QUIC_TIMER = "io.netty.handler.codec.quic.QuicheQuicChannel$TimeoutHandler";

    public QuicTimerLoop(ThreadFactory threads, IoHandlerFactory handlers) {
        super(null, threads, handlers);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        ScheduledFuture<?> timer = super.schedule(task, delay, unit);
        return task.getClass().getName().equals(QUIC_TIMER) ? new NeverOverdue(timer) : timer;
    }

    /** Never completes: the codec only reads the delay and cancels. */
    private final class NeverOverdue extends DefaultPromise<Void> implements ScheduledFuture<Void> {
        private final ScheduledFuture<?> timer;

        NeverOverdue(ScheduledFuture<?> timer) {
            super(QuicTimerLoop.this);
            this.timer = timer;
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return Math.max(1, timer.getDelay(unit));
        }

        @Override
        public boolean cancel(boolean interrupt) {
            return timer.cancel(interrupt);
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
        }
    }
}
