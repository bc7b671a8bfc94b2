package io.millrace.proxy.net.loop;

import io.netty.util.concurrent.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * A search for the first client connections of one worker in some order.
 *
 * <p>Everyday picture: somebody walks along a queue with a list of the best so far, and steps aside every few paces for those who have
 * work to do there.
 *
 * <p>Threading: begun and awaited by any thread but a worker; the steps are the worker's. Limits: {@value #AT_ONCE} connections, 50 to 150 µs,
 * in each ms, so that traffic hardly notices and 100,000 connections take two seconds.
 */
final class ConnectionSearch implements Runnable {

    static final int AT_ONCE = 50;

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Worker worker;
    private final ConnectionOrder order;
    private final int most;
    private final Predicate<DownstreamConnection> wanted;
    private final List<ConnectionStatus> best = new ArrayList<>();
    private final Promise<List<ConnectionStatus>> found;
    private ConnectionList.Walk walk;
    private volatile long steppedNanos = NanoClock.now();
    private volatile boolean givenUp;

    private ConnectionSearch(Worker worker, ConnectionOrder order, int most, Predicate<DownstreamConnection> wanted) {
        this.wanted = wanted;
        this.worker = worker;
        this.order = order;
        this.most = most;
        this.found = worker.loop().newPromise();
    }

    /** Begins to look for at most {@code most} connections. */
    static ConnectionSearch begin(
            Worker worker, ConnectionOrder order, int most, Predicate<DownstreamConnection> wanted) {
        ConnectionSearch search = new ConnectionSearch(worker, order, most, wanted);
        worker.execute(search);
        return search;
    }

    /** Takes a step. */
    @Override
    public void run() {
        if (walk == null) {
            walk = worker.connections().walk();
        }
        try {
            List<DownstreamConnection> next = isComplete() ? List.of() : walk.next(AT_ONCE);
            if (next.isEmpty()) {
                walk.end();
                found.setSuccess(best);
                return;
            }
            consider(next);
        } catch (RuntimeException | Error bug) {
            walk.end();
            found.setFailure(bug);
            return;
        }
        steppedNanos = NanoClock.now();
        worker.loop().schedule(this, PAUSE_NANOS, TimeUnit.NANOSECONDS);
    }

    /** The walk begins with the oldest: by age, the first ones are the best. */
    private boolean isComplete() {
        return givenUp
                || order == ConnectionOrder.AGE
                        && best.size() == most
                        && worker.connections().orderedByAge();
    }

    private void consider(List<DownstreamConnection> connections) {
        for (DownstreamConnection connection : connections) {
            if (wanted.test(connection)) {
                best.add(connection.listed());
            }
        }
        best.sort(order.comparator());
        if (best.size() > most) {
            best.subList(most, best.size()).clear();
        }
    }

    /**
     * What was found, the first first; null when the worker has stood still for a second.
     *
     * <p>Why: whoever only looks must not wait for a worker that stands still.
     */
    List<ConnectionStatus> awaitOrNull() {
        while (!found.awaitUninterruptibly(leftNanos(), TimeUnit.NANOSECONDS)) {
            if (leftNanos() == 0) {
                givenUp = true;
                return null;
            }
        }
        return found.syncUninterruptibly().getNow();
    }

    private long leftNanos() {
        return Math.max(0, steppedNanos + PATIENCE_NANOS - NanoClock.now());
    }
}
