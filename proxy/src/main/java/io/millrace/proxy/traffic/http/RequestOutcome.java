package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.pool.ClientCensus;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.millrace.proxy.stats.outcome.UsualTime;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.accesslog.Ending;
import io.millrace.proxy.traffic.client.ClientOutcome;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.Request;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides the {@link Outcome} of one request, and counts it once. A fetch or a mirrored request never begins here, so it
 * counts nowhere. An authentication subrequest shows only at its own pool and endpoint.
 *
 * <p>Threading: the worker of the client's connection. Reused for each request.
 */
@NullMarked
final class RequestOutcome {

    private final OutcomeCounts listener;
    private final DownstreamStream downstream;

    /** Null unless a request has yet to be counted. */
    private @Nullable Tally route;

    private @Nullable Pool pool;
    private @Nullable Endpoint endpoint;
    /** That of the fetch which this request waits for. */
    private @Nullable RequestOutcome fetch;

    /** Where the request counts as one whose client has left. */
    private @Nullable Endpoint withoutClientAt;

    /** Null unless the pool takes a census. */
    private ClientCensus.@Nullable Visit visit;

    private Cause cause = Cause.SERVED;
    private Cause counted = Cause.SERVED;
    private boolean gone;
    private long pathKind;
    private long begunNanos;
    private long waitingSinceNanos;
    private long sentNanos;

    RequestOutcome(OutcomeCounts listener, DownstreamStream downstream) {
        this.listener = listener;
        this.downstream = downstream;
    }

    void begin(Tally ofRoute, long kind, long nowNanos) {
        pathKind = kind;
        route = ofRoute;
        pool = null;
        endpoint = null;
        cause = Cause.SERVED;
        gone = false;
        visit = null;
        begunNanos = nowNanos;
        sentNanos = nowNanos;
        waitingSinceNanos = nowNanos;
    }

    void pool(Pool chosen) {
        pool = chosen;
    }

    void joinCensus(Pool of, Request request) {
        if (of.counters().census().get() != null) {
            visit = ClientCensus.Visit.of(
                    request.realClient().address().getAddress(), EndpointErrors.pathHash(request.head()));
        }
    }

    /** Lasts until {@link #attemptEnded}. */
    void continuesWithoutClient() {
        if (withoutClientAt == null && endpoint != null) {
            withoutClientAt = endpoint;
            endpoint.withoutClient().incrementAndGet();
        }
    }

    void attemptEnded() {
        if (withoutClientAt != null) {
            withoutClientAt.withoutClient().decrementAndGet();
            withoutClientAt = null;
        }
    }

    void endpoint(@Nullable Endpoint current) {
        attemptEnded();
        endpoint = current;
    }

    @Nullable
    Endpoint endpoint() {
        return fetch == null ? endpoint : fetch.endpoint;
    }

    void await(RequestOutcome ofFetch) {
        fetch = ofFetch;
    }

    void sending(Endpoint to, long nowNanos) {
        endpoint = to;
        sentNanos = nowNanos;
    }

    /** The time of an upload is not part of the wait, but the time in the queue before it is. */
    void uploaded(long nowNanos) {
        if (nowNanos - sentNanos > 0) {
            waitingSinceNanos += nowNanos - sentNanos;
            sentNanos = nowNanos;
        }
    }

    /** Errors are often fast, so only successes show what is usual. */
    void backendSucceeded(long nowNanos) {
        Endpoint from = endpoint();
        if (route != null && from != null && !gone) {
            route.usualTime().responded(from.tally().usualTime(), waitingSinceNanos, nowNanos);
            route.usualTime().respondedTo(pathKind, nowNanos - waitingSinceNanos);
        }
    }

    /** A gRPC server reports an error of its own. At the client's deadline it only does what the client is about to. */
    void grpcError(boolean statusSent, long nowNanos) {
        if (!atDeadline(nowNanos)) {
            cause = Cause.GRPC_ERROR;
        } else if (!statusSent) {
            cause = leaving(Ending.Phase.ANSWER_HEAD, nowNanos);
        }
    }

    void respondedLocally(LocalResponse response) {
        cause = response.cause();
        if (cause.outcome() != Outcome.SERVED) {
            // After an internal redirect, the endpoint has done its part.
            endpoint = null;
            fetch = null;
        }
    }

    /** The pool has done its part, and is not to blame for how the request ends. */
    void leavePool() {
        pool = null;
        endpoint = null;
        fetch = null;
    }

    void covered(Pool failing) {
        pool = failing;
        cause = Cause.STALE;
    }

    void failed(Failure why, Ending.Phase phase, boolean statusSent, long nowNanos) {
        if (why.by() == Ending.By.CLIENT) {
            cause = statusSent ? cause : leaving(phase, nowNanos);
            return;
        }
        boolean clientStoppedReading = why == Failure.STALLED && statusSent && downstream.backlogged();
        if (!clientStoppedReading) {
            cause = why.cause();
        }
    }

    /**
     * An HTTP/1 client has sent FIN, and the exchange goes on, as with {@code abort-on-close: off}. A late FIN counts now,
     * because the response may never come.
     */
    void inputEnded(Ending.Phase phase, long nowNanos) {
        gone = nowNanos - waitingSinceNanos >= UsualTime.MIN_WAIT_NANOS;
        Cause left = leaving(phase, nowNanos);
        if (left.outcome() == Outcome.ABANDONED) {
            count(left);
        }
    }

    void leftStalledBody() {
        count(Cause.STALLED_BODY);
    }

    private Cause leaving(Ending.Phase phase, long nowNanos) {
        if (route == null) {
            return cause;
        }
        Cause overdue = switch (phase) {
            case QUEUE -> Cause.QUEUED;
            case CONNECT -> Cause.SLOW_CONNECT;
            default -> pool == null ? Cause.SLOW_POLICY : Cause.SLOW_RESPONSE;
        };
        boolean sent = overdue.equals(Cause.SLOW_RESPONSE);
        if (sent && !downstream.requestComplete()) {
            return Cause.CANCELLED;
        }
        Endpoint at = sent ? endpoint() : null;
        UsualTime ofEndpoint = at == null ? null : at.tally().usualTime();
        UsualTime usual = route.usualTime();
        boolean abandoned = usual.left(ofEndpoint, waitingSinceNanos, atDeadline(nowNanos), nowNanos)
                && (ofEndpoint == null || !usual.excusesAsFirstPoll(ofEndpoint, pathKind, waitingSinceNanos, nowNanos));
        return abandoned ? overdue : Cause.CANCELLED;
    }

    /** The client's clock started a little earlier. */
    private boolean atDeadline(long nowNanos) {
        return nowNanos - begunNanos >= downstream.callNanos() / 10 * 9;
    }

    /** The request is over, or has become a tunnel. */
    void end(int status) {
        count(status >= 500 && cause.equals(Cause.SERVED) ? Cause.BACKEND_5XX : cause);
        fetch = null;
    }

    /** Valid after {@link #end}. */
    Cause counted() {
        return counted;
    }

    private void count(Cause result) {
        if (route != null) {
            counted = result;
            ClientOutcome.count(result, listener, route, pool, endpoint());
            if (visit != null && pool != null) {
                ClientCensus census = pool.counters().census().get();
                if (census != null) {
                    census.count(visit, result, route.usualTime().hasBeenQuick(pathKind));
                }
            }
            route = null;
        }
    }
}
