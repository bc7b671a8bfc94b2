package io.millrace.proxy.traffic.http;

import io.millrace.healthcheck.outlier.Answer;
import io.millrace.healthcheck.outlier.Passage;
import io.millrace.proxy.backend.pool.KeyRule;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.accesslog.AccessRecord;
import io.millrace.proxy.traffic.accesslog.Ending.By;
import io.millrace.proxy.traffic.accesslog.Ending.Phase;
import io.millrace.proxy.traffic.l4.Relay;
import io.millrace.proxy.traffic.policy.Forwarding;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.Retries;
import io.millrace.proxy.traffic.policy.RouteTimeouts;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.Refusal;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The backend half of an {@link Exchange}: sends the request to an endpoint of a pool, retries it where that is safe, and
 * passes the response to the {@link Responder}.
 *
 * <p>Its {@link Search} finds a connection, which it owns until the response is complete. Its {@link Repeats} limit the
 * retries. Reused for each request.
 *
 * <p>Threading: the worker of the client's connection.
 */
@NullMarked
final class BackendCall {

    /*
     *   IDLE ──begin──> SEARCHING ──found──> SENT ──final head──> ANSWERING ──stop──> IDLE
     *                       ^──────retry──────┘
     */
    private enum State {
        IDLE,
        SEARCHING,
        SENT,
        ANSWERING
    }

    /** 1xx responses that one request may get; more are an attack or a loop. */
    private static final int MAX_INTERIM_ANSWERS = 16;

    private final HttpWorker http;
    private final Worker worker;
    private final Exchange exchange;
    private final DownstreamStream downstream;
    private final Request request;
    private final ExchangeRecorder recorder;
    private final Responder responder;
    private final Passage passage = new Passage();
    private final SentBody sentBody = new SentBody();
    private final Bond bond;
    private final Search search;
    private final Repeats repeats;

    private State state = State.IDLE;
    private @Nullable Pool pool;
    private @Nullable UpstreamStream upstream;
    private int interimAnswers;
    private boolean upgradeRequested;

    BackendCall(
            HttpWorker http,
            Exchange exchange,
            DownstreamStream downstream,
            Request request,
            ExchangeRecorder recorder,
            Responder responder) {
        this.http = http;
        this.worker = http.worker();
        this.exchange = exchange;
        this.downstream = downstream;
        this.request = request;
        this.recorder = recorder;
        this.responder = responder;
        this.bond = new Bond(worker);
        this.search = new Search(http, this, passage, bond);
        this.repeats = new Repeats(worker, this, search);
    }

    private Pool pool() {
        return Objects.requireNonNull(pool);
    }

    private UpstreamStream upstream() {
        return Objects.requireNonNull(upstream);
    }

    // ---- finding a connection

    boolean hasSession(Pool candidate) {
        return bond.hasSession(candidate, request.head(), request.client(), worker.nowNanos());
    }

    void begin(Pool chosen, long nowNanos) {
        RequestHead head = request.head();
        pool = chosen;
        state = State.SEARCHING;
        upgradeRequested = head.upgradeRequested();
        interimAnswers = 0;
        recorder.pool(chosen);
        sentBody.begin();
        long key = readAffinity(chosen, nowNanos);
        request.plan().forwarding().edit(request);
        chosen.load(worker).exchangeBegun();
        repeats.begin(chosen, request);
        search.begin(chosen, key, exchange.settings(), request.client(), nowNanos);
    }

    /** Finds the client's sticky session, and returns the request's key for a pool that hashes. */
    private long readAffinity(Pool chosen, long nowNanos) {
        RequestHead head = request.head();
        KeyRule rule = chosen.keyRuleOrNull();
        long key = rule == null ? 0 : RequestKey.of(rule, head, request.client());
        bond.read(chosen, head, request.client(), nowNanos);
        if (request.trusted()) {
            bond.readForwarded(head);
        }
        return key;
    }

    /** A reload has replaced the pool while the request was queued. */
    void moveTo(Pool current) {
        pool().load(worker).exchangeEnded();
        current.load(worker).exchangeBegun();
        pool = current;
        recorder.pool(current);
        bond.end();
        search.usePool(current, readAffinity(current, worker.nowNanos()));
    }

    /** Whether the request waits for an endpoint below its limit. */
    boolean queued() {
        return state == State.SEARCHING && search.queued();
    }

    /** When the request arrived. A retry does not change it. */
    long arrivedNanos() {
        return exchange.begunNanos();
    }

    /** Sets the exchange's deadline, for a wait during the search. */
    void arm(long delayNanos) {
        exchange.arm(delayNanos);
    }

    boolean toHead() {
        return responder.toHead();
    }

    /** What the request is known by wherever it goes. */
    Marks marks() {
        return recorder.marks();
    }

    /** Whether the request opens a WebSocket, which not every connection of HTTP/2 can carry. */
    boolean opensWebSocket() {
        return upgradeRequested && WebSocketHandshake.acceptOrNull(request.head()) != null;
    }

    /** Whether the request has credentials that authenticate the backend connection, which therefore must not be shared. */
    boolean logsIn() {
        return request.head().connectionAuth();
    }

    /** Ties {@code connection} to this exchange's client connection. */
    PrivateUpstream own(PrivateUpstream.Connection connection) {
        return new PrivateUpstream(downstream.privateUpstreams(), connection);
    }

    /** Takes an idle connection to the pool that belongs to this client; null if there is none. */
    @Nullable
    PrivateUpstream takePrivateOrNull() {
        return downstream.privateUpstreams().take(pool(), logsIn(), downstream.spoken() == AccessRecord.Spoken.HTTP_2);
    }

    /** Whether the request asks for an upgrade that only HTTP/1.1 can express. */
    boolean upgradesOverHttp1() {
        return upgradeRequested && !opensWebSocket();
    }

    /** Whether the request is one of gRPC, which there is none of over HTTP/1.1. */
    boolean speaksGrpc() {
        return FieldLines.isGrpc(request.head());
    }

    /** A connection is begun. */
    void onConnecting(Endpoint endpoint, long nowNanos) {
        recorder.connecting(endpoint, nowNanos);
    }

    /** Who has the request now; null for nobody. */
    @Nullable
    Endpoint endpointOrNull() {
        return upstream == null ? null : upstream.endpoint();
    }

    /** It goes on at another endpoint, or over another connection. */
    void noteRetry() {
        recorder.course().retried();
    }

    /** Whether the head may go over {@code connection}, which others share. */
    boolean headFits(Http2Upstream connection) {
        return http.http2Requests()
                .fits(
                        request.head(),
                        exchange.settings().forwarded(),
                        request.trusted(),
                        request.client(),
                        connection,
                        marks());
    }

    /** The search has found a way: the request's head goes out over it, not flushed yet. */
    void onFound(UpstreamStream taken) {
        search.endRetry();
        upstream = taken;
        state = State.SENT;
        passage.requests(EndpointErrors.pathHash(request.head()));
        recorder.sending(taken.endpoint(), passage.sentNanos());
        taken.begin(this, request.head(), exchange.settings().forwarded(), request.trusted(), request.client());
        if (sentBody.begun()) {
            sentBody.repeat(taken, worker.allocator());
        }
        exchange.armIdle();
    }

    /** The search has come to something in a turn of its own: if that is a way, what has come of the request since goes out. */
    void sendRest() {
        if (state == State.SENT) {
            downstream.resumeRequest();
            flushRequest();
        }
    }

    // ---- the request body

    /**
     * Whether the request body may arrive at any rate, bounded only by the stream idle timeout: after the response has begun, and
     * for gRPC. Any client can claim gRPC, so the backend has to speak HTTP/2 as well.
     */
    boolean exemptFromBodyRate() {
        return switch (state) {
            case IDLE -> exchange.respondsLocally() || (request.hasHead() && speaksGrpc());
            case SEARCHING -> speaksGrpc();
            case SENT -> speaksGrpc() && upstream instanceof Http2UpstreamStream;
            case ANSWERING -> true;
        };
    }

    /** Whether {@link #requestData} may be called now; if not, the downstream's {@code resumeRequest} follows. */
    boolean wantsRequestData() {
        return upstream != null && upstream.writable();
    }

    /** Whether {@link #requestEnd} may be called now: an end waits for no room, only for somebody to tell it to. */
    boolean takesRequestEnd() {
        return upstream != null;
    }

    /** The next {@code bytes} of the request's body in {@code source}, which remains the caller's. */
    void requestData(ByteBuf source, int bytes) {
        exchange.moved();
        recorder.received(bytes);
        Forwarding policies = request.plan().forwarding();
        if (policies.bodyLimit() != null
                && policies.bodyLimit().rejects(request, recorder.course().bytesIn())) {
            source.skipBytes(bytes);
            fail(Failure.BODY_TOO_LARGE);
            return;
        }
        if (upstream().mayRefuse() || keepsBodyForRetries()) {
            sentBody.add(source, bytes);
        } else {
            sentBody.pass();
        }
        upstream().requestData(source, bytes);
    }

    /** Lets the next {@code bytes} of the request's body come straight from {@code source}, where that is possible. */
    void spliceRequest(TcpSocket source, long bytes) {
        if (upstream != null) {
            sentBody.pass();
            upstream().spliceRequest(source, bytes);
        }
    }

    /** Bytes of the request's body have left inside the kernel. */
    void requestSpliced(long bytes) {
        exchange.moved();
        recorder.received(bytes);
    }

    /** Whether bytes of the request wait for the backend to take them. */
    boolean requestBlocked() {
        return upstream != null && upstream.blocked();
    }

    /** The request is complete. */
    void requestEnd(byte @Nullable [] trailers, int trailersLength) {
        if (trailers == null) {
            sentBody.end();
        } else {
            sentBody.pass();
        }
        upstream().requestEnd(trailers, trailersLength);
        passage.sent(worker.nowNanos());
        exchange.armIdle();
    }

    void flushRequest() {
        if (upstream != null) {
            upstream().flush();
        }
    }

    void onUpstreamWritable() {
        exchange.moved();
        downstream.resumeRequest();
    }

    // ---- the response

    /**
     * Whether {@code response} must wait for the rest of the request's body. A tunnel starts behind the whole body; and a
     * step of a login must leave both connections usable for the next one.
     */
    boolean mustAwaitBody(ResponseHead response) {
        if (downstream.requestComplete()) {
            return false;
        }
        boolean loginContinues = response.challengesConnection() && response.reusable() && logsIn();
        return response.status() == 101
                ? upgradeRequested
                : loginContinues && !request.head().expectContinue();
    }

    /** An interim or final head from the backend; {@code rest} is what came behind it. Returns whether reading goes on here. */
    boolean onResponseHead(ResponseHead response, BodyFraming framing, ByteBuf rest) {
        exchange.moved();
        if (response.status() == 101) {
            return switchProtocols(response, rest);
        }
        if (response.status() < 200) {
            return passInterim(response);
        }
        if (upgradeRequested && response.status() < 300 && downstream.spoken() == AccessRecord.Spoken.HTTP_2) {
            // The client would take this for an open tunnel (RFC 8441 section 5). The endpoint is not to blame.
            passage.end();
            fail(Failure.BAD_ANSWER);
            return false;
        }
        noteAnswer(response);
        if (tryRetry(response.status())) {
            return false;
        }
        state = State.ANSWERING;
        exchange.armIdle();
        if (!responder.sendHead(response, framing, bind(response))) {
            exchange.complete(false, null, 0);
            return false;
        }
        sentBody.drop();
        exchange.giveBackHead();
        repeats.giveBack();
        return true;
    }

    private void noteAnswer(ResponseHead response) {
        int status = response.status();
        long nowNanos = worker.nowNanos();
        passage.answered(Answer.ofStatus(status), nowNanos);
        if (EndpointErrors.isError(response, pool().keyRuleOrNull() == null)) {
            passage.countError();
        }
        recorder.course().answered(status, passage.sentNanos(), nowNanos);
        upstream().endpoint().answered(passage.sentNanos());
    }

    /** Ties the client's session to the endpoint. Returns the value of the affinity cookie to set, or null. */
    private byte @Nullable [] bind(ResponseHead response) {
        byte[] cookie = bond.answeredOrNull(
                response, upstream().endpoint(), request.client().secure(), worker.nowNanos());
        recorder.affinity(bond.outcomeOrNull());
        return cookie;
    }

    private boolean passInterim(ResponseHead response) {
        if (++interimAnswers > MAX_INTERIM_ANSWERS) {
            fail(Failure.BAD_ANSWER);
            return false;
        }
        if (request.head().minorVersion() > 0) {
            downstream.answerInterim(response);
        }
        return true;
    }

    private boolean switchProtocols(ResponseHead response, ByteBuf rest) {
        if (!upgradeRequested || !response.hasUpgradeHeader() || !downstream.requestComplete()) {
            fail(Failure.BAD_ANSWER);
            return false;
        }
        recorder.upgraded();
        noteAnswer(response);
        responder.editUpgrade(response, bind(response));
        UpstreamStream switched = upstream();
        upstream = null;
        exchange.release(true);
        downstream.answerSwitched(
                response,
                switched.detach(),
                switched.inputHasEnded(),
                rest,
                request.plan().forwarding().timeouts().tunnelIdleNanos(pool()));
        return false;
    }

    /** The next {@code bytes} of the answer's body in {@code source}, which remains the caller's. */
    void onResponseData(ByteBuf source, int bytes) {
        exchange.moved();
        responder.data(source, bytes);
    }

    /** Lets the next {@code bytes} of the answer's body come straight from {@code source}, where that is possible. */
    void spliceResponse(TcpSocket source, long bytes) {
        responder.splice(source, bytes);
    }

    /** Bytes of the answer's body have left inside the kernel. */
    void onResponseSpliced(long bytes) {
        exchange.moved();
        recorder.sent(bytes);
    }

    /** Whether the client's side has no room for more of the answer. */
    boolean downstreamFull() {
        return responder.full();
    }

    void onResponseReadComplete() {
        responder.flush();
    }

    /** The answer is complete. {@code reusable} says whether the backend keeps its connection. */
    void onResponseEnd(byte @Nullable [] trailers, int trailersLength, boolean reusable) {
        if (trailers != null && EndpointErrors.isError(trailers, trailersLength, pool().keyRuleOrNull() == null)) {
            passage.countError();
        }
        // A private connection enters no pool, so neither its PROXY header nor a refused upgrade can affect another
        // client.
        boolean poolable = pool().sendProxy() == SendProxy.OFF && !upgradeRequested;
        boolean reuse = reusable
                && downstream.requestComplete()
                && (poolable || upstream().ownershipOrNull() != null);
        exchange.complete(reuse, trailers, trailersLength);
    }

    /** The backend's answer broke a rule of the grammar. */
    void onResponseRefused(Refusal refusal) {
        recorder.badResponse(refusal, upstream());
        fail(Failure.BAD_ANSWER);
    }

    /** A second response follows this one on a reused connection, so this one may belong to an earlier request. */
    void onSurplus() {
        fail(Failure.BAD_ANSWER);
    }

    // ---- retries

    /** The backend's connection ended before the answer was complete, or the backend gave the request up. */
    void onUpstreamLost(boolean answerBegun) {
        if (exchange.ageNanos() >= downstream.callNanos()) {
            passage.end();
            fail(Failure.CALL_DEADLINE);
            return;
        }
        Endpoint endpoint = upstream().endpoint();
        long uploadQuietNanos = downstream.requestComplete() ? 0 : exchange.quietNanos();
        EndpointBlame.connectionLost(upstream(), passage, answerBegun, uploadQuietNanos, worker.nowNanos());
        if (state == State.SENT && !answerBegun && repeatable() && repeats.tryReplay()) {
            leaveUpstream();
            repeats.replay(endpoint);
        } else {
            fail(Failure.ANSWER_CUT);
        }
    }

    /** Sends the request again if its route retries this status and the retry budget has room. Returns whether it did. */
    boolean tryRetry(int status) {
        Retries retries = request.plan().forwarding().retries();
        if (retries == null || !retries.covers(status) || !repeatable() || !repeats.tryReplayAtOnce()) {
            return false;
        }
        Endpoint endpoint = upstream().endpoint();
        passage.end();
        leaveUpstream();
        repeats.replayAtOnce(endpoint);
        sendRest();
        return true;
    }

    /** The response head is late. */
    void onHeadTimeout() {
        passage.failed(worker.nowNanos());
        if (!tryRetry(Failure.HEAD_TOO_LATE.status())) {
            exchange.fail(Failure.HEAD_TOO_LATE);
        }
    }

    /** The endpoint has refused to begin with the request: that may go elsewhere, whatever its method, as long as all of it is here. */
    void onUpstreamRefused() {
        passage.countError();
        passage.end();
        if (!sentBody.whole() || interimAnswers > 0 || !repeats.tryRefusal()) {
            fail(Failure.UNAVAILABLE);
            return;
        }
        Endpoint endpoint = upstream().endpoint();
        leaveUpstream();
        repeats.refused(endpoint);
        sendRest();
    }

    /** The endpoint has ended the connection for the length of the request's head: so it would again, and so would others. */
    void onHeadRefused() {
        passage.end();
        fail(Failure.HEAD_TOO_LONG);
    }

    /**
     * The endpoint takes the request over HTTP/1.1 only, and has not begun with it: where both versions may be spoken it goes out once more,
     * as long as all of it is here.
     *
     * <p>Spec: RFC 9113 section 7.
     */
    void onHttp1Required() {
        Endpoint endpoint = upstream().endpoint();
        passage.end();
        boolean allowed = search.tryHttp1(endpoint);
        if (!allowed || !sentBody.whole() || interimAnswers > 0 || !repeats.tryRefusal()) {
            fail(Failure.HTTP1_REQUIRED);
            return;
        }
        leaveUpstream();
        search.againOverHttp1(endpoint);
        sendRest();
    }

    private void leaveUpstream() {
        recorder.leftEndpoint();
        upstream().cancel();
        upstream = null;
        state = State.SEARCHING;
    }

    /**
     * The endpoint is down and nothing has come of the answer: the request moves to another one if it may. One that may not
     * goes on waiting, since the endpoint may have acted on it and may still answer.
     */
    void onEndpointDown() {
        if (state == State.SENT && repeatable() && repeats.tryMove()) {
            passage.end();
            Endpoint endpoint = upstream().endpoint();
            leaveUpstream();
            repeats.replay(endpoint);
        }
    }

    /** As {@link #onEndpointDown}, but the endpoint stays a candidate, and is not blamed for whatever follows. */
    void onLinkDown(boolean responseBegun) {
        passage.excuse();
        if (state == State.SENT && !responseBegun && repeatable() && repeats.tryMove()) {
            passage.end();
            leaveUpstream();
            repeats.replay(null);
            sendRest();
        }
    }

    /**
     * Leaves an endpoint that is {@code down}: the request moves to another one if it may, and fails otherwise.
     *
     * @param tunnel that the exchange has become; null for none
     */
    void disconnectFrom(Predicate<Endpoint> down, @Nullable Relay tunnel) {
        UpstreamStream current = upstream;
        if (state == State.SEARCHING) {
            search.disconnectFrom(down);
        } else if (tunnel != null && down.test(recorder.endpoint())) {
            tunnel.reset(By.BACKEND);
        } else if (current != null && down.test(current.endpoint())) {
            onEndpointDown();
            if (upstream == current) {
                fail(Failure.ANSWER_CUT);
            }
        }
    }

    /**
     * Whether the request may be sent once more although an endpoint may have begun to act on it: it is idempotent, and has no
     * body or one that was kept whole.
     */
    private boolean repeatable() {
        if (!request.hasHead() || !request.head().method().idempotent() || interimAnswers > 0) {
            return false;
        }
        return keepsBodyForRetries()
                ? downstream.requestComplete() && sentBody.whole()
                : !sentBody.begun() && request.head().framing() == BodyFraming.NONE;
    }

    private boolean keepsBodyForRetries() {
        return request.plan().forwarding().retries() != null
                && request.hasHead()
                && request.head().method().idempotent();
    }

    // ---- time and ends

    boolean awaitsHead() {
        return state == State.SENT && downstream.requestComplete();
    }

    boolean answering() {
        return state == State.ANSWERING;
    }

    /** How long nothing may move now. */
    long idleNanos() {
        RouteTimeouts timeouts = request.plan().forwarding().timeouts();
        return awaitsHead()
                ? timeouts.responseHeadNanos(pool())
                : timeouts.streamIdleNanos(pool().timeouts().streamIdle().toNanos());
    }

    /** Handles a deadline that a wait during the search has set. Returns false if it is not searching. */
    boolean onSearchDeadline(long nowNanos) {
        if (state != State.SEARCHING) {
            return false;
        }
        if (repeats.waiting()) {
            repeats.onDeadline();
        } else {
            search.onDeadline(nowNanos);
        }
        return true;
    }

    /** The client has room again. */
    void resumeResponse() {
        if (upstream != null) {
            exchange.moved();
            upstream.resume();
        }
    }

    Phase phase() {
        if (queued()) {
            return Phase.QUEUE;
        }
        return state == State.SEARCHING ? Phase.CONNECT : awaitsHead() ? Phase.ANSWER_HEAD : Phase.DATA;
    }

    /** Fails the exchange, and counts that against the endpoint if it is to blame. */
    void fail(Failure failure) {
        boolean awaitsResponse = state != State.ANSWERING && downstream.requestComplete();
        EndpointBlame.requestFailed(failure, passage, awaitsResponse, exchange.requestNanos(), worker.nowNanos());
        exchange.fail(failure);
    }

    /** Ends the request at its endpoint, and the client's use of its session. */
    void end() {
        recorder.affinity(bond.outcomeOrNull());
        passage.end();
        bond.end();
        search.releaseSlot();
    }

    /** Gives up the search and the connection, which {@code reuse} keeps for the next request. Harmless when idle. */
    void stop(boolean reuse) {
        if (state == State.IDLE) {
            return;
        }
        state = State.IDLE;
        sentBody.drop();
        repeats.stopWaiting();
        search.stop();
        UpstreamStream done = upstream;
        upstream = null;
        if (done != null && reuse) {
            done.release(pool());
        } else if (done != null) {
            done.cancel();
        }
        pool().load(worker).exchangeEnded();
        repeats.giveBack();
    }

    void addTo(Footprint footprint) {
        footprint.add(sentBody.heldBytes());
        search.measure(footprint);
        if (upstream != null) {
            upstream.measure(footprint);
        }
    }
}
