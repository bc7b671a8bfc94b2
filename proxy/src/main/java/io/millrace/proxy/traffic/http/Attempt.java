package io.millrace.proxy.traffic.http;

import static java.util.Objects.requireNonNull;

import io.millrace.healthcheck.outlier.Passage;
import io.millrace.healthcheck.slow.Sample;
import io.millrace.proxy.backend.overload.LearnedLimit;
import io.millrace.proxy.backend.pool.EndpointSlot;
import io.millrace.proxy.backend.pool.LoadReporter;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A request's visit to one endpoint, from the pick to the last byte. It alone reports to ejection ({@link Passage}),
 * overload control ({@link LoadReporter}, {@link RequestSampling}) and the tap's step, and it gives the endpoint's
 * response to the outcome and the metrics.
 *
 * <p>Threading: the worker of the client's connection. Reused for each attempt.
 */
@NullMarked
final class Attempt {

    /** A reused connection that closes this soon after a request was already closing. It exceeds a round trip. */
    private static final long CROSSING_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** How long a client must have sent nothing of its body for the backend to be right to close. */
    private static final long STALLED_UPLOAD_NANOS = TimeUnit.SECONDS.toNanos(1);

    enum End {
        /** The endpoint has done its part. Its status says how well. */
        COMPLETE,
        /** The client or this node has ended it. */
        CANCELLED,
        /** The connect failed, the connection was lost, or the response was invalid. */
        FAILED,
        /** An HTTP/2 endpoint did not begin the request. */
        REFUSED,
        TIMED_OUT,
        /** The endpoint stopped sending the body. */
        STALLED
    }

    private enum State {
        ENDED,
        SENDING,
        WAITING,
        RECEIVING
    }

    final RequestSampling sampling;
    private final Passage passage = new Passage();
    private final LoadReporter load = new LoadReporter();
    private final BackendCall call;
    private final Exchange exchange;
    private State state = State.ENDED;
    private @Nullable Endpoint endpoint;

    Attempt(BackendCall call, Exchange exchange) {
        this.call = call;
        this.exchange = exchange;
        this.sampling = new RequestSampling(call, exchange);
    }

    /** {@code kind} is 0 in a pool without {@code overload}. */
    void begin(Endpoint picked, @Nullable EndpointSlot slot, long kind, long nowNanos) {
        assert state == State.ENDED;
        state = State.SENDING;
        endpoint = picked;
        exchange.recorder.attempt(picked);
        exchange.tap.attempt(call.pool(), picked, sampling.isTrial());
        passage.begin(picked.traffic(), call.worker.index(), nowNanos);
        if (kind != 0) {
            load.begin(call.pool(), picked, slot, kind, nowNanos);
        }
    }

    /** The endpoint that was picked last. */
    Endpoint endpoint() {
        return requireNonNull(endpoint);
    }

    /** The head goes out. It is the whole request if that is {@code complete}. */
    void connected(boolean complete, long nowNanos) {
        passage.sent(nowNanos);
        passage.requests(EndpointErrors.pathHash(call.head()));
        exchange.recorder.sending(endpoint(), nowNanos);
        exchange.tap.connected();
        load.onConnected(nowNanos);
        if (complete) {
            sent(nowNanos);
        }
    }

    /** The endpoint has the whole request. */
    void sent(long nowNanos) {
        passage.sent(nowNanos);
        if (state == State.SENDING) {
            state = State.WAITING;
            sampling.onSent(nowNanos);
        }
    }

    void responded(ResponseHead head, long nowNanos) {
        state = State.RECEIVING;
        long sentNanos = passage.sentNanos();
        passage.responded(head.status(), head.status() >= 500 && sampling.sticky(), nowNanos);
        endpoint().answered(sentNanos);
        exchange.course().answered(head.status(), sentNanos, nowNanos);
        int status = judge(head.status(), EndpointErrors.grpcStatus(head), false, nowNanos);
        if (status < 400) {
            passage.succeeded(nowNanos);
            exchange.recorder.outcome.backendSucceeded(nowNanos);
        }
        load.onResponse(status, sentNanos, nowNanos);
        sampling.onResponse(head, status, sentNanos, nowNanos);
    }

    void trailers(byte[] lines, int length) {
        if (state == State.RECEIVING) {
            judge(exchange.course().status(), EndpointErrors.grpcStatus(lines, length), true, call.worker.nowNanos());
        }
    }

    /** Counts an error. Returns the HTTP status, or the equivalent of a gRPC error. */
    private int judge(int httpStatus, int grpcStatus, boolean headSent, long nowNanos) {
        exchange.tap.responded(httpStatus, grpcStatus);
        int status = httpStatus < 400 && grpcStatus > 0 ? EndpointErrors.httpStatus(grpcStatus) : httpStatus;
        // A server with an empty document root returns 404. Errors that clients cause cancel out between endpoints,
        // except in a pool that hashes.
        if (status >= 500 || (status >= 400 && call.pool().keyRuleOrNull() == null)) {
            passage.countError();
        }
        passage.judged(status);
        if (status >= 500 && httpStatus < 400) {
            exchange.recorder.outcome.grpcError(headSent, nowNanos);
            sampling.onUnserved(status);
        }
        return status;
    }

    /** The network path has failed, so the endpoint is not to blame for whatever follows. */
    void linkDown() {
        passage.excuse();
        // As for a client error, the sample counts neither way.
        sampling.endSample(400);
    }

    /** The client may have left while the attempt goes on, as for the cache. */
    void clientGone() {
        if (state == State.WAITING && exchange.ageNanos() >= LearnedLimit.MIN_PATIENCE_NANOS) {
            sampling.endSample(0);
            load.onUnanswered(passage.sentNanos(), call.worker.nowNanos());
        }
    }

    /**
     * Ends with the loss of its connection. No client may take an endpoint away from the others, so a new connection that
     * is reset counts as refused only if the endpoint serves no other request meanwhile, and fails on several paths.
     */
    void endLost(UpstreamStream upstream, boolean responseBegun) {
        long nowNanos = call.worker.nowNanos();
        boolean crossed = !responseBegun && upstream.reused() && nowNanos - passage.sentNanos() <= CROSSING_NANOS;
        boolean uploadStalled = !exchange.downstream.requestComplete()
                && exchange.quietNanos() >= STALLED_UPLOAD_NANOS
                && !upstream.blocked();
        boolean blamed = !crossed && !uploadStalled && !upstream.endedForClients();
        boolean reset = !responseBegun && !upstream.reused() && upstream.broken() && !passage.othersWereAnswered();
        end(blamed ? End.FAILED : End.CANCELLED, Failure.ANSWER_CUT.word());
        if (blamed && reset && !endpoint().traffic().failsOnOnePath()) {
            endpoint().unreachable("reset before the first byte", nowNanos);
        }
    }

    /** Ends with a failure of the request. */
    void end(Failure failure) {
        End why = switch (failure) {
            case BAD_ANSWER -> End.FAILED;
            case HEAD_TOO_LATE -> End.TIMED_OUT;
            case REQUEST_TIMEOUT -> tookMostOfTimeout() ? End.TIMED_OUT : End.CANCELLED;
            case STALLED -> state == State.RECEIVING && owesBody() ? End.STALLED : End.CANCELLED;
            default -> End.CANCELLED;
        };
        end(why, failure.word());
    }

    private boolean tookMostOfTimeout() {
        return state != State.RECEIVING
                && exchange.downstream.requestComplete()
                && passage.ageNanos(call.worker.nowNanos()) >= exchange.requestNanos() / 2;
    }

    /** Whether the client has been waiting for the next byte of a body of known length. */
    boolean stalled() {
        return state == State.RECEIVING
                && call.answering()
                && exchange.body() == ResponseBody.SIZED
                && owesBody()
                && exchange.quietNanos() >= Sample.LATE_NANOS * 3 / 4;
    }

    /** A stream may be quiet, and any response may wait for the client. */
    private boolean owesBody() {
        return exchange.body() != ResponseBody.STREAM && call.sender.sentAll() && exchange.responder.awaitsSource();
    }

    /** Only the first end counts. A tap shows {@code failure}. */
    void end(End why, @Nullable String failure) {
        if (state == State.ENDED) {
            return;
        }
        boolean unanswered = state == State.WAITING;
        if (why == End.CANCELLED && stalled()) {
            sampling.onUnserved(0);
        } else if (why != End.COMPLETE && why != End.CANCELLED) {
            sampling.onUnserved(why == End.REFUSED ? 503 : 502);
        }
        state = State.ENDED;
        switch (why) {
            case COMPLETE -> {}
            case CANCELLED -> {
                if (exchange.bodyStalled()) {
                    passage.countError();
                }
            }
            case FAILED -> passage.failed(call.worker.nowNanos());
            case REFUSED, STALLED -> passage.countError();
            case TIMED_OUT -> onTimeout(unanswered, call.worker.nowNanos());
        }
        // A trial is given up long before its client would leave.
        if (unanswered && sampling.discardableTrial() == null) {
            load.onUnanswered(passage.sentNanos(), call.worker.nowNanos());
        }
        passage.end();
        load.end();
        sampling.endSample(why == End.COMPLETE && !unanswered ? 200 : 0);
        exchange.tap.finishStep(failure);
    }

    /** With {@code overload}, a request that only waited behind others does not count towards an ejection. */
    private void onTimeout(boolean unanswered, long nowNanos) {
        boolean sampled = unanswered && call.pool().samplerOrNull() != null;
        if (sampled && (endpoint().learnedLimit().backlogged(nowNanos) || passage.othersWereAnswered())) {
            passage.countError();
        } else {
            passage.failed(nowNanos);
        }
    }
}
