package io.millrace.healthcheck.outlier;

/**
 * One exchange or connection on its way through an endpoint, as {@link Traffic} counts it; reused for the next one.
 *
 * <p>Threading: the event loop whose stripe it was begun with. It takes no lock and allocates nothing.
 * <br>Time: instants are arguments, of the same clock as those of {@link Traffic}.
 */
public final class Passage {

    /*
     *   OVER --begin--> WAITING --answered--> ANSWERED --end--> OVER
     *                    | ^ |                   |
     *                    | +-+ sent              +--failed--> OVER    the answer was cut off: it counts as failure only
     *                    +--failed--> OVER
     *                    +--end-----> OVER       nobody wanted the answer any more: no news of the endpoint
     */
    private enum State {
        OVER,
        WAITING,
        ANSWERED
    }

    private State state = State.OVER;
    private Traffic traffic;
    private Stripe stripe;
    private Answer answer;
    private long begunNanos;
    private long sentNanos;
    private int path;
    private boolean errorCounted;
    private boolean excused;
    private boolean clientError;

    /** Something is on its way to the endpoint: a connect, or a request on a connection that was there. */
    public void begin(Traffic through, int stripeIndex, long nowNanos) {
        assert state == State.OVER;
        state = State.WAITING;
        traffic = through;
        stripe = through.stripe(stripeIndex, nowNanos);
        begunNanos = nowNanos;
        sentNanos = nowNanos;
        path = FailedPaths.ANY_PATH;
        errorCounted = false;
        excused = false;
        stripe.add(Stripe.IN_FLIGHT, 1);
        if (stripe.read(Stripe.WAITING) == 0) {
            stripe.set(Stripe.WAITING_SINCE, nowNanos);
        }
        stripe.add(Stripe.WAITING, 1);
    }

    /** Goes on with a connection that another process has opened: it is in flight, but no news of the endpoint. */
    public void resume(Traffic through, int stripeIndex, long nowNanos) {
        assert state == State.OVER;
        state = State.ANSWERED;
        answer = null;
        traffic = through;
        stripe = through.stripe(stripeIndex, nowNanos);
        begunNanos = nowNanos;
        sentNanos = nowNanos;
        errorCounted = false;
        excused = false;
        stripe.add(Stripe.IN_FLIGHT, 1);
    }

    /** From here on it is the endpoint that takes time, and no longer the connect or the rest of the request. */
    public void sent(long nowNanos) {
        sentNanos = nowNanos;
    }

    /** The network path has failed, so {@link #failed} will not count against the endpoint. */
    public void excuse() {
        excused = true;
    }

    /**
     * Names the request's path, once the endpoint has been reached. Failures on a single path move no traffic to another tier;
     * a failure without a path always counts against the endpoint itself.
     *
     * @param pathHash any hash that is equal for equal paths
     */
    public void requests(int pathHash) {
        path = pathHash == FailedPaths.ANY_PATH ? 1 : pathHash;
    }

    public long sentNanos() {
        return sentNanos;
    }

    /** How long ago it began; without meaning once over. */
    public long ageNanos(long nowNanos) {
        return nowNanos - begunNanos;
    }

    /** Whether the endpoint has answered somebody since the request was sent. */
    public boolean othersWereAnswered() {
        return traffic.answeredSince(sentNanos);
    }

    /** As {@link #answered}, for an HTTP status. {@code sticky} is whether the client chose the endpoint. */
    public void responded(int status, boolean sticky, long nowNanos) {
        answered(Answer.ofStatus(status), status, sticky, nowNanos);
    }

    /** The endpoint's answer begins, or its connection came about where that is all there is to see. */
    public void answered(Answer kind, long nowNanos) {
        answered(kind, 0, false, nowNanos);
        if (kind == Answer.OK) {
            succeeded(nowNanos);
        }
    }

    /** Counts the latency after {@link #responded}, but not for an error: quick errors would make others look slow. */
    public void succeeded(long nowNanos) {
        if (traffic.countsLatencies) {
            stripe.countLatency(nowNanos - sentNanos);
        }
    }

    private void answered(Answer kind, int status, boolean sticky, long nowNanos) {
        assert state == State.WAITING;
        state = State.ANSWERED;
        answer = kind;
        stripe.add(Stripe.WAITING, -1);
        stripe.set(Stripe.ANSWERED_AT, nowNanos);
        stripe.countOutcome();
        if (kind != Answer.GATEWAY_FAILURE && traffic.estimating()) {
            stripe.estimateAnswer(nowNanos - sentNanos, nowNanos);
        }
        count(kind, status, sticky, nowNanos);
    }

    /**
     * Counts it in {@link Traffic#errorRate} but not towards ejection, as for a gRPC error behind a status of 200. Failures
     * are counted there without this call. No effect the second time, or on one that is over.
     */
    public void countError() {
        if (state == State.OVER || errorCounted) {
            return;
        }
        errorCounted = true;
        if (state == State.WAITING) {
            stripe.countOutcome();
        }
        stripe.countError();
    }

    /** Its final status, or the equivalent of its gRPC status. A client's error counts as neither served nor unserved. */
    public void judged(int status) {
        clientError = status >= 400 && status < 500 && status != 429;
    }

    private void count(Answer kind, int status, boolean sticky, long nowNanos) {
        switch (kind) {
            case OK -> {
                stripe.add(Stripe.OK, 1);
                stripe.add(Stripe.WAITED, nowNanos - begunNanos);
                stripe.noteSuccess(nowNanos - sentNanos, nowNanos);
                traffic.noteOk(path);
            }
            case GATEWAY_FAILURE -> {
                stripe.add(Stripe.GATEWAY_FAILURES, 1);
                if (traffic.estimating()) {
                    stripe.estimateFailure(nowNanos - sentNanos, nowNanos);
                }
                countError();
                traffic.failedStatus = status;
                traffic.failedSession = sticky;
                traffic.noteGatewayFailure(path, nowNanos);
            }
            case APP_FAILURE -> {
                stripe.add(Stripe.APP_FAILURES, 1);
                countError();
                traffic.noteAppFailure(path, nowNanos);
            }
        }
    }

    /** The endpoint failed it: refused, reset, too late, or no answer that can be passed on. It is over. */
    public void failed(long nowNanos) {
        if (excused) {
            end();
            return;
        }
        if (state == State.ANSWERED && answer == Answer.OK) {
            stripe.add(Stripe.OK, -1);
        }
        boolean counted = state == State.ANSWERED && answer != Answer.OK;
        if (state != State.OVER && !counted) {
            count(Answer.GATEWAY_FAILURE, 0, false, nowNanos);
        }
        end();
    }

    /** It is over, and what is to be said of the endpoint has been said. No effect on one that is over. */
    public void end() {
        if (state == State.OVER) {
            return;
        }
        if (state == State.WAITING) {
            stripe.add(Stripe.WAITING, -1);
        }
        stripe.add(Stripe.IN_FLIGHT, -1);
        if (!clientError) {
            stripe.add(Stripe.ENDED, 1);
            stripe.add(Stripe.SERVED, state == State.ANSWERED && !errorCounted ? 1 : 0);
        }
        clientError = false;
        state = State.OVER;
        traffic = null;
        stripe = null;
    }
}
