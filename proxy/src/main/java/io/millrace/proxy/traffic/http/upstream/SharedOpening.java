package io.millrace.proxy.traffic.http.upstream;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.ConnectFailure;
import io.millrace.proxy.backend.upstream.Connecting;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.Prelude;
import io.millrace.proxy.backend.upstream.SharedUpstreams;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.http.UpstreamConnection;

/**
 * The opening of one connection to be shared, for all exchanges that wait for it: from the connect to the endpoint's SETTINGS.
 *
 * <p>Threading: its worker. Time: all of it within the pool's connect timeout.
 *
 * <p>Why no request is sent ahead of the SETTINGS, as it might be: only they show that HTTP/2 is spoken there, and how many streams are
 * welcome. Until then every request can go elsewhere, whatever its method; and it is one round trip for thousands of requests.
 */
final class SharedOpening extends Deadline
        implements Connecting.Listener, SharedUpstreams.Opening, UpstreamConnection.Greeted {

    /*
     *   CONNECTING ──connected, h2──> GREETING ──SETTINGS──> opened
     *       │  └──connected, http/1.1 chosen──> opened alone     │
     *       └────────────────failed, too late───────────────────┘──> failed
     */
    private final HttpUpstreams upstreams;
    private final Worker worker;
    private final Pool pool;
    private final Endpoint endpoint;
    private final SharedUpstreams shared;
    private final long wantedNanos;
    private Connecting connecting;
    private Http2Upstream greeting;
    private long startedNanos;
    private int bufferBytes;

    /**
     * @param shared where the connection is to stand
     * @param wantedNanos when the request that asks for it arrived
     */
    SharedOpening(HttpUpstreams upstreams, Pool pool, Endpoint endpoint, SharedUpstreams shared, long wantedNanos) {
        this.upstreams = upstreams;
        this.worker = upstreams.http.worker();
        this.pool = pool;
        this.endpoint = endpoint;
        this.shared = shared;
        this.wantedNanos = wantedNanos;
    }

    void start(int bufferBytes) {
        this.bufferBytes = bufferBytes;
        shared.openingBegun(this);
        connect();
    }

    private void connect() {
        startedNanos = worker.nowNanos();
        connecting = new Connecting(worker, endpoint, this);
        connecting.start(bufferBytes, timeoutNanos(), Prelude.ofHttp(null, pool.tlsOrNull()));
    }

    private long timeoutNanos() {
        return pool.timeouts().connect().toNanos();
    }

    @Override
    public void onConnected(Endpoint connected, TcpSocket socket) {
        connecting = null;
        socket.keepAlive(pool.config().connections().keepalive());
        if (upstreams.speaksHttp2(socket, pool)) {
            worker.setDeadline(this, timeoutNanos() - (worker.nowNanos() - startedNanos));
            int maxStreams = shared.exchangesOfEach(pool.http2().maxStreams());
            greeting = Http2Upstream.over(socket, endpoint, upstreams, pool, maxStreams, this);
        } else if (pool.upstreamProtocol() == UpstreamProtocol.AUTO) {
            shared.openedAlone(this, socket);
        } else {
            socket.close();
            fail(ConnectFailure.NOT_HTTP2);
        }
    }

    @Override
    public boolean excuses(ConnectFailure failure) {
        return failure.mayBeOwnNetwork() && pool.live().cutOffSince(worker, wantedNanos);
    }

    @Override
    public void onConnectFailed(Endpoint failed, ConnectFailure failure) {
        connecting = null;
        shared.openingFailed(this, failure);
    }

    @Override
    public void onGreeted() {
        worker.cancelDeadline(this);
        shared.opened(this, greeting);
    }

    @Override
    public void onGreetingFailed() {
        worker.cancelDeadline(this);
        fail(ConnectFailure.NOT_HTTP2);
    }

    @Override
    public void onGreetingLinkDown() {
        worker.cancelDeadline(this);
        greeting = null;
        connect();
    }

    @Override
    protected void onDeadline() {
        greeting.abandonGreeting();
        fail(ConnectFailure.TIMED_OUT);
    }

    private void fail(ConnectFailure failure) {
        endpoint.connectFailures().increment();
        if (!excuses(failure)) {
            endpoint.unreachable(failure.phrase(), worker.nowNanos());
        }
        shared.openingFailed(this, failure);
    }

    @Override
    public void cancel() {
        worker.cancelDeadline(this);
        if (connecting != null) {
            connecting.cancel();
        }
        if (greeting != null) {
            greeting.abandonGreeting();
        }
    }
}
