package io.millrace.proxy.traffic.http.upstream;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.SharedUpstream;
import io.millrace.proxy.net.egress.LinkLease;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.MemoryHolder;
import io.millrace.proxy.net.loop.ShedKind;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.h2.ErrorCode;
import io.millrace.proxy.traffic.h2.Flood;
import io.millrace.proxy.traffic.h2.Http2Connection;
import io.millrace.proxy.traffic.h2.Http2Limits;
import io.millrace.proxy.traffic.h2.Http2Owner;
import io.millrace.proxy.traffic.h2.Http2Stream;
import io.millrace.proxy.traffic.http.BackendCall;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.http.PrivateUpstream;
import io.millrace.proxy.traffic.http.UpstreamConnection;
import io.millrace.proxy.traffic.http.UpstreamStream;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An HTTP/2 connection to an endpoint: carries many exchanges at the same time, each on a stream.
 *
 * <p>Threading: its worker. Limits: streams by the pool's {@code max-streams} and the endpoint's own limit; what is received ahead for each
 * by the pool's window. Without streams it waits for the pool's idle age, as one of the worker's idle upstream connections.
 *
 * <p>Spec: RFC 9113.
 */
final class Http2Upstream extends SharedUpstream
        implements MemoryHolder, Http2Owner, UpstreamConnection, LinkLease.User {

    /*
     *   GREETING ──SETTINGS──> SHARED ──GOAWAY, retired, endpoint down──────────> FINISHING ──last stream over──> closed
     *   (opening != null)         └──idle for too long, connection lost───────────────────────────────────────────┘
     *
     * SHARED is to stand among the endpoint's SharedUpstreams. A connection that is one exchange's alone never does: it closes when
     * that is over, unless a login has made it private to a client. One that is spared stands there without getting exchanges, and closes when it carries none.
     */
    private static final Logger LOG = LoggerFactory.getLogger(Http2Upstream.class);

    /** As for answers in HTTP/1.1: backends are the operator's own. */
    private static final int HEADER_LIST_BYTES = 64 * 1024;

    /** What all streams together may have on the way, 8 MiB: it opens again as soon as bytes have come, so it only has to span the line. */
    private static final int CONNECTION_WINDOW_BYTES = 8 * 1024 * 1024;

    /** The default. A smaller window was chosen to save memory, and stays fixed. */
    private static final int GROWING_WINDOW_BYTES = 256 * 1024;

    /** What servers take that do not say it, 8 KiB: nginx, Apache and Tomcat unless they are told otherwise. */
    private static final int USUAL_HEAD_BYTES = 8 * 1024;

    /** How many streams without a request are kept for the next ones. */
    private static final int SPARE_STREAMS = 32;

    final Http2RequestWriter requests;
    private final HttpWorker http;
    private final Worker worker;
    private final Endpoint endpoint;
    private final TcpSocket socket;
    private final int maxStreams;
    private final long idleAgeNanos;
    private final Http2Connection connection;
    final LivenessCheck liveness;
    private final Deadline idleEnd = new IdleEnd();
    private final List<Http2UpstreamStream> carrying = new ArrayList<>(4);
    private final ArrayDeque<Http2UpstreamStream> spare = new ArrayDeque<>(4);
    private final List<Http2UpstreamStream> told = new ArrayList<>(4);

    private Greeted opening;
    private boolean idle;
    private boolean answeredBefore;
    private boolean askedToEnd;
    private boolean endedForClients;
    private ErrorCode endCode = ErrorCode.NO_ERROR;
    private int headBytes;
    private int headFields;

    /** The longest head that was answered. Without meaning where exchanges share the connection: none is too long there. */
    private int answeredHeadBytes;

    private long heardNanos;
    private final long openedNanos;

    /** Null unless the connection has carried credentials that authenticate it. */
    private PrivateUpstream ownership;

    private Http2Upstream(
            HttpUpstreams upstreams, Endpoint endpoint, TcpSocket socket, Pool pool, int maxStreams, Greeted opening) {
        this.requests = upstreams.http2Requests;
        this.http = upstreams.http;
        this.worker = http.worker();
        this.endpoint = endpoint;
        this.socket = socket;
        this.opening = opening;
        this.maxStreams = maxStreams;
        this.idleAgeNanos = pool.idleAgeNanos();
        this.heardNanos = worker.coarseNanos();
        this.openedNanos = heardNanos;
        int windowBytes = pool.http2().windowBytes();
        int connectionBytes = Math.max(CONNECTION_WINDOW_BYTES, 2 * windowBytes);
        Http2Limits limits = new Http2Limits(
                0, windowBytes, connectionBytes, HEADER_LIST_BYTES, false, windowBytes >= GROWING_WINDOW_BYTES);
        this.connection = new Http2Connection(worker, socket, this, limits, false);
        this.liveness = new LivenessCheck(this, upstreams, pool);
        endpoint.sharedCounters().connections().increment();
        worker.memory().add(this);
    }

    /**
     * A connection over a connected socket, which begins to speak. Ownership: takes the socket.
     *
     * @param maxStreams how many exchanges it carries at the same time, at most
     * @param openingOrNull who waits for the endpoint's SETTINGS; null for a connection of one exchange that does not wait
     */
    static Http2Upstream over(
            TcpSocket socket,
            Endpoint endpoint,
            HttpUpstreams upstreams,
            Pool pool,
            int maxStreams,
            Greeted openingOrNull) {
        Http2Upstream upstream = new Http2Upstream(upstreams, endpoint, socket, pool, maxStreams, openingOrNull);
        LinkLease.watch(socket, upstream);
        upstream.connection.begin();
        upstream.connection.flush();
        socket.reading(true);
        return upstream;
    }

    @Override
    public Endpoint endpoint() {
        return endpoint;
    }

    PrivateUpstream ownershipOrNull() {
        return ownership;
    }

    /** A request is about to be sent. The search never gives a shared connection to one that logs in. */
    void onRequest(BackendCall exchange, RequestHead head) {
        if (ownership == null) {
            ownership = exchange.ownOrNull(this, head.connectionAuth());
            assert ownership == null || !shared();
        }
        if (ownership != null) {
            ownership.onRequest(head);
        }
    }

    @Override
    public boolean multiplexed() {
        return true;
    }

    int peerWindowBytes() {
        return connection.settings().peerWindowBytes();
    }

    /** Whether the endpoint takes a WebSocket. */
    boolean tunnels() {
        return connection.settings().peerTunnels();
    }

    @Override
    public boolean fits(BackendCall call) {
        return !shared() || maxStreams <= 1 || requests.fits(call, this);
    }

    /**
     * Whether the endpoint takes a request's head, as far as it has said or is usual: some servers end the connection for a longer one.
     *
     * @param bytes of the head as text; @param fields how many it has at most, each of which counts for 32 bytes more where a server names
     *     its limit (RFC 9113 section 6.5.2)
     */
    boolean takesHead(int bytes, int fields) {
        return connection.settings().peerHeaderListBytes() < 0
                ? bytes <= USUAL_HEAD_BYTES
                : bytes + 32L * fields <= connection.settings().peerHeaderListBytes();
    }

    /** The head of a request is on its way. */
    void noteHead(int bytes, int fields) {
        headBytes = bytes;
        headFields = fields;
    }

    /**
     * Whether the endpoint wants to end the connection because of the head of its latest request. Netty's codec says NO_ERROR for one that is
     * beyond the limit it has named; of others that is the end of a connection in peace. So is any behind a head of this length that was
     * answered.
     */
    boolean headRefused() {
        boolean blamed = endCode != ErrorCode.NO_ERROR && endCode != ErrorCode.HTTP_1_1_REQUIRED;
        boolean named = endCode == ErrorCode.NO_ERROR && connection.settings().peerHeaderListBytes() >= 0;
        return askedToEnd && (blamed || named) && headBytes > answeredHeadBytes && !takesHead(headBytes, headFields);
    }

    TcpSocket socket() {
        return socket;
    }

    /** Whether an exchange has been answered here before. */
    boolean answeredBefore() {
        return answeredBefore;
    }

    // ---- streams

    @Override
    public boolean roomy() {
        return opening == null
                && !connection.finishing()
                && connection.streamCount()
                        < Math.min(maxStreams, connection.settings().peerMaxStreams())
                && !spared();
    }

    /**
     * Its clients have given up so many requests that the endpoint might end it, and with it those that are under way; or new
     * traffic should take another link; or it may be dead.
     */
    @Override
    protected boolean spared() {
        return connection.resetMany() || (shared() && (liveness.suspect() || !endpoint.onCurrentLink(socket)));
    }

    @Override
    protected boolean barred() {
        return connection.settings().peerMaxStreams() == 0;
    }

    /** A stream for one exchange. Errors: {@link IllegalStateException} where there is no room. */
    @Override
    public UpstreamStream newStream() {
        Http2UpstreamStream stream = spare.pollLast();
        if (stream == null) {
            stream = new Http2UpstreamStream(http, this);
        }
        if (!connection.tryOpen(stream)) {
            throw new IllegalStateException("no room on the connection to " + endpoint);
        }
        carrying.add(stream);
        if (shared()) {
            liveness.onRequest();
        }
        LinkLease.countRequest(socket);
        endpoint.sharedCounters().streams().increment();
        leaveIdle();
        if (connection.finishing()) {
            leaveShared();
        }
        return stream;
    }

    /** Data or fields of a stream have come in this turn. */
    void told(Http2UpstreamStream stream) {
        told.add(stream);
    }

    /** Whether the endpoint wants to end it since clients took too many requests back. */
    boolean endedForClients() {
        return endedForClients;
    }

    void noteAnswered() {
        answeredBefore = true;
        answeredHeadBytes = Math.max(answeredHeadBytes, headBytes);
    }

    void requestAck() {
        connection.requestAck();
    }

    /** Its {@link LivenessCheck} has failed. Requests that cannot be retried stay, because it may still recover. */
    void onDead() {
        List.copyOf(carrying).forEach(Http2UpstreamStream::onConnectionDead);
        roomAgain();
        closeIfUnused();
    }

    @Override
    public void onStreamEnded(Http2Stream ended) {
        Http2UpstreamStream stream = (Http2UpstreamStream) ended;
        carrying.remove(stream);
        endpoint.sharedCounters().streams().decrement();
        stream.over();
        if (!stream.toldThisTurn()) {
            keep(stream);
        }
        if (carrying.isEmpty() && !connection.over()) {
            rest();
        }
        roomAgain();
    }

    private void keep(Http2UpstreamStream stream) {
        if (stream.reusable() && spare.size() < SPARE_STREAMS) {
            spare.addLast(stream);
        }
    }

    private void rest() {
        if (shared()
                && !spared()
                && !endpoint.retired()
                && worker.idleUpstreams().tryTake()) {
            idle = true;
            worker.setDeadline(idleEnd, idleAgeNanos);
        } else if (ownership != null
                && !LinkLease.isDown(socket)
                && !askedToEnd
                && roomy()
                && !endpoint.retired()
                && ownership.tryKeep()) {
            worker.setDeadline(idleEnd, idleAgeNanos);
        } else {
            worker.execute(this::closeIfUnused);
        }
    }

    private void leaveIdle() {
        if (idle) {
            idle = false;
            worker.idleUpstreams().giveBack();
            worker.cancelDeadline(idleEnd);
        } else if (ownership != null) {
            ownership.leaveIdle();
            worker.cancelDeadline(idleEnd);
        }
    }

    // ---- ends

    @Override
    public boolean tryTunnel() {
        if (!tunnels() && !shared()) {
            worker.execute(this::closeIfUnused);
        }
        return tunnels();
    }

    /** Not from within the events of the connection, which may still have something to write. */
    private void closeIfUnused() {
        if (carrying.isEmpty() && !connection.over()) {
            leaveShared();
            leaveIdle();
            connection.goAway(ErrorCode.NO_ERROR);
            connection.flush();
            LinkLease.close(socket);
        }
    }

    @Override
    public void closeIdle() {
        leaveIdle();
        worker.execute(this::closeIfUnused);
    }

    @Override
    protected void onRetired() {
        closeIfUnused();
    }

    @Override
    protected void onEndpointDown() {
        for (Http2UpstreamStream stream : List.copyOf(carrying)) {
            stream.onEndpointDown();
        }
        closeIfUnused();
    }

    @Override
    public void onLinkDown() {
        Greeted waiting = opening;
        if (waiting != null) {
            abandonGreeting();
            waiting.onGreetingLinkDown();
            return;
        }
        leaveShared();
        List.copyOf(carrying).forEach(Http2UpstreamStream::onLinkDown);
        closeIfUnused();
    }

    @Override
    public void onLinkRetired() {
        if (shared()) {
            leaveShared();
            closeIfUnused();
        }
    }

    /** Nobody waits for the endpoint's SETTINGS any more. */
    @Override
    public void abandonGreeting() {
        opening = null;
        socket.close();
    }

    // ---- the connection's events

    @Override
    public Http2Stream newStreamOrNull(int id) {
        throw new IllegalStateException("a backend opens no streams");
    }

    @Override
    public void onSettings() {
        if (opening == null) {
            if (barred()) {
                roomGone();
            } else {
                roomAgain();
            }
            return;
        }
        liveness.onInput();
        Greeted waiting = opening;
        opening = null;
        waiting.onGreeted();
        if (carrying.isEmpty() && !idle) {
            rest();
        }
    }

    @Override
    public void onGoAway(ErrorCode code) {
        LOG.debug("endpoint {}: connection is to end: {}", endpoint, code);
        endCode = code;
        if (!askedToEnd) {
            askedToEnd = true;
            endpoint.sharedCounters().goAways().increment();
        }
        if (code == ErrorCode.ENHANCE_YOUR_CALM && connection.resetAny()) {
            endedForClients = true;
        }
        if (code == ErrorCode.HTTP_1_1_REQUIRED) {
            endpoint.shared(worker).requireHttp1(worker.nowNanos());
        }
        leaveShared();
        worker.execute(this::closeIfUnused);
    }

    @Override
    public void onTurnEnd() {
        heardNanos = worker.coarseNanos();
        liveness.onInput();
        for (int i = 0; i < told.size(); i++) {
            Http2UpstreamStream stream = told.get(i);
            boolean endedBefore = !stream.open();
            stream.onTurnEnd();
            if (endedBefore) {
                keep(stream);
            }
        }
        told.clear();
    }

    @Override
    public void onPong() {
        // None is asked for.
    }

    @Override
    public void onBroken(ErrorCode code, Flood floodOrNull, String what) {
        endpoint.sharedCounters().broken().increment();
        if (http.badMessageLog().tryTake(worker.coarseNanos())) {
            LOG.warn("endpoint {}: HTTP/2 connection ended with {}: {}", endpoint, code, what);
        }
        close();
    }

    @Override
    public void onLost(Throwable cause) {
        if (cause != null && Sockets.isFault(cause)) {
            LOG.error("endpoint {}: connection closed after an internal error", endpoint, cause);
        }
        if (opening != null) {
            // A server that stops resets the connections in its backlog.
            endpoint.outage().refused(worker.nowNanos());
        }
        close();
    }

    private void close() {
        liveness.stop();
        leaveShared();
        leaveIdle();
        socket.close();
        if (opening != null) {
            Greeted waiting = opening;
            opening = null;
            waiting.onGreetingFailed();
        }
    }

    @Override
    public void onClosed() {
        endpoint.sharedCounters().connections().decrement();
        worker.memory().remove(this);
        close();
        told.clear();
    }

    /** Streams count for their exchanges. A connection that carries some goes early only if it is stalled itself. */
    @Override
    public void measure(Footprint footprint) {
        if (!socket.open()) {
            return;
        }
        connection.measure(footprint);
        if (connection.awaitedSinceNanos() != 0) {
            footprint.endUnfinished(connection.awaitedSinceNanos());
        } else {
            footprint.progressAt(heardNanos);
            footprint.endTransfer(openedNanos, carrying.isEmpty() ? HolderState.IDLE : HolderState.ACTIVE);
        }
    }

    /** The endpoint is not blamed for the requests that are lost. */
    @Override
    public void shed(HolderState state, long bytes) {
        if (opening != null) {
            // Closing it would count as a failed connect. It is small, and the connect timeout ends its wait.
            return;
        }
        worker.memory().countShed(ShedKind.BACKEND_CONNECTION);
        leaveShared();
        List.copyOf(carrying).forEach(Http2UpstreamStream::failForMemory);
        connection.end();
        close();
    }

    /** The end of the longest wait without a stream. */
    private final class IdleEnd extends Deadline {
        @Override
        protected void onDeadline() {
            closeIfUnused();
        }
    }
}
