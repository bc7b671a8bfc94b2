package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.pool.KeyRule;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.policy.Scheme;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.tls.TlsFacts;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.UsualTime;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.accesslog.AccessRecord;
import io.millrace.proxy.traffic.accesslog.Ending.By;
import io.millrace.proxy.traffic.accesslog.Ending.Phase;
import io.millrace.proxy.traffic.accesslog.Ending.Side;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.millrace.proxy.traffic.client.Networks;
import io.millrace.proxy.traffic.l4.DetachedConnection.Accepted;
import io.millrace.proxy.traffic.l4.DetachedConnection.RelayTarget;
import io.millrace.proxy.traffic.l4.DetachedConnection.Relayed;
import io.millrace.proxy.traffic.l4.DetachedConnection.TunnelRequest;
import io.millrace.proxy.traffic.l4.Relay;
import io.millrace.proxy.traffic.policy.AcceptedEncodings;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.Forwarding;
import io.millrace.proxy.traffic.policy.Interceptor;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.Pause;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RoutePlan;
import io.millrace.proxy.traffic.policy.RouteTimeouts;
import io.millrace.proxy.traffic.policy.SubrequestResponse;
import io.millrace.proxy.traffic.route.OtherReadings;
import io.millrace.proxy.traffic.route.OwnPath;
import io.millrace.proxy.traffic.route.Preflight;
import io.millrace.proxy.traffic.route.Route;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.tap.ClientCounter;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.EntityTags;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One request and its response, for both HTTP versions. It runs the route's {@link RoutePlan} in fixed phases: the
 * request filters, then a local response or a {@link BackendCall}, then the response through its {@link Responder}.
 *
 * <p>Reused for the next request of the same stream. It owns the request's head until no retry is possible any more, and
 * the deadline. Its {@link ExchangeRecorder} reports what happens.
 *
 * <p>Threading: the worker of the client's connection.
 */
public final class Exchange extends Deadline implements Request.Owner, StreamedBody.Listener {

    /*
     *   IDLE ──begin──> FILTERING ──pool──> FORWARDING ──end──> IDLE
     *                       ├──interceptor──> INTERCEPTED ──end──> IDLE
     *                       └──local response, or a failure from any state──> RESPONDING ──end──> IDLE
     *
     *   FORWARDING or INTERCEPTED ──internal redirect──> REDIRECTING ──end of the backend's body──> FILTERING
     *   any response ──complete, but held by its rate, buffer or review──> DRAINING ──end──> IDLE
     */
    private enum State {
        IDLE,
        FILTERING,
        FORWARDING,
        INTERCEPTED,
        REDIRECTING,
        RESPONDING,
        DRAINING
    }

    /** What the deadline was set for. It stays in the wheel when that is over, which is cheaper than to cancel it. */
    enum Wait {
        NOTHING,
        POLICY,
        INTERCEPTOR,
        CONNECTION,
        RETRY_BUDGET,
        DATA,
        REDIRECT_BODY,
        REQUEST_END
    }

    private static final Logger LOG = LoggerFactory.getLogger(Exchange.class);

    private static final LocalResponse BANNED = LocalResponse.error(403, "access denied")
            .failure(Cause.BANNED.word())
            .build();

    /** The longest pause after which an upload still counts as moving for the memory budget. */
    private static final long UPLOAD_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The body of an internal redirect is awaited only to keep its connection. Some announce one that never comes. */
    private static final long REDIRECT_BODY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long REDIRECT_BODY_BYTES = 64 * 1024;

    private static final Tally NO_ROUTE = new Tally();

    final HttpWorker http;
    final DownstreamStream downstream;
    final ExchangeRecorder recorder;
    final ExchangeTap tap;
    final Request request;
    final Responder responder;
    private final Worker worker;
    private final BackendCall backend;

    private State state = State.IDLE;
    private Wait wait = Wait.NOTHING;
    private ResponseBody body;
    private HttpSettings settings;
    private RequestHead head;
    private Subrequest subrequest;
    private Interception interception;

    /** The trailers of a response that is DRAINING; null for none. */
    private byte[] delayedTrailers;

    /** The idle timeout meanwhile, which stays what it was while the backend was sending. */
    private long delayedIdleNanos;

    /** The timeout of the whole request; 0 for none. */
    private long requestNanos;

    private long begunNanos;
    private long movedNanos;

    public Exchange(HttpWorker http, DownstreamStream downstream, HttpCounters counters) {
        this.http = http;
        this.worker = http.worker();
        this.downstream = downstream;
        this.tap = new ExchangeTap(this);
        this.recorder = new ExchangeRecorder(http, counters, downstream, tap);
        this.request = new Request(worker, this);
        this.responder = new Responder(this);
        this.backend = new BackendCall(this);
    }

    /** Where the client's side sends the request's body. */
    public RequestSender sender() {
        return backend.sender;
    }

    public BackendCall backend() {
        return backend;
    }

    HttpSettings settings() {
        return settings;
    }

    /** The route that the active configuration gives the request; null if there is none, or no reload has come since. */
    RoutePlan routeAfterReloadOrNull() {
        ActiveRoutes routes = downstream.activeRoutesOrNull();
        HttpSettings active = routes == null ? settings : routes.activeSettings();
        if (active == settings) {
            return null;
        }
        RouteRequest routed = http.routeRequest().set(head, request.client(), active.forwarded(), request.trusted());
        return Preflight.route(active.routes(), routed, active.routes().route(routed), RoutePlan::preflightRule);
    }

    public boolean toHead() {
        return responder.toHead();
    }

    /** What has come of it so far; a tunnel that it has become goes on with that. */
    public Course course() {
        return recorder.course();
    }

    // ---- the phases of a request

    /**
     * Begins with a request whose head is complete.
     *
     * <p>Ownership: takes {@code requestHead}; its body follows through {@link RequestSender#requestData}.
     */
    public void begin(RequestHead requestHead, HttpSettings current, boolean trusted, Client client) {
        LoginHeaders logins = current.forwarded().logins();
        boolean erased = logins.eraseBeforeRouting(requestHead);
        RouteRequest routed = http.routeRequest().set(requestHead, client, current.forwarded(), trusted);
        Route<RoutePlan> matched = current.routes().route(routed);
        RoutePlan route = Preflight.route(current.routes(), routed, matched, RoutePlan::preflightRule);
        OtherReadings<RoutePlan> readings = current.routes().otherReadingsOrNull(routed, matched);
        if (readings != null && !readings.refused()) {
            route = route.with(readings);
        }
        if (route != null) {
            logins.eraseAfterRouting(requestHead, route);
        }
        open(route == null ? current.unrouted() : route, requestHead, current, trusted, client);
        recorder.arrived(head, downstream, begunNanos);
        tap.capture(false);
        if (erased) {
            LoginHeaders.revealPassedOn(head, request.plan());
        }
        if (trusted) {
            ForwardedPolicy.dropProxyHeader(head);
        } else {
            ForwardedPolicy.dropProxyReports(head);
        }
        // On every route, because a client may read through one that compresses and write through another.
        EntityTags.restore(head, AcceptedEncodings::any);
        if (head.expectContinueEmpty() && !downstream.spoken().multiplexed()) {
            // Without it, the AWS SDK for Python misreads the connection's next response.
            responder.sendContinue();
            if (state == State.IDLE) {
                return;
            }
        }
        TlsFacts tls = client.tlsOrNull();
        if (worker.hasBans() && isBanned()) {
            respond(BANNED, begunNanos);
        } else if (readings != null && readings.refused()) {
            fail(Failure.AMBIGUOUS);
        } else if (route != null && tls != null && !tls.covers(head.bytes(), head.hostStart(), head.hostEnd())) {
            fail(Failure.MISDIRECTED);
        } else if (!downstream.tryBodyWait(head, request.plan().intercepts())) {
            act(request.plan().filter(request), begunNanos);
        }
    }

    /** A banned client's own connection may still be open for a moment. */
    private boolean isBanned() {
        return worker.bans(request.client().address().getAddress())
                || (request.trusted()
                        && worker.bans(request.realClient().address().getAddress()));
    }

    /** Continues after {@link DownstreamStream#tryBodyWait}. The wait does not count against the request timeout. */
    public void endBodyWait(boolean empty) {
        if (empty) {
            head.dropChunked();
        }
        extendRequestTimeout(ageNanos());
        moved();
        act(request.plan().filter(request), worker.nowNanos());
    }

    /** Begins with the request of a {@link Subrequest}, which goes straight to the pool of {@code plan}. */
    void beginSubrequest(RoutePlan plan, RequestHead requestHead, HttpSettings current, Client client) {
        open(plan, requestHead, current, true, client);
        onResumed(Decision.CONTINUE);
    }

    /** Begins with the edited request of a {@link Fetch} or a mirror. Its session and hash key are those of {@code unedited}. */
    void beginFetch(String label, Forwarding route, Pool pool, RequestHead edited, RequestHead unedited, Exchange of) {
        if (pool.sendProxy() != SendProxy.OFF) {
            // The socket remembers it from now on. The fetch may connect after the client has left.
            of.request.client().localAddress();
        }
        RoutePlan plan = new RoutePlan(label, NO_ROUTE, List.of(), 0, null, route, List.of());
        take(plan, edited, of.settings);
        recorder.beginFetch(plan, of.recorder, begunNanos);
        request.begin(plan, head, of.request.client(), of.request.trusted(), null);
        request.setFastCgiParams(of.request.fastCgiParams());
        call(pool, unedited, begunNanos);
        backend.sendRest();
    }

    private void open(RoutePlan plan, RequestHead requestHead, HttpSettings current, boolean trusted, Client client) {
        take(plan, requestHead, current);
        AccessRecord record = recorder.begin(plan, head, current, trusted, client, downstream, begunNanos);
        request.begin(plan, head, client, trusted, record);
        if (trusted && head.upgradeRequested()) {
            // The request remembers it for the tunnel, which outlives the head.
            request.realClient();
        }
    }

    private void take(RoutePlan plan, RequestHead requestHead, HttpSettings current) {
        settings = current;
        head = requestHead;
        requestNanos = plan.forwarding().timeouts().requestNanos(current.requestNanos());
        begunNanos = worker.nowNanos();
        movedNanos = begunNanos;
        state = State.FILTERING;
        wait = Wait.NOTHING;
        backend.repeats.clientClosed = false;
        responder.begin(head.method() == Method.HEAD);
    }

    private void act(Decision decision, long nowNanos) {
        if (decision == Decision.CONTINUE) {
            forward(nowNanos);
        } else if (decision instanceof Pause pause) {
            arm(Wait.POLICY, pause.timeoutNanos());
        } else {
            respond((LocalResponse) decision, nowNanos);
        }
    }

    private void forward(long nowNanos) {
        Pool pool = request.plan().pool(request);
        if (pool == null) {
            fail(Failure.NO_ROUTE);
            return;
        }
        recorder.outcome.joinCensus(pool, request);
        Interceptor interceptor = request.plan().forwarding().interceptor();
        if (interceptor == null || !interceptor.intercept(request, pool)) {
            call(pool, head, nowNanos);
        }
    }

    private void call(Pool pool, RequestHead unedited, long nowNanos) {
        state = State.FORWARDING;
        armRequestTimeout();
        backend.begin(pool, unedited, nowNanos);
    }

    /** Gives the request to an interceptor in place of the backend call. */
    Interception intercept(Pool pool, Interception.Handler handler) {
        state = State.INTERCEPTED;
        interception = new Interception(this, pool, handler);
        return interception;
    }

    Interception interceptionOrNull() {
        return interception;
    }

    /** An interceptor's response has begun, and the client sets its pace. */
    void onInterceptorResponding() {
        state = State.RESPONDING;
        armIdle();
    }

    /** Takes a backend's final head. Returns whether its body is to follow; if not, the caller completes the exchange. */
    boolean sendHead(ResponseHead response, BodyFraming framing, byte[] cookie) {
        body = ResponseBody.of(response, framing);
        if (!responder.takeRedirect(response, cookie)) {
            return responder.sendHead(response, framing, cookie);
        }
        state = State.REDIRECTING;
        // The endpoint has done its part, whatever becomes of the body.
        backend.attempt.end(Attempt.End.COMPLETE, null);
        armIdle();
        return framing == BodyFraming.NONE
                || (framing != BodyFraming.UNTIL_CLOSE && response.contentLength() <= REDIRECT_BODY_BYTES);
    }

    /** Valid while it is {@link #answering}. */
    ResponseBody body() {
        return body;
    }

    private void followRedirect(boolean reuseUpstream) {
        state = State.FILTERING;
        backend.end();
        leaveBackend(reuseUpstream);
        act(responder.followRedirect(), worker.nowNanos());
    }

    void respond(LocalResponse response, long nowNanos) {
        state = State.RESPONDING;
        recorder.responding(response, nowNanos);
        if (responder.send(response, this)) {
            complete(false, null, 0);
        } else if (respondsLocally()) {
            giveBackHead(true);
            armIdle();
        }
    }

    /** Whether the response that is being sent needs no request body. */
    public boolean respondsLocally() {
        return state == State.RESPONDING || state == State.DRAINING;
    }

    /**
     * Sends an error for a request that has no exchange, with the response filters of the listener.
     *
     * @param idOrNull null for the ID of the exchange that has just been abandoned
     */
    public void refuse(
            LocalResponse error,
            RequestId idOrNull,
            boolean toHead,
            HttpSettings current,
            boolean trusted,
            Client client) {
        if (idOrNull != null) {
            recorder.useId(idOrNull);
        }
        request.begin(current.unrouted(), null, client, trusted, null);
        responder.begin(toHead);
        responder.send(error, this);
        responder.finish();
        responder.close();
        downstream.answerEnd(null, 0);
    }

    /** The response's rate has let more of the body go. */
    void onRateTurn() {
        moved();
        advanceResponse();
    }

    /** A response that had to wait for its reviews has begun. */
    void onResponseReviewed() {
        // A complete response leaves with its end, as gRPC needs it for one that has only trailers.
        if (state != State.DRAINING || responder.holdsData()) {
            downstream.flushAnswer();
        }
        moved();
        advanceResponse();
    }

    /** Sends what waits of the response. Then reads on from its source, or ends it. */
    void advanceResponse() {
        responder.drain();
        if (state != State.DRAINING && !responder.full()) {
            resumeSource();
        } else if (state == State.DRAINING && !responder.holdsData()) {
            complete(false, delayedTrailers, delayedTrailers == null ? 0 : delayedTrailers.length);
        }
    }

    public void onDownstreamWritable() {
        if (responder.buffers()) {
            advanceResponse();
        } else if (!responder.inReview() && !responder.rateExhausted()) {
            resumeSource();
        }
    }

    private void resumeSource() {
        backend.resumeResponse();
        responder.resume();
        if (interception != null) {
            interception.onWritable();
        }
    }

    @Override
    public void onBodyMoved() {
        moved();
    }

    @Override
    public void onBodyEnd(boolean complete) {
        if (complete) {
            complete(false, null, 0);
        } else {
            fail(Failure.BODY_UNREADABLE);
        }
    }

    /** Shows a request that is under way to a new tap. */
    public void captureRunning() {
        if (state != State.IDLE) {
            tap.capture(true);
        }
    }

    /** Shows the request in progress, or the tunnel that it has become, to a count of clients. */
    public void visitOpen(ClientCounter.Visitor visitor, boolean tunnel) {
        if (tunnel || state != State.IDLE) {
            visitor.request(tap.client(), course());
        }
    }

    // ---- for policies

    @Override
    public void onPolicy(PolicyCounter counter, String reasonOrNull) {
        recorder.policy(counter, reasonOrNull);
    }

    @Override
    public void onBan() {
        recorder.banned();
    }

    @Override
    public void drainConnection() {
        downstream.drainConnection();
    }

    @Override
    public void onResumed(Decision decision) {
        wait = Wait.NOTHING;
        boolean forwards = decision == Decision.CONTINUE;
        act(decision, worker.nowNanos());
        if (forwards) {
            backend.sendRest();
        }
    }

    @Override
    public void onFault(RuntimeException fault) {
        LOG.error(
                "route {}: request failed after an internal error",
                request.plan().label(),
                fault);
        fail(Failure.BUG);
    }

    @Override
    public Networks trustedProxies() {
        return settings.forwarded().trusted();
    }

    @Override
    public boolean hasTrustedProxies() {
        return !settings.forwarded().config().trustedProxies().isEmpty();
    }

    @Override
    public boolean isGuarded(OwnPath file) {
        return settings.routes().isGuarded(file, routeRequest());
    }

    @Override
    public boolean isGuarded(OwnPath script, Collection<RoutePlan> limiting) {
        return settings.routes().isGuarded(script, routeRequest(), limiting);
    }

    @Override
    public RouteRequest routeRequest() {
        return http.routeRequest().set(head, request.client(), settings.forwarded(), request.trusted());
    }

    @Override
    public boolean forwardedSecure() {
        return ForwardedProto.isSecure(head);
    }

    @Override
    public Scheme forwardedScheme(RequestHead received, Scheme own) {
        return ForwardedProto.reported(received, own);
    }

    @Override
    public void previewForwarding(RequestHead copy) {
        ForwardingPreview.apply(copy, settings.forwarded(), request, recorder.requestId(request));
    }

    @Override
    public boolean willSend(HeaderName name) {
        return settings.forwarded().sends(request.head(), name, request.trusted());
    }

    @Override
    public boolean hasSession(Pool pool) {
        return backend.hasSession(pool);
    }

    @Override
    public long hashKey(KeyRule rule) {
        return RequestKey.of(rule, head, request.client());
    }

    @Override
    public Runnable sendSubrequest(
            RoutePlan plan, String text, long timeoutNanos, Consumer<SubrequestResponse> listener) {
        subrequest = new Subrequest(request, listener);
        subrequest.start(plan, text, settings.forSubrequest(timeoutNanos), request.client());
        return subrequest::cancel;
    }

    // ---- time

    long requestNanos() {
        return requestNanos;
    }

    void extendRequestTimeout(long nanos) {
        if (requestNanos > 0) {
            requestNanos += nanos;
        }
    }

    long begunNanos() {
        return begunNanos;
    }

    long ageNanos() {
        return worker.nowNanos() - begunNanos;
    }

    /** Data has moved, in either direction. */
    void moved() {
        movedNanos = worker.coarseNanos();
    }

    long quietNanos() {
        return worker.coarseNanos() - movedNanos;
    }

    /** Starts the wait for the next movement. */
    void armIdle() {
        moved();
        arm(state == State.REDIRECTING ? Wait.REDIRECT_BODY : Wait.DATA, idleNanos());
    }

    private long idleNanos() {
        return switch (state) {
            case DRAINING -> delayedIdleNanos;
            case REDIRECTING -> REDIRECT_BODY_NANOS;
            case FORWARDING -> backend.idleNanos();
            case IDLE, FILTERING, INTERCEPTED, RESPONDING ->
                timeouts()
                        .streamIdleNanos(
                                interception == null ? settings.clientIdleNanos() : interception.streamIdleNanos());
        };
    }

    private RouteTimeouts timeouts() {
        return request.plan().forwarding().timeouts();
    }

    /** Sets the deadline; that of the whole request goes first. */
    void arm(Wait reason, long delayNanos) {
        long leftNanos = requestNanos > 0 ? requestNanos - (worker.coarseNanos() - begunNanos) : delayNanos;
        armUnbounded(reason, Math.min(delayNanos, Math.max(0, leftNanos)));
    }

    void armUnbounded(Wait reason, long delayNanos) {
        wait = reason;
        worker.setDeadline(this, delayNanos);
    }

    /** Leaves only the timeout of the whole request, for a wait that has a deadline of its own. */
    void armRequestTimeout() {
        wait = Wait.NOTHING;
        if (requestNanos > 0) {
            arm(Wait.REQUEST_END, requestNanos);
        }
    }

    @Override
    protected void onDeadline() {
        switch (state == State.IDLE ? Wait.NOTHING : wait) {
            case NOTHING -> {}
            case POLICY -> timeOut();
            case INTERCEPTOR -> interception.onTimeout();
            case CONNECTION -> ifInTime(backend.search.finder::onDeadline);
            case RETRY_BUDGET -> ifInTime(backend.repeats::onDeadline);
            case DATA -> ifInTime(this::checkIdle);
            case REDIRECT_BODY -> followRedirect(false);
            case REQUEST_END -> ifInTime(() -> {});
        }
    }

    /** Fails the request if its timeout has expired, and otherwise keeps that armed and continues. */
    void ifInTime(Runnable next) {
        if (requestNanos > 0 && worker.coarseNanos() - begunNanos >= requestNanos) {
            timeOut();
        } else {
            armRequestTimeout();
            next.run();
        }
    }

    private void timeOut() {
        timeouts().recordExpiry(request);
        backend.fail(Failure.REQUEST_TIMEOUT);
    }

    private void checkIdle() {
        if ((responder.throttled() && !backend.awaitsHead()) || (interception != null && interception.awaitsBody())) {
            moved();
        }
        long leftNanos = idleNanos() - quietNanos();
        if (leftNanos <= 0 && !backend.awaitsHead()) {
            leftNanos = idleNanos() - downstream.sendIdleNanos();
        }
        if (leftNanos > 0) {
            arm(Wait.DATA, leftNanos);
            return;
        }
        timeouts().recordExpiry(request);
        if (backend.awaitsHead()) {
            backend.onHeadTimeout();
        } else {
            fail(backend.idleFailure());
        }
    }

    // ---- ends

    /** Ends without the whole response: with an error response if the client can still get one, else by cutting it off. */
    public void fail(Failure failure) {
        if (state == State.REDIRECTING && failure == Failure.ANSWER_CUT) {
            followRedirect(false);
            return;
        }
        if (failure.response() == null || !downstream.prepareError(failure)) {
            abandon(failure);
            downstream.abortAnswer(failure);
            return;
        }
        if (responder.inReview() && (failure == Failure.FILTER_FAILED || failure == Failure.REQUEST_TIMEOUT)) {
            recorder.outcome.leavePool();
        }
        backend.attempt.end(failure);
        recorder.failed(failure, phase(), false);
        state = State.RESPONDING;
        responder.close();
        if ((failure.side() != Side.UPSTREAM && failure != Failure.NO_ROUTE) || failure == Failure.REQUEST_TIMEOUT) {
            // These errors cannot wait: they end a connection, free resources or have no time left.
            request.takeReviews();
        }
        responder.send(failure.response(), this);
        complete(false, null, 0);
    }

    /** Ends without telling the client, which has left or is told by its connection: nothing more reaches the backend. */
    public void abandon(Failure failure) {
        if (state != State.IDLE) {
            if (failure.by() == By.CLIENT && bodyStalled()) {
                recorder.outcome.leftStalledBody();
            }
            reportClientGone();
            backend.attempt.end(failure);
            boolean held = responder.inReview();
            if (held) {
                recorder.outcome.leavePool();
            }
            boolean statusSent = !held && (answering() || respondsLocally());
            recorder.failed(failure, phase(), statusSent);
            if (failure == Failure.DISCONNECTED && !statusSent) {
                course().toldInstead(0);
            }
            if (failure == Failure.CLIENT_GONE) {
                backend.abandon();
            }
            end(false);
        }
    }

    void reportClientGone() {
        backend.attempt.clientGone();
        if (ageNanos() >= UsualTime.MIN_WAIT_NANOS) {
            recorder.outcome.continuesWithoutClient();
        }
        if (interception != null) {
            interception.onClientGone();
        }
    }

    /** Whether the backend owes the rest of a body of known length, and has stopped sending it. */
    boolean bodyStalled() {
        return answering()
                && body == ResponseBody.SIZED
                && quietNanos() >= UsualTime.MIN_WAIT_NANOS
                && downstream.requestComplete()
                && responder.awaitsSource();
    }

    /** Whether a backend's response is on its way to the client. */
    boolean answering() {
        return state == State.INTERCEPTED
                ? interception.responding()
                : state == State.FORWARDING && backend.answering();
    }

    /** Whether the request is complete, and no body has come. Some long polls send their headers at once. */
    public boolean awaitsResponse() {
        return switch (state) {
            case FILTERING, FORWARDING, INTERCEPTED, REDIRECTING ->
                downstream.requestComplete() && course().bytesOut() == 0;
            case IDLE, RESPONDING, DRAINING -> false;
        };
    }

    Phase phase() {
        return switch (state) {
            case IDLE, FILTERING -> Phase.REQUEST;
            case FORWARDING -> backend.phase();
            case INTERCEPTED -> answering() ? Phase.DATA : Phase.ANSWER_HEAD;
            case REDIRECTING -> Phase.ANSWER_HEAD;
            case RESPONDING, DRAINING -> Phase.DATA;
        };
    }

    /** Ends the response, unless writing it has shown that the client is gone. The next request may begin in this call. */
    void complete(boolean reuseUpstream, byte[] trailers, int trailersLength) {
        if (state == State.REDIRECTING) {
            followRedirect(reuseUpstream);
            return;
        }
        responder.finish();
        if (responder.holdsData()) {
            delayedIdleNanos = idleNanos();
            delayedTrailers = trailers == null ? null : Arrays.copyOf(trailers, trailersLength);
            state = State.DRAINING;
            responder.closeSource();
            backend.end();
            leaveBackend(reuseUpstream);
            armIdle();
            responder.flush();
        } else if (state != State.IDLE) {
            end(reuseUpstream);
            downstream.answerEnd(trailers, trailersLength);
        }
    }

    private void end(boolean reuseUpstream) {
        request.end();
        backend.end();
        recorder.end();
        release(reuseUpstream);
    }

    /** Leaves every state for IDLE; {@code reuseUpstream} keeps the backend connection for the next exchange. */
    void release(boolean reuseUpstream) {
        state = State.IDLE;
        delayedTrailers = null;
        giveBackHead(false);
        responder.close();
        leaveBackend(reuseUpstream);
    }

    private void leaveBackend(boolean reuseUpstream) {
        wait = Wait.NOTHING;
        backend.stop(reuseUpstream);
        recorder.outcome.attemptEnded();
        if (interception != null) {
            Interception ended = interception;
            interception = null;
            ended.close();
        }
    }

    RequestHead copyOf(RequestHead original) {
        RequestHead copy = http.takeRequestHead(settings.rules());
        copy.copyRequest(original);
        return copy;
    }

    /** A response that is {@code streamed} keeps its real client, by which a {@link ConnectionFilter} finds it. */
    void giveBackHead(boolean streamed) {
        if (head != null) {
            if (streamed) {
                request.realClient();
            }
            request.releaseHead();
            subrequest = null;
            http.giveBack(head);
            head = null;
        }
    }

    /** The real client of the connection it was switched to. */
    public InetAddress tunnelClient() {
        return request.realClient().address().getAddress();
    }

    /** Whether the filter selects the request in progress on {@code connection}, or the tunnel that it has become. */
    public boolean matches(ConnectionFilter filter, DownstreamConnection connection, boolean tunnel) {
        Endpoint endpoint = tunnel ? recorder.endpoint() : backend.endpointOrNull();
        return (tunnel || state != State.IDLE)
                && (filter.matches(connection, request.client(), endpoint)
                        || filter.matches(connection, request.realClient(), endpoint));
    }

    /** The connection it was switched to has ended. */
    public void tunnelEnded(Relay tunnel) {
        request.end();
        backend.end();
        if (tunnel.endedByOrNull() != null) {
            recorder.tunnelCut(tunnel.endedByOrNull());
        }
        recorder.end();
    }

    /** The connection it was switched to moves to another process. */
    public Relayed detachTunnel(Accepted accepted, Relay tunnel, long drainNanos) {
        Bond bond = backend.bond;
        RelayTarget target = RelayTarget.of(
                request.plan().label(),
                backend.pool(),
                recorder.endpoint(),
                tunnel,
                bond.outcomeOrNull(),
                bond.inUseOrNull());
        request.end();
        backend.end();
        return new Relayed(
                accepted, target, new TunnelRequest(drainNanos, recorder.detach(), tunnelClient()), tunnel.detach());
    }

    /** Takes the deadline out of the worker's wheel, as when the connection has ended. */
    public void dispose() {
        worker.cancelDeadline(this);
    }

    // ---- memory

    /** Adds what it holds, with its backend connection, to the current part of {@code footprint}. */
    public void addTo(Footprint footprint) {
        footprint.add(head == null ? 0 : head.heldBytes());
        if (subrequest != null) {
            subrequest.addTo(footprint);
        }
        if (interception != null) {
            interception.addTo(footprint);
        }
        footprint.add(request.heldBytes() + recorder.heldBytes() + tap.heldBytes() + responder.heldBytes());
        backend.addTo(footprint);
    }

    /** As {@link #addTo}, and ends the part by how the latest exchange has moved. Returns its state. */
    public HolderState measure(Footprint footprint) {
        addTo(footprint);
        footprint.progressAt(movedNanos);
        boolean uploading = !downstream.requestComplete()
                && footprint.nowNanos() - movedNanos < Math.min(UPLOAD_PAUSE_NANOS, movedNanos - begunNanos);
        HolderState unblocked = switch (state) {
            case IDLE -> HolderState.IDLE;
            case FILTERING, FORWARDING, INTERCEPTED, REDIRECTING ->
                uploading || answering() ? HolderState.ACTIVE : HolderState.WAITING;
            case RESPONDING, DRAINING -> HolderState.ACTIVE;
        };
        return footprint.endTransfer(begunNanos, unblocked);
    }
}
