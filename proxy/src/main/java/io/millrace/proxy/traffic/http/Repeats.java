package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.backend.pool.Load;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.Retries;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.concurrent.TimeUnit;

/**
 * Whether one exchange sends its request once more, how often, and when: replays of what an endpoint may have begun to act on, within the pool's
 * budget, and requests that an endpoint has refused to begin with. Used for one exchange after the other.
 *
 * <p>Threading: the worker of the client's connection.
 */
public final class Repeats implements Load.Waiter {

    private static final int MAX_REPLAYS = 2;

    /** How often a request goes elsewhere because an endpoint has said that it did not begin with it. */
    private static final int MAX_REFUSALS = 4;

    /**
     * How often a request moves away from endpoints that were found DOWN while it waited: so often that it leaves a small zone
     * that is cut off, and so seldom that one that freezes whoever it meets does not reach them all.
     */
    private static final int MAX_MOVES = 3;

    private static final long RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Worker worker;
    private final BackendCall call;
    private final Exchange exchange;
    private final DownstreamStream downstream;
    private final Request request;
    private final Search search;
    private Pool pool;
    private Load load;
    private int replays;
    private int moves;
    private int refusals;

    /** Whether a share of the pool's budget is this exchange's: from its first replay to its answer. */
    private boolean holdsReplay;

    private boolean waiting;

    /** Null unless the request stays on a DOWN endpoint for lack of a better place. */
    private Recheck recheck;

    /** Whether the client has sent FIN, and so may have left. Nothing is then retried that could run twice. */
    boolean clientClosed;

    Repeats(BackendCall call, Exchange exchange, Search search) {
        this.worker = call.worker;
        this.call = call;
        this.exchange = exchange;
        this.downstream = exchange.downstream;
        this.request = exchange.request;
        this.search = search;
    }

    void begin(Pool replayed) {
        pool = replayed;
        load = pool.live().load(worker);
        load.exchangeBegun();
        replays = 0;
        moves = 0;
        refusals = 0;
    }

    // ---- causes

    /** The backend's connection ended before the answer was complete, or the backend gave the request up. */
    public void onUpstreamLost(boolean answerBegun) {
        if (exchange.ageNanos() >= downstream.callNanos()) {
            call.fail(Failure.CALL_DEADLINE);
            return;
        }
        call.attempt.endLost(call.upstream(), answerBegun);
        if (call.tryDiscardTrial(Failure.ANSWER_CUT.word())) {
            return;
        }
        if (call.sent() && !answerBegun && (repeatable() || mayHaveCrossedClose()) && tryReplay()) {
            replay(call.attempt.endpoint());
        } else {
            call.fail(Failure.ANSWER_CUT);
        }
    }

    /** Sends the request again if its route retries this status and the retry budget has room. It never waits for that. */
    boolean tryRetry(int status) {
        Retries retries = policy();
        if (retries == null
                || !retries.covers(status)
                || !repeatable()
                || !tryCounted(replays < retries.count() && (holdsReplay || load.tryReplay()))) {
            return false;
        }
        holdsReplay = true;
        pool.counters().replays().increment();
        call.attempt.end(Attempt.End.COMPLETE, "retried_status");
        call.retryElsewhere();
        return true;
    }

    /** The endpoint has refused to begin with the request: that may go elsewhere, whatever its method, as long as all of it is here. */
    public void onUpstreamRefused() {
        call.attempt.end(Attempt.End.REFUSED, Failure.STREAM_REFUSED.word());
        if (tryRefusal()) {
            pool.counters().connectFailovers().increment();
            call.retryElsewhere();
        } else {
            call.fail(call.sentBody.whole() ? Failure.STREAM_REFUSED : Failure.TOO_LARGE_TO_RETRY);
        }
    }

    /**
     * The endpoint takes the request over HTTP/1.1 only, and has not begun with it: where both versions may be spoken it goes out once more,
     * as long as all of it is here.
     *
     * <p>Spec: RFC 9113 section 7.
     */
    public void onHttp1Required() {
        Endpoint endpoint = call.upstream().endpoint();
        if (!search.finder.tryHttp1(endpoint) || !tryRefusal()) {
            call.fail(Failure.HTTP1_REQUIRED);
            return;
        }
        call.attempt.end(Failure.HTTP1_REQUIRED);
        call.leaveUpstream();
        search.againOverHttp1(endpoint);
        call.sendRest();
    }

    /** Costs nothing of the budget, since the endpoint has done no work. */
    private boolean tryRefusal() {
        return call.sentBody.whole() && !call.receiver.sawInterim() && ++refusals <= MAX_REFUSALS;
    }

    /**
     * The endpoint is down and nothing has come of the answer: the request moves if it may, and has a better place. Otherwise it
     * goes on waiting, since the endpoint may have acted on it and may still answer.
     */
    public void onEndpointDown() {
        Endpoint down = call.attempt.endpoint();
        Pool current = search.activeVersion();
        boolean bound = call.bond.outcomeOrNull() == AffinityOutcome.KEPT && current.keeps(down);
        if (!bound && current.offers(other -> other != down && !search.hasTried(other))) {
            leaveDownEndpoint();
        } else if (recheck == null) {
            recheck = new Recheck();
            worker.setDeadline(recheck, RECHECK_NANOS);
        }
    }

    /** Moves the request if it may, even without a better place. */
    void leaveDownEndpoint() {
        move(call.attempt.endpoint(), "endpoint_down");
    }

    /** The connection is dead, and nothing has come of the response. The endpoint stays a candidate. */
    public void onConnectionDead() {
        move(null, "connection_dead");
    }

    /** As {@link #leaveDownEndpoint}, but the endpoint stays a candidate, and is not blamed for whatever follows. */
    public void onLinkDown(boolean responseBegun) {
        call.attempt.linkDown();
        if (!responseBegun) {
            move(null, "link_down");
        }
    }

    private void move(Endpoint left, String why) {
        if (call.sent() && repeatable() && (policy() != null ? tryReplay() : budgeted() && ++moves <= MAX_MOVES)) {
            call.attempt.end(Attempt.End.CANCELLED, why);
            replay(left);
        }
    }

    /**
     * Whether the request may be sent once more although an endpoint may have begun to act on it: it is idempotent, and has no
     * body or one that was kept whole.
     */
    private boolean repeatable() {
        if (!idempotent() || call.receiver.sawInterim()) {
            return false;
        }
        return policy() != null
                ? downstream.requestComplete() && call.sentBody.whole()
                : !call.sentBody.begun() && request.head().framing() == BodyFraming.NONE;
    }

    /** A backend may close an idle connection just as a request arrives. The rest of the body follows on the next one. */
    private boolean mayHaveCrossedClose() {
        return call.upstream().reused() && idempotent() && call.sentBody.whole() && !call.receiver.sawInterim();
    }

    /** Whether the request is sure to be retried if it crosses the close of an idle connection. */
    boolean survivesClose() {
        if (!idempotent() || (policy() != null && replays >= policy().count())) {
            return false;
        }
        RequestHead head = request.head();
        return head.framing() != BodyFraming.CHUNKED && head.contentLength() <= SentBody.MOST_BYTES;
    }

    boolean keepsBody() {
        return idempotent() && (policy() != null || call.upstream().reused());
    }

    private boolean idempotent() {
        if (!request.hasHead()) {
            return false;
        }
        return policy() == null || clientClosed
                ? request.head().method().idempotent()
                : policy().idempotent(request.head());
    }

    // ---- limits

    /** Whether a request whose connection was lost may be sent once more; it is, after {@link #replay}. */
    private boolean tryReplay() {
        if (policy() != null) {
            return tryCounted(replays < policy().count() && budgeted());
        }
        return budgeted() && ++replays <= MAX_REPLAYS;
    }

    /** The route's own limit on retries; null for none. */
    private Retries policy() {
        return request.plan().forwarding().retries();
    }

    private boolean tryCounted(boolean allowed) {
        policy().record(request, allowed, replays);
        if (allowed) {
            replays++;
        }
        return allowed;
    }

    private boolean budgeted() {
        return holdsReplay || load.mayWait();
    }

    /** Searches anew, at once or when the budget has room. {@code left} is as for {@link Search#leave}. */
    private void replay(Endpoint left) {
        call.leaveUpstream();
        search.leave(left);
        if (holdsReplay || load.tryReplay()) {
            onReplayRoom();
        } else {
            setWaiting(true);
            exchange.tap.waitFor("retry_budget", pool);
            pool.counters().replaysDelayed().increment();
            load.awaitReplay(this);
            exchange.arm(
                    Exchange.Wait.RETRY_BUDGET, pool.timeouts().connectBudget().toNanos());
        }
    }

    @Override
    public void onReplayRoom() {
        setWaiting(false);
        exchange.armRequestTimeout();
        holdsReplay = true;
        pool.counters().replays().increment();
        search.finder.idleAllowed = false;
        search.again();
        call.sendRest();
    }

    private void setWaiting(boolean now) {
        if (waiting != now) {
            waiting = now;
            pool.counters().replaysWaiting().add(now ? 1 : -1);
        }
    }

    /** There was no room in time. */
    void onDeadline() {
        pool.counters().replaysRefused().increment();
        call.fail(Failure.ANSWER_CUT);
    }

    void stopWaiting() {
        if (recheck != null) {
            worker.cancelDeadline(recheck);
            recheck = null;
        }
        if (waiting) {
            setWaiting(false);
            load.stopWaiting(this);
        }
    }

    void end() {
        load.exchangeEnded();
        giveBack();
    }

    /** Lets the next replay begin: what endpoints must be spared is many requests at once, not long answers. */
    void giveBack() {
        if (holdsReplay) {
            holdsReplay = false;
            load.replayEnded();
        }
    }

    private final class Recheck extends Deadline {
        @Override
        protected void onDeadline() {
            recheck = null;
            if (call.sent() && call.attempt.endpoint().outage().down()) {
                onEndpointDown();
            }
        }
    }
}
