package io.millrace.proxy.traffic.http;

import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.Refusal;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Takes the backend's response to a {@link BackendCall}: interim heads, a protocol switch, or the final head and the
 * body, which go on to the {@link Responder}.
 *
 * <p>Threading: the worker of the client's connection.
 */
@NullMarked
public final class ResponseReceiver {

    /** A response up to this size is over too soon for a disconnect to look for it. */
    private static final int BRIEF_BYTES = 64 * 1024;

    /** 1xx responses that one request may get; more are an attack or a loop. */
    private static final int MAX_INTERIM_ANSWERS = 16;

    private final BackendCall call;
    private final Exchange exchange;
    private final DownstreamStream downstream;
    private final Request request;
    private final ExchangeRecorder recorder;
    private final Responder responder;

    private int interimAnswers;

    ResponseReceiver(BackendCall call, Exchange exchange) {
        this.call = call;
        this.exchange = exchange;
        this.downstream = exchange.downstream;
        this.request = exchange.request;
        this.recorder = exchange.recorder;
        this.responder = exchange.responder;
    }

    void begin() {
        interimAnswers = 0;
    }

    /** Whether the backend has sent a 1xx response, which rules out a retry. */
    boolean sawInterim() {
        return interimAnswers > 0;
    }

    /**
     * Whether {@code response} must wait for the rest of the request's body. A tunnel starts behind the whole body;
     * and a step of a login must leave both connections usable for the next one.
     */
    public boolean mustAwaitBody(ResponseHead response) {
        if (call.sender.sentAll()) {
            return false;
        }
        boolean loginContinues = response.challengesConnection() && response.reusable() && call.logsIn();
        return response.status() == 101
                ? call.upgradeRequested()
                : loginContinues && !request.head().expectContinue();
    }

    /** An interim or final head; {@code rest} is what came behind it, which only a 101 needs. Returns whether reading goes on here. */
    public boolean onResponseHead(ResponseHead response, BodyFraming framing, @Nullable ByteBuf rest) {
        exchange.moved();
        if (response.status() == 101) {
            return switchProtocols(response, Objects.requireNonNull(rest));
        }
        if (response.status() < 200) {
            return passInterim(response);
        }
        if (call.upgradeRequested()
                && response.status() < 300
                && downstream.spoken().multiplexed()) {
            // The client would take this for an open tunnel (RFC 8441 section 5). The endpoint is not to blame.
            call.attempt.end(Attempt.End.CANCELLED, Failure.BAD_ANSWER.word());
            call.fail(Failure.BAD_ANSWER);
            return false;
        }
        long nowNanos = call.worker.nowNanos();
        call.attempt.responded(response, nowNanos);
        TrialAttempt trial = call.attempt.sampling.discardableTrial();
        if (trial != null) {
            return trial.onHead(response, framing);
        }
        return !call.repeats.tryRetry(response.status()) && passHead(response, framing, nowNanos);
    }

    private boolean passHead(ResponseHead response, BodyFraming framing, long nowNanos) {
        call.onAnswering();
        responder.buffer(response);
        if (!exchange.sendHead(response, framing, bind(response, nowNanos))) {
            exchange.complete(false, null, 0);
            return false;
        }
        call.sentBody.drop();
        if (!responder.redirects()) {
            boolean streamed = framing == BodyFraming.LENGTH
                    ? response.contentLength() > BRIEF_BYTES
                    : framing != BodyFraming.NONE;
            exchange.giveBackHead(streamed);
        }
        call.repeats.giveBack();
        return true;
    }

    /** Ties the client's session to the endpoint. Returns the value of the affinity cookie to set, or null. */
    private byte @Nullable [] bind(ResponseHead response, long nowNanos) {
        if (call.attempt.sampling.keepsSession()) {
            return null;
        }
        byte[] cookie = call.bond.answeredOrNull(
                response, call.upstream().endpoint(), request.client().secure(), nowNanos);
        recorder.affinity(call.bond.outcomeOrNull());
        return cookie;
    }

    private boolean passInterim(ResponseHead response) {
        if (++interimAnswers > MAX_INTERIM_ANSWERS) {
            call.fail(Failure.BAD_ANSWER);
            return false;
        }
        if (request.head().minorVersion() > 0 && call.attempt.sampling.discardableTrial() == null) {
            responder.sendInterim(response);
        }
        return true;
    }

    private boolean switchProtocols(ResponseHead response, ByteBuf rest) {
        if (!call.upgradeRequested() || !response.hasUpgradeHeader() || !call.sender.sentAll()) {
            call.fail(Failure.BAD_ANSWER);
            return false;
        }
        long nowNanos = call.worker.nowNanos();
        call.attempt.responded(response, nowNanos);
        recorder.upgraded();
        responder.editUpgrade(response, bind(response, nowNanos));
        UpstreamStream switched = call.takeUpstream();
        exchange.release(true);
        downstream.answerSwitched(
                response,
                switched.detach(),
                switched.inputHasEnded(),
                rest,
                request.plan().forwarding().timeouts().tunnelIdleNanos(call.pool()));
        return false;
    }

    /** The next {@code bytes} of the response's body in {@code source}, which remains the caller's. */
    public void onResponseData(ByteBuf source, int bytes) {
        exchange.moved();
        TrialAttempt trial = call.attempt.sampling.discardableTrial();
        if (trial != null) {
            trial.onData(source, bytes);
        } else {
            responder.data(source, bytes);
        }
    }

    /** Lets the next {@code bytes} of the response's body come straight from {@code source}, where that is possible. */
    public void spliceResponse(TcpSocket source, long bytes) {
        if (call.attempt.sampling.discardableTrial() == null) {
            responder.splice(source, bytes);
        }
    }

    /** Counts body bytes that the kernel has spliced. */
    public void onResponseSpliced(long bytes) {
        exchange.moved();
        recorder.sent(bytes);
    }

    public void onSpliceTurnEnd() {
        responder.onSpliceTurnEnd();
    }

    /** Whether the client's side has no room for more of the response. */
    public boolean downstreamFull() {
        return call.attempt.sampling.discardableTrial() == null && responder.full();
    }

    public void onResponseReadComplete() {
        responder.flush();
    }

    /** The response is complete. {@code reusable} says whether the backend keeps its connection. */
    public void onResponseEnd(byte @Nullable [] trailers, int trailersLength, boolean reusable) {
        TrialAttempt trial = call.attempt.sampling.discardableTrial();
        if (trial != null && !passTrial(trial)) {
            return;
        }
        if (trailers != null) {
            call.attempt.trailers(trailers, trailersLength);
        }
        // A private connection enters no pool, so neither its PROXY header nor a refused upgrade can affect another
        // client.
        boolean poolable = !call.pool().config().upstream().identifiesClient() && !call.upgradeRequested();
        boolean reuse = reusable
                && call.sender.sentAll()
                && (poolable || call.upstream().ownershipOrNull() != null);
        exchange.complete(reuse, trailers, trailersLength);
    }

    /** Sends the response that a trial has held back. Returns whether its end is to follow. */
    private boolean passTrial(TrialAttempt trial) {
        TrialAttempt.Held held = trial.onEnd();
        if (held == null) {
            return false;
        }
        call.attempt.sampling.closeTrial();
        try {
            if (!passHead(held.head(), held.framing(), call.worker.nowNanos())) {
                return false;
            }
            if (call.answering() && held.body().isReadable()) {
                responder.data(held.body(), held.body().readableBytes());
            }
            return call.answering();
        } finally {
            held.body().release();
        }
    }

    /** The backend's response broke a rule of the grammar. */
    public void onResponseRefused(Refusal refusal) {
        recorder.badResponse(refusal, call.upstream());
        call.fail(Failure.BAD_ANSWER);
    }

    /** A second response follows this one on a reused connection, so this one may belong to an earlier request. */
    public void onSurplus() {
        call.fail(Failure.BAD_ANSWER);
    }
}
