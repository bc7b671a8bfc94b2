package io.millrace.proxy.net.loop;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Visits the connections of a worker in steps, between which it serves traffic. Threading: that worker. */
@NullMarked
record PacedWalk(Worker worker, ConnectionList.Walk walk, Consumer<Object> action, CompletableFuture<Void> done)
        implements Runnable {

    private static final int STEP_CONNECTIONS = 1_000;

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // Each step reports its own failure.
    public void run() {
        try {
            List<DownstreamConnection> next = walk.next(STEP_CONNECTIONS);
            next.forEach(action);
            if (next.size() == STEP_CONNECTIONS) {
                // Unlike a plain task, a scheduled one waits for the next poll.
                worker.loop().schedule(this, 0, TimeUnit.NANOSECONDS);
                return;
            }
            done.complete(null);
        } catch (RuntimeException bug) {
            done.completeExceptionally(bug);
        }
        walk.end();
    }
}
