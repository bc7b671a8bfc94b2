package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.pool.Load;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.Retries;

/**
 * How often one exchange sends its request once more, and when: replays of what an endpoint may have begun to act on, within the pool's
 * budget, and requests that an endpoint has refused to begin with. Used for one exchange after the other.
 *
 * <p>Threading: the worker of the client's connection. Whether a request may be sent twice at all is for the exchange to say.
 */
final class Repeats implements Load.Waiter {

    private static final int MAX_REPLAYS = 2;

    /** How often a request goes elsewhere because an endpoint has said that it did not begin with it. */
    private static final int MAX_REFUSALS = 4;

    /**
     * How often a request moves away from endpoints that were found DOWN while it waited: so often that it leaves a small zone
     * that is cut off, and so seldom that one that freezes whoever it meets does not reach them all.
     */
    private static final int MAX_MOVES = 3;

    private final Worker worker;
    private final BackendCall exchange;
    private final Search search;
    private Pool pool;
    private Request request;
    private int replays;
    private int moves;
    private int refusals;

    /** Whether a share of the pool's budget is this exchange's: from its first replay to its answer. */
    private boolean holdsReplay;

    private boolean waiting;

    Repeats(Worker worker, BackendCall exchange, Search search) {
        this.worker = worker;
        this.exchange = exchange;
        this.search = search;
    }

    void begin(Pool replayed, Request sent) {
        request = sent;
        pool = replayed;
        replays = 0;
        moves = 0;
        refusals = 0;
    }

    /** Whether a request whose connection was lost may be sent once more; it is, after {@link #replay}. */
    boolean tryReplay() {
        if (policy() != null) {
            return tryCounted(replays < policy().count() && budgeted());
        }
        if (replays >= MAX_REPLAYS || !budgeted()) {
            return false;
        }
        replays++;
        return true;
    }

    /** Whether a request whose endpoint is down may move; it does, with {@link #replay}. */
    boolean tryMove() {
        if (policy() != null) {
            return tryReplay();
        }
        if (moves >= MAX_MOVES || !budgeted()) {
            return false;
        }
        moves++;
        return true;
    }

    /** The route's own limit on retries; null for none. */
    private Retries policy() {
        return request.plan().forwarding().retries();
    }

    private boolean tryCounted(boolean allowed) {
        policy().record(request, allowed);
        if (allowed) {
            replays++;
        }
        return allowed;
    }

    /**
     * Whether the route's policy and the budget allow a retry now; {@link #replayAtOnce} follows. It never waits for the budget, since
     * the client can have the response instead.
     */
    boolean tryReplayAtOnce() {
        boolean allowed =
                replays < policy().count() && (holdsReplay || pool.load(worker).tryReplay());
        holdsReplay |= allowed;
        return tryCounted(allowed);
    }

    void replayAtOnce(Endpoint left) {
        pool.counters().replays().increment();
        search.leave(left);
        search.again();
    }

    private boolean budgeted() {
        return holdsReplay || pool.load(worker).mayWait();
    }

    /** Searches anew, at once or when the budget has room. {@code left} is as for {@link Search#leave}. */
    void replay(Endpoint left) {
        search.leave(left);
        if (holdsReplay || pool.load(worker).tryReplay()) {
            onReplayRoom();
        } else {
            setWaiting(true);
            pool.counters().replaysDelayed().increment();
            pool.load(worker).awaitReplay(this);
            exchange.arm(pool.timeouts().connectBudget().toNanos());
        }
    }

    @Override
    public void onReplayRoom() {
        setWaiting(false);
        holdsReplay = true;
        pool.counters().replays().increment();
        search.avoidIdle();
        search.again();
    }

    private void setWaiting(boolean now) {
        if (waiting != now) {
            waiting = now;
            pool.counters().replaysWaiting().add(now ? 1 : -1);
        }
    }

    /** Whether it waits for room in the budget. */
    boolean waiting() {
        return waiting;
    }

    /** There was no room in time. */
    void onDeadline() {
        pool.counters().replaysRefused().increment();
        exchange.fail(Failure.ANSWER_CUT);
    }

    /** Whether a request that an endpoint did not begin with may go elsewhere once more; it does, with {@link #refused}. */
    boolean tryRefusal() {
        return ++refusals <= MAX_REFUSALS;
    }

    /** Searches anew; costs nothing of the budget, since nobody has done any work. */
    void refused(Endpoint left) {
        pool.counters().connectFailovers().increment();
        search.leave(left);
        search.again();
    }

    void stopWaiting() {
        if (waiting) {
            setWaiting(false);
            pool.load(worker).stopWaiting(this);
        }
    }

    /** Lets the next replay begin: what endpoints must be spared is many requests at once, not long answers. */
    void giveBack() {
        if (holdsReplay) {
            holdsReplay = false;
            pool.load(worker).replayEnded();
        }
    }
}
