package io.millrace.proxy.traffic.http;

import io.millrace.healthcheck.fastcgi.FastCgiParams;
import io.millrace.proxy.backend.pool.EndpointSlot;
import io.millrace.proxy.backend.pool.KeyRule;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.accesslog.Ending.By;
import io.millrace.proxy.traffic.accesslog.Ending.Phase;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.l4.Relay;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RouteTimeouts;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The backend half of an {@link Exchange}: owns the connection to an endpoint of a pool until the response is complete.
 *
 * <p>Its {@link Search} finds the connection, its {@link RequestSender} sends the body, its {@link ResponseReceiver} takes
 * the response, and its {@link Repeats} retry where that is safe. Its {@link Attempt} reports each visit to an endpoint.
 * All are reused for each request.
 *
 * <p>Threading: the worker of the client's connection.
 */
@NullMarked
public final class BackendCall {

    /*
     *   IDLE ──begin──> SEARCHING ──found──> SENT ──final head──> ANSWERING ──stop──> IDLE
     *                       ^──────retry──────┘
     *
     * A body that is buffered is read first, in BUFFERING: see BufferingPhase.
     */
    private enum State {
        IDLE,
        BUFFERING,
        SEARCHING,
        SENT,
        ANSWERING
    }

    /** How long an abandoned request may keep its slot, in multiples of the time that its client waited. */
    private static final int ABANDONED_WAITS = 4;

    final Worker worker;
    final Attempt attempt;
    final SentBody sentBody;
    final Bond bond;
    final RequestSender sender;
    public final ResponseReceiver receiver;
    public final Repeats repeats;

    private final Exchange exchange;
    private final DownstreamStream downstream;
    private final Request request;
    private final ExchangeRecorder recorder;
    final Search search;

    private State state = State.IDLE;
    private @Nullable Pool pool;
    private long hashKey;
    private @Nullable UpstreamStream upstream;
    private boolean upgradeRequested;

    /** Whether the request may wait for an endpoint that is restarting. */
    boolean retriesConnects = true;

    /** Whether the request may wait in its pool's queue. */
    boolean queues = true;

    /** Whether the request has been edited, and counts in its pool's load. */
    private boolean searched;

    private @Nullable BufferingPhase bufferingPhase;

    BackendCall(Exchange exchange) {
        this.worker = exchange.http.worker();
        this.exchange = exchange;
        this.downstream = exchange.downstream;
        this.request = exchange.request;
        this.recorder = exchange.recorder;
        this.sentBody = new SentBody(this, exchange.http);
        this.bond = new Bond(worker);
        this.attempt = new Attempt(this, exchange);
        this.search = new Search(this, exchange);
        this.sender = new RequestSender(this, exchange);
        this.receiver = new ResponseReceiver(this, exchange);
        this.repeats = new Repeats(this, exchange, search);
    }

    Pool pool() {
        return Objects.requireNonNull(pool);
    }

    @Nullable
    UpstreamStream upstreamOrNull() {
        return upstream;
    }

    UpstreamStream upstream() {
        return Objects.requireNonNull(upstream);
    }

    // ---- finding a connection

    boolean hasSession(Pool candidate) {
        return bond.hasSession(candidate, request.head(), request.client(), worker.nowNanos());
    }

    /** The session and the hash key are read from {@code unedited}, which is the request's head unless it is a fetch. */
    void begin(Pool chosen, RequestHead unedited, long nowNanos) {
        if (bufferingPhase == null && BufferingPhase.appliesTo(exchange)) {
            bufferingPhase = new BufferingPhase(this, exchange);
        }
        if (bufferingPhase == null || !bufferingPhase.tryBegin(chosen)) {
            beginSearch(chosen, unedited, nowNanos);
        }
    }

    void onBuffering(Pool chosen) {
        pool = chosen;
        state = State.BUFFERING;
    }

    /** Whether the body is being read, and no endpoint has been picked. */
    boolean buffering() {
        return state == State.BUFFERING;
    }

    boolean searched() {
        return searched;
    }

    void searchAgain() {
        state = State.SEARCHING;
        search.again();
    }

    void beginSearch(Pool routed, RequestHead unedited, long nowNanos) {
        search.reset(routed, nowNanos);
        Pool chosen = search.pool();
        RequestHead head = request.head();
        pool = chosen;
        state = State.SEARCHING;
        searched = true;
        upgradeRequested = head.upgradeRequested();
        receiver.begin();
        recorder.pool(chosen);
        sentBody.begin();
        hashKey = hashKey(chosen, unedited);
        readAffinity(chosen, unedited, nowNanos);
        request.plan().forwarding().edit(request);
        sender.openStages();
        repeats.begin(chosen);
        search.begin(nowNanos);
    }

    /** Finds the client's sticky session. It removes the affinity cookie, so take the hash key first. */
    private void readAffinity(Pool chosen, RequestHead head, long nowNanos) {
        bond.read(chosen, head, request.client(), nowNanos);
        if (request.trusted()) {
            bond.readForwarded(head);
        }
    }

    private long hashKey(Pool chosen, RequestHead head) {
        KeyRule rule = chosen.keyRuleOrNull();
        return rule == null ? 0 : RequestKey.of(rule, head, request.client());
    }

    /** The endpoint of the request's session, or else the balancer's choice. */
    @Nullable
    Endpoint pick(Pool version, @Nullable List<Endpoint> tried, long nowNanos) {
        use(version, nowNanos);
        return bond.pickOrNull(version, worker, tried, hashKey, nowNanos);
    }

    /** The route may have edited the head, so the key and the session are read again only under a new rule. */
    void use(Pool version, long nowNanos) {
        if (version.equals(pool)) {
            return;
        }
        if (!Objects.equals(pool().keyRuleOrNull(), version.keyRuleOrNull())) {
            hashKey = hashKey(version, request.head());
        }
        if (!bond.moveTo(version)) {
            bond.end();
            readAffinity(version, request.head(), nowNanos);
        }
        pool = version;
        recorder.pool(version);
    }

    /** Whether the request waits for an endpoint below its limit. */
    public boolean queued() {
        return state == State.SEARCHING && search.queued();
    }

    Client client() {
        return request.client();
    }

    public boolean toHead() {
        return exchange.toHead();
    }

    public RequestHead head() {
        return request.head();
    }

    /** The parameters of the script that the route has chosen; null for none. */
    public @Nullable FastCgiParams fastCgiParams() {
        return request.fastCgiParams();
    }

    boolean upgradeRequested() {
        return upgradeRequested;
    }

    /** Whether the request opens a WebSocket, which not every connection of HTTP/2 can carry. */
    boolean opensWebSocket() {
        return upgradeRequested && WebSocketHandshake.acceptOrNull(request.head()) != null;
    }

    /** Whether the request has credentials that authenticate the backend connection, which therefore must not be shared. */
    boolean logsIn() {
        return request.head().connectionAuth();
    }

    /** Ties {@code connection} to this client if it carries a login or the client's address; otherwise null. */
    public @Nullable PrivateUpstream ownOrNull(UpstreamConnection connection, boolean login) {
        boolean transparent =
                pool().config().upstream().transparent() && pool().idleQuota().reserved() > 0;
        return login || transparent
                ? new PrivateUpstream(downstream.privateUpstreams(), connection, !transparent, request.realClient())
                : null;
    }

    /** Whether the request asks for an upgrade that only HTTP/1.1 can express. */
    boolean upgradesOverHttp1() {
        return upgradeRequested && !opensWebSocket();
    }

    /** Whether the request is one of gRPC, which there is none of over HTTP/1.1. */
    boolean speaksGrpc() {
        return FieldLines.isGrpc(request.head());
    }

    /** The request goes out over HTTP/1.1, where a backend may read an underscore in a name as a hyphen. */
    public void dropGrpcMetadata() {
        RequestHead head = head();
        exchange.tap.droppingGrpcMetadata(head);
        recorder.droppingGrpcMetadata(head);
        head.dropGrpcMetadata();
        exchange.http.droppedHeaders.logUnderscore(head, downstream.listenerOrNull(), worker.nowNanos());
    }

    /** Who has the request now; null for nobody. */
    @Nullable
    public Endpoint endpointOrNull() {
        return upstream == null ? null : upstream.endpoint();
    }

    public int maxHeadBytes(Endpoint endpoint) {
        return RequestHeadWriter.bound(head(), client(), endpoint.hostText());
    }

    /** Writes the head for {@code endpoint} as HTTP/1.1, in at most {@link #maxHeadBytes}. */
    public void writeHead(ByteBuf out, Endpoint endpoint) {
        ForwardedPolicy policy = exchange.settings().forwarded();
        RequestHeadWriter.write(
                out, head(), policy, request.trusted(), client(), endpoint.hostText(), recorder.marks());
    }

    /** The search has found a way: the request's head goes out over it, not flushed yet. */
    void onFound(UpstreamStream taken, long nowNanos) {
        search.stop();
        if (bufferingPhase != null && bufferingPhase.tryBeginInsteadOf(taken)) {
            return;
        }
        upstream = taken;
        state = State.SENT;
        RequestBuffer buffer = sender.buffer();
        attempt.connected(buffer == null && downstream.requestComplete(), nowNanos);
        taken.begin(this);
        if (sentBody.begun()) {
            sentBody.repeat(taken);
        }
        if (buffer != null) {
            buffer.prepareAttempt();
        }
        exchange.armIdle();
        sender.sendBuffered();
    }

    /** Whether a retry, or a stream that the endpoint refuses, could need the body again. */
    boolean maySendAgain() {
        return upstream().multiplexed() || repeats.keepsBody();
    }

    /** The search has come to something in a turn of its own: if that is a way, what has come of the request since goes out. */
    void sendRest() {
        if (state == State.SENT || state == State.BUFFERING) {
            downstream.resumeRequest();
            sender.flushRequest();
        }
    }

    // ---- the connection

    /** Whether the request is at an endpoint, and no final response has begun. */
    boolean sent() {
        return state == State.SENT;
    }

    /** The final response has begun, and there will be no retry. */
    void onAnswering() {
        state = State.ANSWERING;
        if (sender.sentAll()) {
            sender.closeBuffer();
        }
        exchange.armIdle();
    }

    /** Gives the connection to the caller. */
    UpstreamStream takeUpstream() {
        UpstreamStream taken = upstream();
        upstream = null;
        return taken;
    }

    /** Cancels the connection of an attempt that has ended, before a retry. */
    void leaveUpstream() {
        exchange.armRequestTimeout();
        recorder.leftEndpoint();
        upstream().cancel();
        upstream = null;
        state = State.SEARCHING;
    }

    /** Retries at once, at another endpoint if there is one. */
    void retryElsewhere() {
        leaveUpstream();
        search.leave(attempt.endpoint());
        search.again();
        sendRest();
    }

    /** Sends the request to its usual endpoint if it is a {@link TrialAttempt}. That needs no retry budget. */
    boolean tryDiscardTrial(String why) {
        if (attempt.sampling.discardableTrial() == null) {
            return false;
        }
        attempt.end(Attempt.End.CANCELLED, why);
        if (upstream != null) {
            leaveUpstream();
        } else {
            repeats.stopWaiting();
            search.stop();
        }
        search.again();
        sendRest();
        return true;
    }

    public void onUpstreamWritable() {
        exchange.moved();
        sender.sendBuffered();
        downstream.resumeRequest();
    }

    /**
     * Leaves an endpoint as an {@code EndpointUser} does: the request moves to another one if it may, and fails otherwise.
     *
     * @param tunnel that the exchange has become; null for none
     */
    @SuppressWarnings("ReferenceEquality")
    public void disconnectFrom(Predicate<Endpoint> leave, boolean down, @Nullable Relay tunnel) {
        UpstreamStream current = upstream;
        if (state == State.SEARCHING) {
            search.finder.disconnectFrom(leave);
        } else if (tunnel != null && leave.test(recorder.endpoint())) {
            tunnel.reset(By.leaving(down));
        } else if (current != null && leave.test(current.endpoint())) {
            repeats.leaveDownEndpoint();
            if (upstream == current) {
                fail(down ? Failure.ANSWER_CUT : Failure.DISCONNECTED);
            }
        }
    }

    // ---- time and ends

    boolean awaitsHead() {
        return state == State.SENT && sender.sentAll();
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

    /**
     * Whether the request body may arrive at any rate, bounded only by the stream idle timeout: after the response has begun, and
     * for gRPC. Any client can claim gRPC, so the backend has to speak HTTP/2 as well.
     */
    public boolean exemptFromBodyRate() {
        return switch (state) {
            case IDLE -> exchange.respondsLocally() || (request.hasHead() && speaksGrpc());
            case BUFFERING -> false;
            case SEARCHING -> speaksGrpc();
            case SENT -> speaksGrpc() && upstream != null && upstream.multiplexed();
            case ANSWERING -> true;
        };
    }

    /** What it means that nothing has moved for {@link #idleNanos}. */
    Failure idleFailure() {
        return buffering() && sender.wantsRequestData() ? Failure.BODY_TIMEOUT : Failure.STALLED;
    }

    /** The response head is late. */
    void onHeadTimeout() {
        attempt.end(Failure.HEAD_TOO_LATE);
        if (!tryDiscardTrial(Failure.HEAD_TOO_LATE.word()) && !repeats.tryRetry(Failure.HEAD_TOO_LATE.status())) {
            exchange.fail(Failure.HEAD_TOO_LATE);
        }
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

    /** Fails the exchange, unless the attempt was a trial. */
    public void fail(Failure failure) {
        attempt.end(failure);
        if (!tryDiscardTrial(failure.word())) {
            exchange.fail(failure);
        }
    }

    /** The client has left. Many backends work on, so a configured limit counts the request until they stop. */
    void abandon() {
        EndpointSlot slot = awaitsHead() && pool().limited() ? search.takeSlot() : null;
        if (slot != null) {
            takeUpstream().cancel(Math.min(ABANDONED_WAITS * exchange.ageNanos(), idleNanos()), slot::release);
        }
    }

    /** Ends the request at its endpoint, and the client's use of its session. */
    void end() {
        // An exchange that outlasts its backend's response calls this twice.
        if (bond.outcomeOrNull() != null) {
            recorder.affinity(bond.outcomeOrNull());
        }
        attempt.end(Attempt.End.COMPLETE, null);
        bond.end();
        search.releaseSlot();
    }

    /** Gives up the search and the connection, which {@code reuse} keeps for the next request. Harmless when idle. */
    void stop(boolean reuse) {
        if (queued()) {
            attempt.sampling.onShed();
        }
        state = State.IDLE;
        sender.closeBuffer();
        if (!searched) {
            return;
        }
        searched = false;
        attempt.sampling.end();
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
        repeats.end();
        sender.closeStages();
    }

    void addTo(Footprint footprint) {
        RequestBuffer buffer = sender.buffer();
        footprint.add(sentBody.heldBytes() + (buffer == null ? 0 : buffer.heldBytes()));
        TrialAttempt trial = attempt.sampling.discardableTrial();
        footprint.add(trial == null ? 0 : trial.heldBytes());
        search.finder.measure(footprint);
        if (upstream != null) {
            upstream.measure(footprint);
        }
    }
}
