package io.millrace.proxy.traffic.http;

import io.millrace.healthcheck.outlier.Passage;
import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.backend.pool.ConnectRetry;
import io.millrace.proxy.backend.pool.EndpointSlot;
import io.millrace.proxy.backend.pool.FirstCheckWait;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.ConnectFailure;
import io.millrace.proxy.backend.upstream.Connecting;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.LoneUpstream;
import io.millrace.proxy.backend.upstream.Prelude;
import io.millrace.proxy.backend.upstream.SharedUpstream;
import io.millrace.proxy.backend.upstream.SharedUpstreams;
import io.millrace.proxy.config.PoolTimeouts;
import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.client.Client;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The search of an exchange for a way to the backend: an endpoint, and there a connection that is idle, has room for one more, or is
 * new. Used for one exchange after the other.
 *
 * <p>It ends with {@link BackendCall#onFound} or {@link BackendCall#fail}, possibly before the call that sets it off has returned.
 *
 * <p>Threading: the worker of the client's connection. Time: all connects and waits of one search within the pool's connect budget.
 */
final class Search implements Connecting.Listener, SharedUpstreams.Waiter, Http2Upstream.Greeted, EndpointSlot.Waiter {

    /*
     *   attempt ──endpoint picked──┬──idle connection, or room on a shared one────────────────> found
     *      ^ │                     ├──none idle──────> connecting ──connected────────────────> found
     *      │ │                     └──no room────────> awaited ─────room, or its own socket──> found
     *      │ └──no endpoint left, budget spent──> failed      │
     *      └──────────connect failed, nothing to wait for─────┘
     *
     * In a pool with limits, an attempt first takes a slot at its endpoint, and may wait in the queue for it.
     * What comes of a wait comes in a turn of its own: the client's side is then told to go on (`BackendCall.sendRest`).
     */
    private final HttpWorker http;
    private final Worker worker;
    private final BackendCall exchange;

    /** What the endpoint is judged by: the exchange's, begun here for each endpoint anew. */
    private final Passage passage;

    private final Bond bond;

    private Pool pool;
    private long key;
    private HttpSettings settings;
    private Client client;
    private List<Endpoint> tried;
    private int retryEpoch;

    /** The endpoint whose connection was lost last, to be connected to once more when there is no other; null when it was. */
    private Endpoint lost;

    /** Whether a client that is bound was kept at its endpoint though its connection was lost. */
    private boolean stayed;

    private Connecting connecting;

    /** The endpoint that was picked last. */
    private Endpoint target;

    /** Null unless the exchange waits for an endpoint to restart. */
    private ConnectRetry retry;

    /** Null unless this exchange has had to wait for first health checks. */
    private FirstCheckWait checkWait;

    /** Null unless the pool has limits. It outlasts the search: {@link #releaseSlot} ends it. */
    private EndpointSlot slot;

    /** Whether the request waits in the pool's queue, or was turned away there. */
    private boolean queued;

    /** Whether that wait is for the endpoint of a connection that belongs to the client. */
    private boolean privateQueued;

    /** Where it waits for room on a shared connection; null when it does not. */
    private SharedUpstreams awaited;

    /** A connection of HTTP/2 that is this exchange's alone, while it waits there to learn what the endpoint takes. */
    private Http2Upstream greeting;

    /** Since when the search goes on: its budget is not what an endpoint had that answered nothing. */
    private long begunNanos;

    private boolean idleAllowed;

    /** Whether the endpoints of the pool choose between the versions of HTTP. */
    private boolean theirChoice;

    Search(HttpWorker http, BackendCall exchange, Passage passage, Bond bond) {
        this.http = http;
        this.worker = http.worker();
        this.exchange = exchange;
        this.passage = passage;
        this.bond = bond;
    }

    /**
     * Begins for a new exchange.
     *
     * @param hashKey by which the pool chooses, where it hashes
     */
    void begin(Pool searched, long hashKey, HttpSettings current, Client from, long nowNanos) {
        usePool(searched, hashKey);
        settings = current;
        client = from;
        tried = null;
        lost = null;
        stayed = false;
        idleAllowed = true;
        queued = false;
        begunNanos = nowNanos;
        if (!tryPrivate(nowNanos)) {
            attempt(nowNanos);
        }
    }

    /** Also for a queued request that moves on to the pool's next version. */
    void usePool(Pool searched, long hashKey) {
        pool = searched;
        key = hashKey;
        theirChoice = searched.upstreamProtocol() == UpstreamProtocol.AUTO && searched.tlsOrNull() != null;
    }

    /** A connection that belongs to the client goes before balancing and session affinity: it holds the client's login. */
    private boolean tryPrivate(long nowNanos) {
        PrivateUpstream own = exchange.takePrivateOrNull();
        if (own == null) {
            return false;
        }
        if (own.connection() instanceof Http2Upstream http2 && !http2.roomy()) {
            own.closeIdle();
            return false;
        }
        if (pool.limited() && !slot().tryAcquire(pool, own.endpoint())) {
            if (!own.tryKeep()) {
                own.closeIdle();
            }
            awaitSlot(true);
            return true;
        }
        passage.begin(own.endpoint().traffic(), worker.index(), nowNanos);
        if (own.connection() instanceof Http1Upstream http1) {
            exchange.onFound(http1);
        } else {
            sendOver((Http2Upstream) own.connection());
        }
        return true;
    }

    /** From now on over connections that carry nothing else, and that no end is on its way to. */
    void avoidIdle() {
        idleAllowed = false;
    }

    /**
     * Leaves {@code endpoint} for another one; it gets a second chance when there is no other. A client that is bound to it stays at
     * first: what was lost may be no more than a connection that had been idle for too long.
     *
     * @param endpoint null if only the link has failed, so that the same endpoint may be picked again
     */
    void leave(Endpoint endpoint) {
        if (slot != null) {
            slot.release();
        }
        if (endpoint == null) {
            return;
        }
        if (!stayed && bond.outcomeOrNull() == AffinityOutcome.KEPT) {
            stayed = true;
            return;
        }
        addTried(endpoint);
        lost = endpoint;
    }

    /** Begins once more for the same exchange. */
    void again() {
        begunNanos = worker.nowNanos();
        attempt(begunNanos);
    }

    /** {@code endpoint} wants HTTP/1.1, which is remembered. Returns whether it may have that. */
    boolean tryHttp1(Endpoint endpoint) {
        if (theirChoice) {
            endpoint.shared(worker).requireHttp1(worker.nowNanos());
        }
        return theirChoice;
    }

    /** Begins once more for the same exchange, at {@code endpoint} and over HTTP/1.1. */
    void againOverHttp1(Endpoint endpoint) {
        begunNanos = worker.nowNanos();
        passage.begin(endpoint.traffic(), worker.index(), begunNanos);
        goAlone(endpoint, begunNanos, false);
    }

    void measure(Footprint footprint) {
        if (connecting != null) {
            connecting.measure(footprint);
        }
    }

    /** Ends without an outcome. Harmless when it has ended. */
    void stop() {
        endRetry();
        if (checkWait != null) {
            checkWait.cancel();
            checkWait = null;
        }
        if (connecting != null) {
            connecting.cancel();
            connecting = null;
        }
        if (awaited != null) {
            awaited.stopWaiting(this);
            awaited = null;
        }
        if (greeting != null) {
            greeting.abandonGreeting();
            greeting = null;
        }
    }

    /** Gives up the place among those who wait for a restart. */
    void endRetry() {
        if (retry != null) {
            retry.end();
            retry = null;
        }
    }

    /** Goes on with another endpoint if a connection to one that is {@code down} is being opened or waited for. */
    void disconnectFrom(Predicate<Endpoint> down) {
        if ((connecting != null || awaited != null || greeting != null) && down.test(target)) {
            stop();
            moveOnFrom(target);
        }
    }

    private void moveOnFrom(Endpoint down) {
        passage.end();
        addTried(down);
        attempt(worker.nowNanos());
        exchange.sendRest();
    }

    /** Connects have a deadline of their own; the waits for room, and for SETTINGS, have the exchange's. */
    void onDeadline(long nowNanos) {
        if (greeting != null) {
            greeting.abandonGreeting();
            failGreeting(ConnectFailure.TIMED_OUT);
            return;
        }
        if (awaited == null) {
            return;
        }
        long leftNanos = leftNanos(nowNanos);
        if (leftNanos <= 0) {
            exchange.fail(Failure.UNAVAILABLE);
        } else {
            exchange.arm(leftNanos);
        }
    }

    private long leftNanos(long nowNanos) {
        return pool.timeouts().connectBudget().toNanos() - (nowNanos - begunNanos);
    }

    private void addTried(Endpoint endpoint) {
        if (tried == null) {
            tried = new ArrayList<>(2);
        }
        tried.add(endpoint);
    }

    // ---- an endpoint

    private void attempt(long nowNanos) {
        if (retryEpoch != pool.retryEpoch()) {
            retryEpoch = pool.retryEpoch();
            tried = null;
        }
        boolean awaitsChecks = pool.awaitsChecks();
        Endpoint endpoint =
                pool.limited() ? slot().pick(pool, tried, () -> pickOrNull(nowNanos)) : pickOrNull(nowNanos);
        if (slotBlocked()) {
            awaitSlot(false);
            return;
        }
        if (endpoint == null && awaitsChecks && tryAwaitChecks()) {
            return;
        }
        if (endpoint == null) {
            waitForRestartOrFail(nowNanos);
            return;
        }
        goTo(endpoint, nowNanos);
    }

    private Endpoint pickOrNull(long nowNanos) {
        Endpoint endpoint = bond.pickOrNull(pool, worker, tried, key, nowNanos);
        if (endpoint == null && !slotBlocked()) {
            endpoint = lost == null || pool.rulesOut(lost) ? null : lost;
            lost = null;
        }
        return endpoint;
    }

    private void goTo(Endpoint endpoint, long nowNanos) {
        target = endpoint;
        passage.begin(endpoint.traffic(), worker.index(), nowNanos);
        boolean anyVersion = !wantsHttp1(endpoint, nowNanos);
        if (anyVersion
                && pool.mayShare()
                && !exchange.logsIn()
                && !endpoint.shared(worker).alone()) {
            share(endpoint, endpoint.shared(worker), nowNanos);
        } else {
            goAlone(endpoint, nowNanos, anyVersion);
        }
    }

    /** The wait does not count against the connect budget. */
    private boolean tryAwaitChecks() {
        passage.end();
        if (checkWait == null) {
            checkWait = new FirstCheckWait(worker, pool, () -> {
                again();
                exchange.sendRest();
            });
        }
        return checkWait.tryWait();
    }

    private void waitForRestartOrFail(long nowNanos) {
        passage.end();
        if (retry == null) {
            retry = ConnectRetry.begin(worker, pool, tried, leftNanos(nowNanos), () -> {
                tried = null;
                attempt(worker.nowNanos());
                exchange.sendRest();
            });
        }
        if (retry == null || !retry.trySchedule()) {
            exchange.fail(Failure.UNAVAILABLE);
        }
    }

    /** A request of gRPC is not touched by what another one, of which a client is the author, has brought about. */
    private boolean wantsHttp1(Endpoint endpoint, long nowNanos) {
        return theirChoice
                && (exchange.logsIn()
                        || exchange.upgradesOverHttp1()
                        || endpoint.shared(worker).http1Required(nowNanos))
                && !exchange.speaksGrpc();
    }

    /** @param anyVersion whether the endpoint may choose HTTP/2 where there is TLS */
    private void goAlone(Endpoint endpoint, long nowNanos, boolean anyVersion) {
        LoneUpstream idle = idleAllowed && pool.sendProxy() == SendProxy.OFF
                ? endpoint.idle(worker).popOrNull()
                : null;
        if (idle != null) {
            exchange.onFound((Http1Upstream) idle);
        } else {
            connect(endpoint, nowNanos, anyVersion);
        }
    }

    // ---- endpoint limits

    private EndpointSlot slot() {
        if (slot == null) {
            slot = new EndpointSlot(worker, pool, this);
        }
        return slot;
    }

    private boolean slotBlocked() {
        return slot != null && slot.blocked();
    }

    private void awaitSlot(boolean forPrivate) {
        passage.end();
        privateQueued = forPrivate;
        queued = true;
        if (!slot.waiting()) {
            exchange.fail(Failure.QUEUE_FULL);
        } else {
            // The slot has the queue's deadline. This replaces a previous attempt's with that of the whole request.
            exchange.arm(PoolTimeouts.NEVER.toNanos());
        }
    }

    boolean queued() {
        return queued;
    }

    @Override
    public void onSlot(Endpoint endpoint) {
        queued = false;
        begunNanos = worker.nowNanos();
        if (!privateQueued) {
            goTo(endpoint, begunNanos);
        } else if (!tryPrivate(begunNanos)) {
            attempt(begunNanos);
        }
        exchange.sendRest();
    }

    @Override
    public void onPickAgain(Pool current) {
        queued = false;
        if (current != pool) {
            lost = null;
            exchange.moveTo(current);
        }
        again();
        exchange.sendRest();
    }

    @Override
    public void onQueueTimeout() {
        exchange.fail(Failure.QUEUE_TIMEOUT);
    }

    /** The request, or the tunnel that it became, is over. */
    void releaseSlot() {
        if (slot != null) {
            slot.release();
            slot = null;
        }
    }

    // ---- shared connections

    /**
     * Takes a stream of one of the connections, or waits for one. Where the endpoint lets none of them have any it is left for another one,
     * and waited for only if there is no other.
     */
    private void share(Endpoint endpoint, SharedUpstreams shared, long nowNanos) {
        SharedUpstream roomy = shared.waiting() == 0 ? shared.roomyOrNull() : null;
        if (roomy != null) {
            sendOver(roomy);
            return;
        }
        long leftNanos = leftNanos(nowNanos);
        if (leftNanos <= 0) {
            exchange.fail(Failure.UNAVAILABLE);
            return;
        }
        if (shared.barred() && (tried == null || !tried.contains(endpoint))) {
            passage.end();
            addTried(endpoint);
            lost = lost == null ? endpoint : lost;
            attempt(nowNanos);
            return;
        }
        int streams = pool.http2().maxStreams();
        int connections = pool.http2().maxConnections();
        if (!shared.tryAwait(this, streams * connections)) {
            passage.end();
            addTried(endpoint);
            attempt(nowNanos);
            return;
        }
        awaited = shared;
        exchange.arm(leftNanos);
        if (shared.lacks(connections, shared.exchangesOfEach(streams))) {
            openOneMore(endpoint);
        }
        shared.handOutLater();
    }

    @Override
    public void openOneMore(Endpoint endpoint) {
        new SharedOpening(http, pool, endpoint, awaited, exchange.arrivedNanos()).start(settings.bufferBytes());
    }

    private void sendOver(SharedUpstream shared) {
        Http2Upstream connection = (Http2Upstream) shared;
        if (!connection.tunnels() && exchange.opensWebSocket()) {
            connection.endIfAlone();
            tunnelOverHttp1(connection.endpoint());
            return;
        }
        if (connection.carriesOthers() && !exchange.headFits(connection)) {
            Endpoint endpoint = connection.endpoint();
            share(endpoint, endpoint.forLongHeads(worker), worker.nowNanos());
            return;
        }
        exchange.onFound(connection.newStream());
    }

    /** An endpoint that could choose between both versions may well take a WebSocket over the older one. */
    private void tunnelOverHttp1(Endpoint endpoint) {
        if (pool.upstreamProtocol() == UpstreamProtocol.AUTO) {
            connect(endpoint, worker.nowNanos(), false);
        } else {
            exchange.fail(Failure.NO_TUNNEL);
        }
    }

    @Override
    public void onRoom(SharedUpstream connection) {
        awaited = null;
        passage.sent(worker.nowNanos());
        sendOver(connection);
        exchange.sendRest();
    }

    @Override
    public void onAlone(Endpoint endpoint, TcpSocket socket) {
        awaited = null;
        onConnected(endpoint, socket);
    }

    /** An endpoint that was left for the end of its connections only may be tried once more when there is no other. */
    @Override
    public void onNoRoom(Endpoint endpoint) {
        awaited = null;
        passage.end();
        if (tried != null && tried.contains(endpoint)) {
            lost = endpoint;
        }
        attempt(worker.nowNanos());
        exchange.sendRest();
    }

    // ---- new connections

    private void connect(Endpoint endpoint, long nowNanos, boolean anyVersion) {
        long leftNanos = leftNanos(nowNanos);
        if (leftNanos <= 0) {
            exchange.fail(Failure.UNAVAILABLE);
            return;
        }
        target = endpoint;
        exchange.onConnecting(endpoint, nowNanos);
        byte[] header = client.requestHeaderOrNull(pool.sendProxy());
        connecting = new Connecting(worker, endpoint, this);
        connecting.start(
                settings.bufferBytes(),
                Math.min(leftNanos, pool.timeouts().connect().toNanos()),
                anyVersion ? Prelude.ofHttp(header, pool.tlsOrNull()) : Prelude.ofHttp1(header, pool.tlsOrNull()));
    }

    @Override
    public void onConnected(Endpoint endpoint, TcpSocket socket) {
        connecting = null;
        if (pool.rulesOut(endpoint)) {
            // It went DOWN during the connect. The requests that it had have moved, and nothing would move this one.
            socket.reset();
            moveOnFrom(endpoint);
            return;
        }
        socket.keepAlive(pool.config().connections().keepalive());
        passage.sent(worker.nowNanos());
        if (Http2Upstream.spokenOver(socket, pool)) {
            if (pool.mayShare()) {
                endpoint.shared(worker).sharesAgain();
            }
            goOverLone(socket, endpoint);
        } else if (pool.upstreamProtocol() == UpstreamProtocol.H2) {
            socket.close();
            endpoint.unreachable(ConnectFailure.NOT_HTTP2.phrase(), worker.nowNanos());
            onConnectFailed(endpoint, ConnectFailure.NOT_HTTP2);
            return;
        } else {
            exchange.onFound(Http1Upstream.over(socket, endpoint, http));
        }
        exchange.sendRest();
    }

    /** At once, unless the endpoint's SETTINGS have to say first whether it takes a WebSocket. */
    private void goOverLone(TcpSocket socket, Endpoint endpoint) {
        if (!exchange.opensWebSocket()) {
            sendOver(Http2Upstream.over(socket, endpoint, http, pool, 1, null));
            return;
        }
        greeting = Http2Upstream.over(socket, endpoint, http, pool, 1, this);
        exchange.arm(
                Math.min(leftNanos(worker.nowNanos()), pool.timeouts().connect().toNanos()));
    }

    @Override
    public void onGreeted() {
        if (!greeting.roomy()) {
            failGreeting(ConnectFailure.NOT_HTTP2);
            return;
        }
        Http2Upstream greeted = greeting;
        greeting = null;
        passage.sent(worker.nowNanos());
        sendOver(greeted);
        exchange.sendRest();
    }

    @Override
    public void onGreetingFailed() {
        failGreeting(ConnectFailure.NOT_HTTP2);
    }

    @Override
    public void onGreetingLinkDown() {
        Endpoint endpoint = greeting.endpoint();
        greeting = null;
        connect(endpoint, worker.nowNanos(), true);
    }

    private void failGreeting(ConnectFailure failure) {
        Endpoint endpoint = greeting.endpoint();
        greeting = null;
        endpoint.connectFailures().increment();
        if (!excuses(failure)) {
            endpoint.unreachable(failure.phrase(), worker.nowNanos());
        }
        onConnectFailed(endpoint, failure);
    }

    @Override
    public boolean excuses(ConnectFailure failure) {
        return failure.mayBeOwnNetwork() && pool.cutOffSince(worker, exchange.arrivedNanos());
    }

    @Override
    public void onConnectFailed(Endpoint endpoint, ConnectFailure failure) {
        connecting = null;
        awaited = null;
        if (!failure.blamesEndpoint()) {
            exchange.fail(Failure.OUT_OF_RESOURCES);
            return;
        }
        if (retry == null && !excuses(failure)) {
            passage.failed(worker.nowNanos());
        } else {
            passage.end();
        }
        exchange.noteRetry();
        pool.counters().connectFailovers().increment();
        addTried(endpoint);
        attempt(worker.nowNanos());
        exchange.sendRest();
    }
}
