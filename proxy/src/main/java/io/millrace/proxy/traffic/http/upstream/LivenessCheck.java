package io.millrace.proxy.traffic.http.upstream;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.ConnectFailure;
import io.millrace.proxy.backend.upstream.Connecting;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.Prelude;
import io.millrace.proxy.control.decision.NodeCondition.State;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.stats.outcome.UsualTime;
import io.millrace.proxy.traffic.http.UpstreamConnection;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The test of a shared HTTP/2 connection that stays silent after a request. The connection is replaced only if its
 * requests have a better place: a new connection that responds, or another endpoint. A backend that pauses responds on
 * neither connection, and so keeps its requests.
 *
 * <p>Threading: the connection's worker. Limits: one frame for each request, and one test connection at a time.
 */
@NullMarked
final class LivenessCheck extends Deadline implements Connecting.Listener, UpstreamConnection.Greeted {

    /** Any input leads back to {@link #ALIVE}. */
    private enum State {
        ALIVE,
        AWAITING_RESPONSE,
        AWAITING_ACK,
        CONNECTING,
        /** A backend whose pause ends may respond on the new connection first. */
        GRACE,
        REPLACED
    }

    private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int BUFFER_BYTES = 16 * 1024;

    private final Http2Upstream tested;
    private final HttpUpstreams upstreams;
    private final Worker worker;
    private final Endpoint endpoint;
    private Pool pool;
    private State state = State.ALIVE;
    private int generation;
    private long silentSinceNanos;
    private boolean lostRequest;
    private @Nullable Connecting connecting;
    private @Nullable UpstreamConnection greeting;

    LivenessCheck(Http2Upstream tested, HttpUpstreams upstreams, Pool pool) {
        this.tested = tested;
        this.upstreams = upstreams;
        this.worker = upstreams.http.worker();
        this.endpoint = tested.endpoint();
        this.pool = pool;
        this.generation = endpoint.connectionGeneration();
    }

    void onRequest() {
        if (state == State.ALIVE) {
            silentSinceNanos = worker.coarseNanos();
            lostRequest = false;
            enter(State.AWAITING_RESPONSE);
        }
    }

    /** A request that was sent at {@code sentNanos} has lost its client, or timed out, without a response. */
    void onGivenUp(long sentNanos) {
        lostRequest |= worker.coarseNanos() - sentNanos >= UsualTime.MIN_WAIT_NANOS;
    }

    void onInput() {
        state = State.ALIVE;
        generation = endpoint.connectionGeneration();
        closeTestConnection();
    }

    /** Whether it has had no input since a connection to its endpoint was found dead. */
    boolean suspect() {
        return generation != endpoint.connectionGeneration();
    }

    void stop() {
        worker.cancelDeadline(this);
        closeTestConnection();
    }

    private void enter(State next) {
        state = next;
        worker.setDeadline(this, STEP_NANOS);
    }

    @Override
    protected void onDeadline() {
        switch (state) {
            case ALIVE, REPLACED -> {}
            case AWAITING_RESPONSE -> {
                enter(State.AWAITING_ACK);
                tested.requestAck();
            }
            case AWAITING_ACK -> connect();
            case CONNECTING -> onGreetingFailed();
            case GRACE -> replace();
        }
    }

    private void connect() {
        Pool active = pool.live().active().get();
        pool = active.has(endpoint) ? active : pool;
        state = State.CONNECTING;
        connecting = new Connecting(worker, endpoint, this);
        connecting.start(BUFFER_BYTES, pool.timeouts().connect().toNanos(), Prelude.ofHttp(null, pool.tlsOrNull()));
    }

    @Override
    public void onConnected(Endpoint connected, TcpSocket socket) {
        connecting = null;
        if (upstreams.speaksHttp2(socket, pool)) {
            worker.setDeadline(this, pool.timeouts().connect().toNanos());
            greeting = upstreams.open(socket, endpoint, pool, this);
        } else {
            socket.close();
            onGreeted();
        }
    }

    /** The test connection has no request, so it closes by itself. */
    @Override
    public void onGreeted() {
        greeting = null;
        enter(State.GRACE);
    }

    /** The kernel of a backend that pauses still acknowledges data. That is no fault while its clients wait. */
    @Override
    public boolean excuses(ConnectFailure failure) {
        return !(lostRequest || tested.socket().counts().retransmitting())
                || pool.live().cutOffSince(worker, silentSinceNanos);
    }

    @Override
    public void onGreetingFailed() {
        closeTestConnection();
        if (!excuses(ConnectFailure.TIMED_OUT)) {
            endpoint.unreachable(ConnectFailure.TIMED_OUT.phrase(), worker.nowNanos());
        }
        onConnectFailed(endpoint, ConnectFailure.TIMED_OUT);
    }

    @Override
    public void onGreetingLinkDown() {
        greeting = null;
        enter(State.AWAITING_ACK);
    }

    @Override
    public void onConnectFailed(Endpoint failed, ConnectFailure failure) {
        connecting = null;
        if (!endpoint.passOver().inUse()
                && pool.offers(other -> other.passOver().inUse())) {
            replace();
        } else {
            enter(State.AWAITING_ACK);
        }
    }

    private void replace() {
        state = State.REPLACED;
        endpoint.distrustConnections(generation);
        tested.onDead();
    }

    private void closeTestConnection() {
        if (connecting != null) {
            connecting.cancel();
            connecting = null;
        }
        if (greeting != null) {
            greeting.abandonGreeting();
            greeting = null;
        }
    }
}
