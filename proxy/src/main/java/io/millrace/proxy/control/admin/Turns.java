package io.millrace.proxy.control.admin;

import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * Reads, accepts and news, one after the other with a pause behind each, so that neither a flood of requests nor a crowd of listeners
 * keeps traffic from the processors.
 *
 * <p>Threading: the loop. Limits: one turn in 2 ms, which at some 0.2 ms for what follows from one is a tenth of a processor. Each
 * socket waits for one turn at most, and {@link EventClients} for what it has to tell ten times a second, so that connections bound the queue.
 */
public final class Turns {

    static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final EventLoop loop;
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private boolean pausing;

    public Turns(EventLoop loop) {
        this.loop = loop;
    }

    /** Runs {@code turn} at once, or when those before it have had theirs. */
    void take(Runnable turn) {
        waiting.add(turn);
        next();
    }

    private void next() {
        if (pausing || waiting.isEmpty()) {
            return;
        }
        pausing = true;
        loop.schedule(
                () -> {
                    pausing = false;
                    next();
                },
                PAUSE_NANOS,
                TimeUnit.NANOSECONDS);
        waiting.remove().run();
    }
}
