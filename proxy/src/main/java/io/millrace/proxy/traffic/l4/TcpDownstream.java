package io.millrace.proxy.traffic.l4;

import io.millrace.healthcheck.outlier.Answer;
import io.millrace.healthcheck.outlier.Passage;
import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.backend.pool.EndpointSearch;
import io.millrace.proxy.backend.pool.EndpointSlot;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.backend.pool.PortRole;
import io.millrace.proxy.backend.pool.StickySession;
import io.millrace.proxy.backend.pool.TableAffinity;
import io.millrace.proxy.backend.upstream.ConnectFailure;
import io.millrace.proxy.backend.upstream.Connecting;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.EndpointUser;
import io.millrace.proxy.backend.upstream.Prelude;
import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.egress.LinkLease;
import io.millrace.proxy.net.loop.ConnectionOwner;
import io.millrace.proxy.net.loop.ConnectionStatus;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.ShedKind;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.SocketHandler;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.millrace.proxy.stats.outcome.UsualTime;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.traffic.accesslog.AccessRecord;
import io.millrace.proxy.traffic.accesslog.Ending;
import io.millrace.proxy.traffic.accesslog.Ending.By;
import io.millrace.proxy.traffic.accesslog.Ending.Phase;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.millrace.proxy.traffic.client.ProtocolConnection;
import io.millrace.proxy.traffic.client.SelectableConnection;
import io.millrace.proxy.traffic.l4.DetachedConnection.Accepted;
import io.millrace.proxy.traffic.l4.DetachedConnection.RelayTarget;
import io.millrace.proxy.traffic.l4.DetachedConnection.Relayed;
import io.millrace.proxy.traffic.log.TrafficDebug;
import io.millrace.proxy.traffic.tap.Capture;
import io.millrace.proxy.traffic.tap.ClientCounter;
import io.millrace.proxy.traffic.tap.TapPoint;
import io.millrace.proxy.traffic.tap.Timeline;
import io.netty.buffer.ByteBuf;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection of a tcp listener, from accept until it is relayed.
 *
 * <p>Nothing is read from the client before an endpoint is connected: its first bytes wait in the kernel, but for those that were
 * read with what came before them, such as the header of a proxy in front, and for a few that are read to notice a client that leaves the queue. When no endpoint
 * can be reached within the pool's connect budget, the client is reset.
 *
 * <p>Threading: its worker.
 */
public final class TcpDownstream extends ProtocolConnection
        implements Connecting.Listener,
                SocketHandler,
                EndpointUser,
                MovableConnection,
                RoutedRelay,
                Relay.Observer,
                SelectableConnection,
                TapPoint.Source,
                ClientCounter.Source {

    private static final Logger LOG = LoggerFactory.getLogger(TcpDownstream.class);

    /** A backend that closes an unused connection later than this does so for its idle timeout. */
    private static final long TURNED_AWAY_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** The heap of a connection with its relay, client and access log record, without its sockets. */
    private static final int OBJECT_BYTES = 1024;

    /** A queued client that has sent this much is no longer read. */
    private static final int QUEUED_READ_BYTES = 4096;

    /** Finds the pools that the active configuration may route a connection to. */
    public interface Router {
        List<PoolRef> pools(Client client, String serverNameOrNull);
    }

    private final Router router;
    private final TcpSocket socket;
    private final TcpSettings settings;
    private final Map<ConnectionFailure, LongAdder> failures;
    private final ConnectionOutcome outcome;
    private final long acceptedNanos;
    private final Passage passage = new Passage();
    private final Course course = new Course();
    private final TcpSearch search;
    private Client client;

    /** The version of the last pick. Null until it begins. */
    private Pool pool;

    /** Null where the pool has no table. */
    private ConnectionSession session;

    private Connecting connecting;

    /** The endpoint that is being connected to, or that the relay goes to. */
    private Endpoint target;

    private PortRole portRole = PortRole.MAIN;

    /** Whether the last connect was refused on a port that is often closed. */
    private boolean portClosed;

    private Relay relay;
    private AccessRecord record;

    /** Null unless a tap follows the connection. */
    private Timeline timeline;

    private By endedBy;
    private ByteBuf early;
    private boolean inputEnded;

    /**
     * Ownership: the socket, which has not begun.
     *
     * @param failures counts of the listener's connections that failed
     */
    public TcpDownstream(
            ConnectionOwner owner,
            Router router,
            Worker worker,
            TcpSocket socket,
            TcpSettings settings,
            Map<ConnectionFailure, LongAdder> failures,
            OutcomeCounts outcomes) {
        super(owner, worker);
        this.router = router;
        this.socket = socket;
        this.settings = settings;
        this.failures = failures;
        this.acceptedNanos = worker.nowNanos();
        this.search = new TcpSearch(worker);
        this.outcome = new ConnectionOutcome(outcomes, settings.route(), acceptedNanos);
    }

    @Override
    public boolean begin() {
        socket.bound(settings.bufferBytes());
        socket.handler(this);
        if (!socket.begin(false)) {
            return false;
        }
        start();
        return true;
    }

    @Override
    public void takeOver(Client known) {
        client = known;
        socket.handler(this);
        socket.reading(false);
        start();
    }

    private void start() {
        pool = settings.pool();
        beginRecord();
        capture(false);
        beginSession();
        search.reset(pool, acceptedNanos);
        search.next(worker.nowNanos());
    }

    private void beginRecord() {
        course.begin(settings.route().tally(), acceptedNanos, worker.nowNanos());
        if (TrafficDebug.isEnabled() || TapPoint.of(worker).counter() != null) {
            // A closed socket no longer has its peer's address.
            client();
        }
        if (settings.accessLog() != null) {
            record = new AccessRecord();
            record.begin(client(), AccessRecord.Spoken.TCP, course);
            record.keepListenerPort(settings.accessLog().format());
            record.pool(pool.name());
        }
    }

    private void capture(boolean partial) {
        TapPoint taps = TapPoint.of(worker);
        if (taps.active() && (timeline == null || timeline.capture().closed())) {
            InetSocketAddress from = client != null ? client.address() : socket.remoteAddress();
            Capture.Arrival arrival = new Capture.Arrival(
                    owner().name(),
                    AccessRecord.Spoken.TCP,
                    from == null ? null : from.getAddress(),
                    settings.route().label(),
                    null);
            timeline = taps.follow(
                    new Capture(arrival, null, acceptedNanos, partial),
                    null,
                    () -> new Capture.State(course, pool.name(), target, null, phase(), null));
        }
    }

    private Phase phase() {
        return relay != null ? Phase.DATA : search.queued() ? Phase.QUEUE : Phase.CONNECT;
    }

    @Override
    public void captureRunning() {
        if (pool != null && course.bytesOut() == 0) {
            capture(true);
        }
    }

    @Override
    public void visitOpen(ClientCounter.Visitor visitor) {
        if (pool != null && (client != null || socket.open())) {
            InetAddress address = client().address().getAddress();
            visitor.connection(address);
            visitor.request(address, course);
        }
    }

    private void tapEnd(Cause cause, String failureOrNull) {
        ClientCounter counter = TapPoint.of(worker).counter();
        if (counter != null && client != null) {
            counter.relayEnded(client.address().getAddress(), course, cause);
        }
        capture(true);
        if (timeline != null) {
            timeline.finish(failureOrNull);
            Capture.Result result = new Capture.Result(cause, failureOrNull);
            TapPoint.of(worker)
                    .end(timeline.capture(), new Capture.State(course, pool.name(), target, null, null, result));
        }
    }

    private void beginSession() {
        if (pool.affinityOrNull() instanceof TableAffinity table) {
            session = ConnectionSession.beginOrNull(pool, table, worker, client());
        }
    }

    @Override
    public String routeLabel() {
        return settings.route().label();
    }

    @Override
    public String poolName() {
        return settings.pool().name();
    }

    @Override
    public Client client() {
        if (client == null) {
            client = Client.of(socket);
        }
        return client;
    }

    private final class TcpSearch extends EndpointSearch {

        TcpSearch(Worker worker) {
            super(worker);
        }

        /** There is no idle connection that could be used without a budget. */
        @Override
        public void next(long nowNanos) {
            if (leftNanos(nowNanos) > 0) {
                super.next(nowNanos);
            } else {
                fail(Reason.NO_ENDPOINT);
            }
        }

        @Override
        protected Endpoint pick(Pool version, List<Endpoint> tried, long nowNanos) {
            if (version != pool) {
                pool = version;
                if (session == null || !session.moveTo(pool)) {
                    endSession();
                    session = null;
                    beginSession();
                }
            }
            long key = pool.keyRuleOrNull() == null ? 0 : client().sourceKey().hash();
            return session == null
                    ? pool.pickOrNull(worker, tried, key, nowNanos)
                    : session.pickOrNull(tried, key, nowNanos);
        }

        @Override
        protected void connect(Endpoint endpoint, long nowNanos) {
            if (pool.rulesOut(endpoint)) {
                leave(endpoint);
                return;
            }
            target = endpoint;
            if (timeline != null) {
                timeline.attempt(pool, endpoint, false);
            }
            long timeoutNanos = Math.min(pool.timeouts().connect().toNanos(), leftNanos(nowNanos));
            passage.begin(endpoint.traffic(), worker.index(), nowNanos);
            course.connecting(endpoint.tally(), nowNanos);
            if (record != null) {
                record.pool(pool.name());
                record.endpoint(endpoint, pool.tierOf(endpoint));
            }
            connecting = new Connecting(worker, endpoint, TcpDownstream.this);
            int port = endpoint.lacksPort() ? listenerPort() : 0;
            portRole = PortRole.of(pool, endpoint, port, settings.ranges());
            connecting.forPort(port);
            if (endpoint.transparent()) {
                connecting.onBehalfOf(client().address());
            }
            String agreed = client == null ? null : client.agreedOrNull();
            Prelude prelude = Prelude.ofBytes(proxyHeaderOrNull(pool.sendProxy()), pool.tlsOrNull(), agreed);
            connecting.start(settings.bufferBytes(), timeoutNanos, prelude);
        }

        @Override
        protected int listenerPort() {
            return client().listenerPort();
        }

        @Override
        protected void fail(Reason reason) {
            if (reason == Reason.NO_ENDPOINT && !portClosed) {
                pool.counters().unavailable().increment();
            }
            TcpDownstream.this.reset(reason == Reason.QUEUE_TIMEOUT ? By.BACKEND_TIME : By.BACKEND);
        }

        @Override
        protected void onWait(String kind) {
            if (timeline != null) {
                timeline.waitFor(kind, pool);
            }
            if (slot != null && slot.waiting()) {
                readWhileQueued();
            }
        }

        @Override
        protected List<PoolRef> routedPools() {
            return router.pools(client(), settings.route().serverName());
        }

        @Override
        protected void onResumed() {
            if (!queued() && relay == null && socket.open()) {
                socket.reading(false);
            }
        }

        @Override
        protected EndpointSlot slotIfLimited() {
            if (slot == null && pool().limited()) {
                slot = new EndpointSlot(worker, pool(), this);
            }
            return pool().limited() ? slot : null;
        }
    }

    /* A FIN behind data may be a half-close that expects a response, so only a client that has sent nothing has left. */
    private void readWhileQueued() {
        if (inputEnded && early == null) {
            reset(By.CLIENT);
        } else if (!inputEnded) {
            socket.reading(early == null || early.readableBytes() < QUEUED_READ_BYTES);
        }
    }

    /** Goes on with another endpoint. */
    private void leave(Endpoint endpoint) {
        if (timeline != null) {
            timeline.finish("endpoint_down");
        }
        passage.end();
        search.skip(endpoint);
    }

    private byte[] proxyHeaderOrNull(SendProxy version) {
        return version == SendProxy.OFF ? null : client().relayHeaderOrNull(version);
    }

    @Override
    public void onConnected(Endpoint endpoint, TcpSocket upstream) {
        connecting = null;
        if (pool.rulesOut(endpoint)) {
            upstream.reset();
            leave(endpoint);
            return;
        }
        search.stop();
        long nowNanos = worker.nowNanos();
        passage.answered(Answer.OK, nowNanos);
        course.found(endpoint.tally(), nowNanos);
        if (timeline != null) {
            timeline.connected();
        }
        endpoint.reached();
        if (session != null) {
            session.connected(endpoint);
        }
        endpoint.exchanges().increment();
        LinkLease.countRequest(upstream);
        long idleNanos = pool.timeouts().relayIdle().toNanos();
        relay = new Relay(worker, socket, upstream, idleNanos, course, this::relayEnded);
        relay.observe(this);
        relay.keepBackendAlive(pool.config().connections().keepalive());
        if (pool.samplerOrNull() != null) {
            relay.reportServing(endpoint.sampler());
        }
        if (session != null && session.readsAnswer()) {
            relay.showAnswer(in -> session.answered(endpoint, in));
        }
        if (early != null) {
            course.received(early.readableBytes());
            upstream.write(early, early.readableBytes());
            upstream.flush();
            dropEarly();
        }
        relay.begin(inputEnded, false);
    }

    @Override
    public void onBytes(By side) {
        if (!outcome.waiting()) {
            return;
        }
        if (side == By.CLIENT) {
            outcome.clientSent(worker.nowNanos());
        } else {
            outcome.firstByte(target, worker.nowNanos());
        }
    }

    @Override
    public void onClientEnd() {
        outcome.clientLeft(pool, relay == null ? null : target, worker.nowNanos());
    }

    private void relayEnded() {
        // A short download on a data port looks the same.
        if (portRole == PortRole.MAIN && turnedAway()) {
            passage.countError();
        }
        passage.end();
        search.releaseSlot();
        endSession();
        reportEnd(relay.endedByOrNull(), Phase.DATA);
        ended();
    }

    /** A sticky TLS session is only known once the backend's hello has passed. */
    @Override
    public boolean movable() {
        return relay != null && relay.movable() && (session == null || !session.readsAnswer());
    }

    @Override
    public DetachedConnection detach() {
        Accepted accepted = new Accepted(owner().name(), client().asHeader(), ageNanos(), settings.bufferBytes());
        AffinityOutcome affinity = session == null ? null : session.outcomeOrNull();
        StickySession sticky = session == null ? null : session.inUseOrNull();
        RelayTarget to = RelayTarget.of(settings.route().label(), pool, target, relay, affinity, sticky);
        passage.end();
        search.releaseSlot();
        endSession();
        ended();
        return new Relayed(accepted, to, null, relay.detach());
    }

    /** Whether the backend hung up at once: without a byte, or with an error greeting to a client that has sent nothing. */
    private boolean turnedAway() {
        return (course.bytesOut() == 0 || course.bytesIn() == 0)
                && relay.backendEndedFirst()
                && passage.ageNanos(worker.nowNanos()) < TURNED_AWAY_NANOS;
    }

    private void endSession() {
        if (session != null) {
            session.end();
        }
    }

    private void reportEnd(By whoOrNull, Phase phase) {
        course.end(worker.nowNanos());
        worker.reports().ended(course);
        ConnectionFailure failure = whoOrNull == null ? null : ConnectionFailure.of(whoOrNull, phase);
        Cause counted = outcome.count(cause(failure, phase), pool, target);
        tapEnd(counted, failure == null ? null : failure.word());
        if (failure != null) {
            failures.get(failure).increment();
            pool.counters().failures().add(failure.word());
        }
        if (TrafficDebug.isEnabled()) {
            TrafficDebug.ended("connection", client, pool, target, course, failure == null ? null : failure.word());
        }
        if (record != null) {
            record.affinity(session == null ? null : session.outcomeOrNull());
            record.end(
                    failure == null ? Ending.COMPLETE : Ending.of(whoOrNull, phase),
                    failure == null ? null : failure.word());
            settings.accessLog().write(worker, record);
            record = null;
        }
    }

    private Cause cause(ConnectionFailure failureOrNull, Phase phase) {
        if (portClosed && failureOrNull == ConnectionFailure.UNAVAILABLE) {
            return Cause.CLOSED_PORT;
        }
        if (failureOrNull != ConnectionFailure.CLIENT_GONE || phase == Phase.DATA) {
            return failureOrNull == null ? Cause.SERVED : failureOrNull.cause();
        }
        if (course.totalNanos() < UsualTime.MIN_WAIT_NANOS) {
            return Cause.CANCELLED;
        }
        return search.queued() ? Cause.QUEUED : Cause.SLOW_CONNECT;
    }

    private void reset(By who) {
        if (endedBy == null) {
            endedBy = who;
        }
        socket.reset();
    }

    private void dropEarly() {
        if (early != null) {
            early.release();
            early = null;
        }
    }

    /**
     * Early bytes: the rest of a read that others began, at most what that read took; and io_uring, unlike the others, reads what
     * the kernel holds when FIN comes, paused or not.
     */
    @Override
    public void onData(ByteBuf in) {
        if (early == null) {
            early = worker.allocator().directBuffer(in.readableBytes());
        }
        early.writeBytes(in);
        onBytes(By.CLIENT);
        if (search.queued()) {
            readWhileQueued();
        }
    }

    @Override
    public void onInputEnd() {
        inputEnded = true;
        if (search.queued()) {
            onClientEnd();
            readWhileQueued();
        }
    }

    @Override
    public boolean excuses(ConnectFailure failure) {
        return failure.mayBeOwnNetwork() && pool.live().cutOffSince(worker, acceptedNanos);
    }

    @Override
    public boolean concernsOnlyPort(ConnectFailure failure) {
        return portRole.excuses(failure == ConnectFailure.REFUSED);
    }

    @Override
    public void onConnectFailed(Endpoint endpoint, ConnectFailure failure) {
        connecting = null;
        if (timeline != null) {
            timeline.finish(failure.word());
        }
        if (!failure.blamesEndpoint()) {
            passage.end();
            reset(By.RESOURCES);
            return;
        }
        portClosed = failure == ConnectFailure.REFUSED
                && endpoint.lacksPort()
                && portRole.mayBeClosed(client().listenerPort(), settings.ranges());
        if (concernsOnlyPort(failure)) {
            onPortClosed(endpoint);
            return;
        }
        if (!search.waitsForRestart() && !excuses(failure)) {
            passage.failed(worker.nowNanos());
        }
        course.retried();
        passage.end();
        search.failOver(endpoint);
    }

    /** A client that belongs to one server must not reach another, where this port may be open for somebody else. */
    private void onPortClosed(Endpoint endpoint) {
        passage.end();
        if (session != null || pool.keyRuleOrNull() != null) {
            reset(By.BACKEND);
        } else {
            course.retried();
            search.skip(endpoint);
        }
    }

    @Override
    public boolean matches(ConnectionFilter filter) {
        return socket.open() && filter.matches(this, client(), relay == null ? null : target);
    }

    @Override
    public void endSelected(ConnectionFilter filter) {
        abort(By.DISCONNECT);
    }

    @Override
    public void disconnectFrom(Predicate<Endpoint> leave, boolean down) {
        if (target == null || !leave.test(target)) {
            return;
        }
        if (relay != null) {
            relay.reset(By.leaving(down));
        } else if (connecting != null && socket.open()) {
            connecting.cancel();
            connecting = null;
            leave(target);
        }
    }

    @Override
    public void onOutputFailed() {
        reset(By.CLIENT);
    }

    @Override
    public void onFailed(Throwable cause) {
        boolean fault = Sockets.isFault(cause);
        if (fault) {
            LOG.error("listener {}: connection reset after an internal error", owner().name(), cause);
        }
        reset(fault ? By.FAULT : By.CLIENT);
    }

    @Override
    public void onClosed() {
        search.stop();
        if (connecting != null) {
            connecting.cancel();
            passage.end();
        }
        dropEarly();
        search.releaseSlot();
        endSession();
        reportEnd(endedBy == null ? By.CLIENT : endedBy, search.queued() ? Phase.QUEUE : Phase.CONNECT);
        ended();
    }

    @Override
    public ConnectionStatus status() {
        return status(client(), socket, relay == null ? null : IpLiteral.textWithPort(relay.backend()));
    }

    @Override
    public void drain() {
        // A relayed connection has no natural border: it goes on until one of its peers, or abort(), ends it.
    }

    @Override
    public void measure(Footprint footprint) {
        if (!socket.open()) {
            return;
        }
        footprint.add(OBJECT_BYTES + (client == null ? 0 : client.heldBytes()));
        if (relay != null) {
            relay.measure(footprint);
            return;
        }
        socket.measure(footprint);
        footprint.addQueued(early);
        if (connecting != null) {
            connecting.measure(footprint);
        }
        footprint.endTransfer(begunNanos(), HolderState.WAITING);
    }

    @Override
    public void shed(HolderState state, long bytes) {
        if (relay != null) {
            relay.shed();
        } else {
            worker.memory().countShed(ShedKind.RELAY);
            dropEarly();
            reset(By.RESOURCES);
        }
    }

    @Override
    public void abort() {
        abort(By.STOP);
    }

    private void abort(By who) {
        if (relay != null) {
            relay.reset(who);
        } else {
            reset(who);
        }
    }
}
