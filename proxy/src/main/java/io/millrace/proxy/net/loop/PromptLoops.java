package io.millrace.proxy.net.loop;

import io.millrace.healthcheck.thread.ThreadScope;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Event loops that end as soon as they are told to and have closed what is registered with them.
 *
 * <p>Threading: any thread but one of the loops.
 *
 * <p>Why: with a quiet time Netty sleeps 100 ms for each loop whose last task was within it, and with none it may leave a
 * loop without closing its channels, when the order to stop arrives between the two looks it takes for one. Here a loop
 * turns once more after it has seen the order, and closes its channels in that turn. They form no Netty group,
 * because its shutdown starts the thread of {@code GlobalEventExecutor}, which lingers for a second.
 */
final class PromptLoops implements AutoCloseable {

    private static final long LONGEST_END_MILLIS = 1000;

    private final List<PromptLoop> loops = new ArrayList<>();
    private final AtomicInteger turn = new AtomicInteger();

    PromptLoops(int count, String threadName, Transport transport) {
        ThreadFactory threads = ThreadScope.current().track(new DefaultThreadFactory(threadName, false));
        IoHandlerFactory handlers = transport.ioHandlerFactory();
        try {
            while (loops.size() < count) {
                loops.add(new PromptLoop(threads, handlers));
            }
        } catch (RuntimeException failure) {
            close();
            throw new IllegalStateException("cannot create an event loop", failure);
        }
    }

    SingleThreadIoEventLoop next() {
        return loops.get(Math.floorMod(turn.getAndIncrement(), loops.size()));
    }

    /** Closes what is registered, runs the tasks that are waiting and waits for the threads to end. */
    @Override
    public void close() {
        List<Future<?>> ends = new ArrayList<>();
        loops.forEach(loop -> ends.add(loop.shutdownGracefully(0, LONGEST_END_MILLIS, TimeUnit.MILLISECONDS)));
        ends.forEach(Future::awaitUninterruptibly);
    }

    private static final class PromptLoop extends QuicTimerLoop {
        private boolean orderSeen;

        PromptLoop(ThreadFactory threads, IoHandlerFactory ioHandlerFactory) {
            super(threads, ioHandlerFactory);
        }

        @Override
        protected boolean confirmShutdown() {
            if (!isShuttingDown()) {
                return false;
            }
            if (orderSeen) {
                return super.confirmShutdown();
            }
            orderSeen = true;
            execute(PromptLoop::turnOnceMore);
            return false;
        }

        /** Nothing; a task that waits keeps the loop from sleeping. */
        private static void turnOnceMore() {}
    }
}
