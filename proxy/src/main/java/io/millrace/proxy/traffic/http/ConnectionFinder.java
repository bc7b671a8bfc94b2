package io.millrace.proxy.traffic.http;

import static java.util.Objects.requireNonNull;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.ConnectFailure;
import io.millrace.proxy.backend.upstream.Connecting;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.LoneUpstream;
import io.millrace.proxy.backend.upstream.Prelude;
import io.millrace.proxy.backend.upstream.SharedUpstream;
import io.millrace.proxy.backend.upstream.SharedUpstreams;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.wire.BodyFraming;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds a connection to the endpoint that a {@link Search} has picked: an idle one, a stream on a shared one, or a new
 * one. It ends with {@link BackendCall#onFound} or {@link BackendCall#fail}, or sends the search to another endpoint.
 *
 * <p>Threading: the worker of the client's connection.
 */
@NullMarked
final class ConnectionFinder implements Connecting.Listener, SharedUpstreams.Waiter, UpstreamConnection.Greeted {

    private static final String NO_ROOM = "no_connection";

    /** Backends close idle connections without notice, some after only 2 s. A request that crosses the close is lost. */
    private static final long SURELY_OPEN_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final UpstreamConnection.Factory upstreams;
    private final Worker worker;
    private final BackendCall call;
    private final Exchange exchange;
    private final Search search;

    private @Nullable Connecting connecting;

    /** Where the request waits for room on a shared connection. */
    private @Nullable SharedUpstreams awaited;

    /** An HTTP/2 connection for this request alone, while it waits for the endpoint's SETTINGS. */
    private @Nullable UpstreamConnection greeting;

    /** False after a lost connection, because the backend may be closing the idle ones too. */
    boolean idleAllowed;

    ConnectionFinder(BackendCall call, Exchange exchange, Search search) {
        this.upstreams = exchange.http.upstreams;
        this.worker = call.worker;
        this.exchange = exchange;
        this.call = call;
        this.search = search;
    }

    private Pool pool() {
        return search.pool();
    }

    /** Whether the pool's endpoints choose the HTTP version in the TLS handshake. */
    private boolean negotiatesVersion() {
        return pool().upstreamProtocol() == UpstreamProtocol.AUTO && pool().tlsOrNull() != null;
    }

    /** Goes on with another endpoint if a connection to one that is {@code down} is being opened or waited for. */
    void disconnectFrom(Predicate<Endpoint> down) {
        if ((connecting != null || awaited != null || greeting != null) && down.test(call.attempt.endpoint())) {
            search.stop();
            leaveDownEndpoint();
        }
    }

    private void leaveDownEndpoint() {
        call.attempt.end(Attempt.End.CANCELLED, "endpoint_down");
        search.skip(call.attempt.endpoint());
        call.sendRest();
    }

    /** Cancels the connect or the wait, if there is one. */
    void stop() {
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

    /** Remembers that {@code endpoint} requires HTTP/1.1. Returns whether the pool allows that. */
    boolean tryHttp1(Endpoint endpoint) {
        if (negotiatesVersion()) {
            endpoint.shared(worker).requireHttp1(worker.nowNanos());
        }
        return negotiatesVersion();
    }

    void measure(Footprint footprint) {
        if (connecting != null) {
            connecting.measure(footprint);
        }
    }

    /** Connects have a deadline of their own; the waits for room, and for SETTINGS, have the exchange's. */
    void onDeadline() {
        if (greeting != null) {
            greeting.abandonGreeting();
            failGreeting(ConnectFailure.TIMED_OUT);
        } else if (awaited != null) {
            call.fail(Failure.UNAVAILABLE);
        }
    }

    /** Finds a connection to the endpoint that the search has picked. */
    void goTo(Endpoint endpoint, long nowNanos) {
        if (pool().upstreamProtocol() == UpstreamProtocol.FASTCGI) {
            goOverFastCgi(endpoint, nowNanos);
            return;
        }
        boolean anyVersion = !wantsHttp1(endpoint, nowNanos);
        if (anyVersion
                && pool().mayShare()
                && !call.logsIn()
                && !endpoint.shared(worker).alone()) {
            share(endpoint, endpoint.shared(worker), nowNanos);
        } else {
            goAlone(endpoint, nowNanos, anyVersion);
        }
    }

    private void goOverFastCgi(Endpoint endpoint, long nowNanos) {
        if (call.fastCgiParams() == null) {
            // A reload has changed the pool's protocol while the request waited.
            call.fail(Failure.UNAVAILABLE);
        } else if (call.head().framing() == BodyFraming.CHUNKED) {
            // It has overflowed the buffer, and without a length the script would see an empty body.
            call.fail(Failure.BODY_TOO_LARGE);
        } else {
            connect(endpoint, nowNanos, false);
        }
    }

    /** Never for gRPC, so that another client's request cannot force it onto HTTP/1.1. */
    private boolean wantsHttp1(Endpoint endpoint, long nowNanos) {
        return negotiatesVersion()
                && (call.logsIn()
                        || call.upgradesOverHttp1()
                        || endpoint.shared(worker).http1Required(nowNanos))
                && !call.speaksGrpc();
    }

    /** Takes an idle or new connection of its own. With {@code anyVersion} a TLS endpoint may choose HTTP/2. */
    void goAlone(Endpoint endpoint, long nowNanos, boolean anyVersion) {
        if (idleAllowed && endpoint.transparent() && trySameClient(endpoint, anyVersion)) {
            return;
        }
        LoneUpstream idle = idleAllowed && !pool().config().upstream().identifiesClient()
                ? endpoint.idle(worker).popOrNull()
                : null;
        if (idle != null && mayReuse(idle.idleSinceNanos(), nowNanos)) {
            call.onFound(((UpstreamConnection) idle).newStream(), nowNanos);
            return;
        }
        if (idle != null) {
            // The new one takes its place, so that rare requests do not pile up connections.
            idle.closeIdle();
        }
        connect(endpoint, nowNanos, anyVersion);
    }

    /** Only for HTTP/1.1. HTTP/2 announces a close with GOAWAY, after which any request can be retried. */
    private boolean mayReuse(long idleSinceNanos, long nowNanos) {
        return nowNanos - idleSinceNanos <= SURELY_OPEN_NANOS || call.repeats.survivesClose();
    }

    /** Takes an idle transparent connection that an earlier request of this client connection has left. */
    private boolean trySameClient(Endpoint endpoint, boolean anyVersion) {
        boolean http1 = !(negotiatesVersion() && call.speaksGrpc());
        PrivateUpstream idle =
                exchange.downstream.privateUpstreams().takeFor(endpoint, exchange.request, http1, anyVersion);
        if (idle == null) {
            return false;
        }
        long nowNanos = worker.nowNanos();
        if (!idle.connection().multiplexed() && !mayReuse(idle.idleSinceNanos, nowNanos)) {
            idle.closeIdle();
            return false;
        }
        sendOver(idle.connection(), nowNanos);
        return true;
    }

    // ---- shared connections

    /**
     * Takes a stream on a shared connection, or waits for one. An endpoint that allows no streams at all is waited for
     * only if there is no other.
     */
    private void share(Endpoint endpoint, SharedUpstreams shared, long nowNanos) {
        SharedUpstream roomy = shared.waiting() == 0 ? shared.roomyOrNull() : null;
        if (roomy != null) {
            sendOver((UpstreamConnection) roomy, nowNanos);
            return;
        }
        long leftNanos = search.leftNanos(nowNanos);
        if (leftNanos <= 0) {
            call.fail(Failure.UNAVAILABLE);
            return;
        }
        if (shared.barred() && !search.hasTried(endpoint)) {
            call.attempt.end(Attempt.End.CANCELLED, NO_ROOM);
            search.postpone(endpoint);
            return;
        }
        int streams = pool().http2().maxStreams();
        int connections = pool().http2().maxConnections();
        if (!shared.tryAwait(this, streams * connections)) {
            call.attempt.end(Attempt.End.CANCELLED, NO_ROOM);
            search.skip(endpoint);
            return;
        }
        awaited = shared;
        exchange.arm(Exchange.Wait.CONNECTION, leftNanos);
        if (shared.lacks(connections, shared.exchangesOfEach(streams))) {
            openOneMore(endpoint);
        }
        shared.handOutLater();
    }

    @Override
    public void openOneMore(Endpoint endpoint) {
        int bufferBytes = exchange.settings().bufferBytes();
        upstreams.openShared(endpoint, pool(), requireNonNull(awaited), exchange.begunNanos(), bufferBytes);
    }

    void sendOver(UpstreamConnection connection, long nowNanos) {
        if (call.opensWebSocket() && !connection.tryTunnel()) {
            tunnelOverHttp1(connection.endpoint());
        } else if (connection.fits(call)) {
            call.onFound(connection.newStream(), nowNanos);
        } else {
            share(connection.endpoint(), connection.endpoint().forLongHeads(worker), nowNanos);
        }
    }

    /** An endpoint that speaks both versions may accept a WebSocket over HTTP/1.1. */
    private void tunnelOverHttp1(Endpoint endpoint) {
        if (pool().upstreamProtocol() == UpstreamProtocol.AUTO) {
            connect(endpoint, worker.nowNanos(), false);
        } else {
            call.fail(Failure.NO_TUNNEL);
        }
    }

    @Override
    public void onRoom(SharedUpstream connection) {
        awaited = null;
        sendOver((UpstreamConnection) connection, worker.nowNanos());
        call.sendRest();
    }

    @Override
    public void onAlone(Endpoint endpoint, TcpSocket socket) {
        awaited = null;
        onConnected(endpoint, socket);
    }

    @Override
    public void onNoRoom(Endpoint endpoint) {
        awaited = null;
        call.attempt.end(Attempt.End.CANCELLED, NO_ROOM);
        search.onNoRoom(endpoint);
    }

    // ---- new connections

    private void connect(Endpoint endpoint, long nowNanos, boolean anyVersion) {
        long leftNanos = search.leftNanos(nowNanos);
        if (leftNanos <= 0) {
            call.fail(Failure.UNAVAILABLE);
            return;
        }
        exchange.recorder.connecting(endpoint, nowNanos);
        byte[] header = call.client().requestHeaderOrNull(pool().sendProxy());
        connecting = new Connecting(worker, endpoint, this);
        connecting.onBehalfOf(call.client().address());
        connecting.start(
                exchange.settings().bufferBytes(),
                Math.min(leftNanos, pool().timeouts().connect().toNanos()),
                anyVersion ? Prelude.ofHttp(header, pool().tlsOrNull()) : Prelude.ofHttp1(header, pool().tlsOrNull()));
    }

    @Override
    public void onConnected(Endpoint endpoint, TcpSocket socket) {
        connecting = null;
        if (pool().rulesOut(endpoint)) {
            // It went DOWN during the connect. The requests that it had have moved, and nothing would move this one.
            socket.reset();
            leaveDownEndpoint();
            return;
        }
        if (pool().upstreamProtocol() != UpstreamProtocol.FASTCGI) {
            socket.keepAlive(pool().config().connections().keepalive());
        }
        boolean http2 = upstreams.speaksHttp2(socket, pool());
        if (!http2 && pool().upstreamProtocol() == UpstreamProtocol.H2) {
            socket.close();
            endpoint.unreachable(ConnectFailure.NOT_HTTP2.phrase(), worker.nowNanos());
            onConnectFailed(endpoint, ConnectFailure.NOT_HTTP2);
            return;
        }
        if (http2 && pool().mayShare()) {
            endpoint.shared(worker).sharesAgain();
        }
        if (http2 && call.opensWebSocket()) {
            // Only the endpoint's SETTINGS show whether it takes a WebSocket.
            greeting = upstreams.open(socket, endpoint, pool(), this);
            long leftNanos = search.leftNanos(worker.nowNanos());
            exchange.arm(
                    Exchange.Wait.CONNECTION,
                    Math.min(leftNanos, pool().timeouts().connect().toNanos()));
        } else {
            sendOver(upstreams.open(socket, endpoint, pool(), null), worker.nowNanos());
        }
        call.sendRest();
    }

    @Override
    public void onGreeted() {
        UpstreamConnection greeted = requireNonNull(greeting);
        if (!greeted.roomy()) {
            failGreeting(ConnectFailure.NOT_HTTP2);
            return;
        }
        greeting = null;
        sendOver(greeted, worker.nowNanos());
        call.sendRest();
    }

    @Override
    public void onGreetingFailed() {
        failGreeting(ConnectFailure.NOT_HTTP2);
    }

    @Override
    public void onGreetingLinkDown() {
        Endpoint endpoint = requireNonNull(greeting).endpoint();
        greeting = null;
        connect(endpoint, worker.nowNanos(), true);
    }

    private void failGreeting(ConnectFailure failure) {
        Endpoint endpoint = requireNonNull(greeting).endpoint();
        greeting = null;
        endpoint.connectFailures().increment();
        if (!excuses(failure)) {
            endpoint.unreachable(failure.phrase(), worker.nowNanos());
        }
        onConnectFailed(endpoint, failure);
    }

    @Override
    public boolean excuses(ConnectFailure failure) {
        return failure.mayBeOwnNetwork() && pool().live().cutOffSince(worker, exchange.begunNanos());
    }

    @Override
    public void onConnectFailed(Endpoint endpoint, ConnectFailure failure) {
        connecting = null;
        awaited = null;
        exchange.recorder.connectFailed(failure);
        boolean blamed = failure.blamesEndpoint() && !search.waitsForRestart() && !excuses(failure);
        call.attempt.end(blamed ? Attempt.End.FAILED : Attempt.End.CANCELLED, failure.word());
        if (failure.blamesEndpoint()) {
            exchange.course().retried();
            search.failOver(endpoint);
            call.sendRest();
        } else {
            call.fail(Failure.OUT_OF_RESOURCES);
        }
    }
}
