package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.backend.pool.PoolRoute;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.net.bandwidth.BandwidthGroup;
import io.millrace.proxy.net.bandwidth.ThrottledSocket;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.LogBudget;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.quic.QuicConnection;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.net.tls.Alpn;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.accesslog.AccessLog;
import io.millrace.proxy.traffic.accesslog.AccessRecord;
import io.millrace.proxy.traffic.accesslog.Ending;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.Networks;
import io.millrace.proxy.traffic.client.ProtocolConnection;
import io.millrace.proxy.traffic.http.HttpCounters;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.http.downstream.Http1Downstream;
import io.millrace.proxy.traffic.http.downstream.Http2Downstream;
import io.millrace.proxy.traffic.http.downstream.Http3Downstream;
import io.millrace.proxy.traffic.http.downstream.LastWords;
import io.millrace.proxy.traffic.l4.ConnectionFailure;
import io.millrace.proxy.traffic.l4.DetachedConnection.Accepted;
import io.millrace.proxy.traffic.l4.DetachedConnection.IdleHttp;
import io.millrace.proxy.traffic.l4.RoutedRelay;
import io.millrace.proxy.traffic.l4.TcpDownstream;
import io.millrace.proxy.traffic.l4.TcpSettings;
import io.millrace.proxy.traffic.l4.udp.UdpCounters;
import io.millrace.proxy.traffic.tap.Capture;
import io.millrace.proxy.traffic.tap.ClientCounter;
import io.millrace.proxy.traffic.tap.TapPoint;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A listener as it runs: starts the connections of its {@link BoundAddress}es, and keeps their metrics. It outlives reloads under its name; what it does with a
 * connection is looked up in the running configuration each time.
 *
 * <p>Threading: any worker.
 */
public final class Listener {

    private static final Logger LOG = LoggerFactory.getLogger(Listener.class);

    private final String name;
    private final Protocol protocol;
    private final Supplier<Map<String, ListenerSettings>> running;
    private final Admission process;
    private final List<HttpWorker> httpWorkers;
    private final LongAdder forwardedOpen = new LongAdder();
    private final LongAdder forwardedAddresses = new LongAdder();
    private final LongAdder accepted = new LongAdder();
    private final LongAdder refused = new LongAdder();
    private final LongAdder pauses = new LongAdder();
    private final LongAdder failedAccepts = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private final Map<EntranceFailure, LongAdder> entranceFailures = Tally.adders(EntranceFailure.class);
    private final Map<ConnectionFailure, LongAdder> connectionFailures = Tally.adders(ConnectionFailure.class);
    private final HttpCounters httpCounters = new HttpCounters();
    private final TlsCounters tlsCounters = new TlsCounters();
    private final ConcurrentMap<Integer, HandshakeQueue> handshakes = new ConcurrentHashMap<>();
    private final UdpSide udp;
    private final OutcomeCounts outcomes;
    private final OutcomeCounts bans;
    private final LogBudget refusalLog = new LogBudget();
    private final LogBudget entranceLog = new LogBudget();
    private final LogBudget faultLog = new LogBudget();
    private volatile Latest latest = new Latest(null, null);
    private volatile BandwidthGroup bandwidthGroup;

    /** Those whose connections count for it: its own, and those of listeners that it has replaced. */
    private final Set<BoundAddress> counted = ConcurrentHashMap.newKeySet();

    /** The counted ones that are not its own. */
    private final Set<BoundAddress> inherited = ConcurrentHashMap.newKeySet();

    /** The connections of its own addresses, of which a port range has too many to add them up for each client. */
    final AtomicInteger ownOpen = new AtomicInteger();

    /** What was found last, and where. */
    private record Latest(Map<String, ListenerSettings> running, ListenerSettings settings) {}

    /** @param running the settings of the running configuration by listener name; another map for each configuration */
    public Listener(
            String name,
            Protocol protocol,
            Supplier<Map<String, ListenerSettings>> running,
            Admission process,
            List<HttpWorker> httpWorkers) {
        this.name = name;
        this.protocol = protocol;
        this.running = running;
        this.process = process;
        this.httpWorkers = httpWorkers;
        this.udp =
                new UdpSide(name, () -> ((ListenerSettings.Udp) settings()).udp(), this::bandwidthGroupOrNull, process);
        this.outcomes = protocol == Protocol.UDP
                ? udp.counters().outcomes()
                : protocol.speaksHttp() ? httpCounters.outcomes() : new OutcomeCounts();
        this.bans = protocol == Protocol.UDP ? udp.counters().bans() : httpCounters.bans();
    }

    public String name() {
        return name;
    }

    public Protocol protocol() {
        return protocol;
    }

    public int open() {
        int sum = ownOpen.get();
        if (!inherited.isEmpty()) {
            for (BoundAddress address : inherited) {
                sum += address.open();
            }
        }
        return sum;
    }

    /** As {@link #open}, without the connections whose outcomes count at a listener that it has replaced. */
    public int ownOpen() {
        return ownOpen.get();
    }

    public List<BoundAddress> counted() {
        return List.copyOf(counted);
    }

    void count(BoundAddress added) {
        counted.add(added);
        if (added.listener() != this) {
            inherited.add(added);
        }
    }

    /** Stops counting the addresses that are closed and have no connection left. */
    public void forgetFinished() {
        counted.removeIf(BoundAddress::finished);
        inherited.removeIf(BoundAddress::finished);
    }

    /** Open connections and UDP flows, including forwarded ones. */
    public int clients() {
        return open() + flows() + forwardedOpen.intValue();
    }

    /** Connections and UDP flows that the kernel forwards. No limit counts them. */
    public LongAdder forwardedOpen() {
        return forwardedOpen;
    }

    /** How many of its addresses the kernel forwards. */
    public LongAdder forwardedAddresses() {
        return forwardedAddresses;
    }

    public boolean forwards() {
        return forwardedAddresses.sum() > 0;
    }

    public BandwidthGroup bandwidthGroupOrNull() {
        return bandwidthGroup;
    }

    /** Open connections follow the change, except those that were accepted without a group. */
    public void bandwidthGroup(BandwidthGroup groupOrNull) {
        bandwidthGroup = groupOrNull;
    }

    UdpSide udp() {
        return udp;
    }

    /** Flows of datagrams that are open. */
    public int flows() {
        return udp.open();
    }

    public UdpCounters udpCounters() {
        return udp.counters();
    }

    /** What its clients got, including those that were turned away before their protocol began. */
    public OutcomeCounts outcomes() {
        return outcomes;
    }

    /** Those of its {@link #outcomes} that a {@code deny} entry for one client has caused. Each is counted here first. */
    public OutcomeCounts bans() {
        return bans;
    }

    void countIfBanned(Networks clients, InetSocketAddress denied) {
        if (clients.bans(denied.getAddress())) {
            bans.add(EntranceFailure.DENIED.causeOrNull());
        }
    }

    public LongAdder accepted() {
        return accepted;
    }

    /** Connections turned away because a limit was reached. */
    public LongAdder refused() {
        return refused;
    }

    /** Times that a worker stopped accepting because a limit was reached. */
    public LongAdder pauses() {
        return pauses;
    }

    /** Accepts that have failed since the last reset, usually for lack of a file descriptor. */
    public LongAdder failedAccepts() {
        return failedAccepts;
    }

    /** Whether clients wait because a limit is reached. */
    public boolean paused() {
        return process.paused().includes(this);
    }

    /** Connections that were admitted and could not begin: the loop did not take them, or a fault of the program. */
    public LongAdder failed() {
        return failed;
    }

    /** Connections that ended before their protocol began, by reason. */
    public Map<EntranceFailure, LongAdder> entranceFailures() {
        return entranceFailures;
    }

    /** Connections that carried bytes, or were to, and failed, by reason; none of HTTP. */
    public Map<ConnectionFailure, LongAdder> connectionFailures() {
        return connectionFailures;
    }

    public HttpCounters httpCounters() {
        return httpCounters;
    }

    public TlsCounters tlsCounters() {
        return tlsCounters;
    }

    /** The TLS handshakes in progress on {@code worker}. Threading: that worker. */
    HandshakeQueue handshakes(Worker worker) {
        return handshakes.computeIfAbsent(worker.index(), unseen -> new HandshakeQueue(tlsCounters));
    }

    /** The settings to use now: of the running configuration, or the last ones where that has no such listener any more. */
    public ListenerSettings settings() {
        Latest known = latest;
        Map<String, ListenerSettings> all = running.get();
        if (known.running() != all) {
            known = new Latest(all, settingsIn(all, known.settings()));
            latest = known;
        }
        return known.settings();
    }

    private ListenerSettings settingsIn(Map<String, ListenerSettings> all, ListenerSettings known) {
        ListenerSettings current = all.get(name);
        boolean unfit = current == null || known != null && known.getClass() != current.getClass();
        return unfit ? known : current;
    }

    /** Remembers the running settings, for connections that come when the running configuration has no such listener. */
    public void rememberSettings() {
        settings();
    }

    /** What this https listener passes through now. Unlike its other settings, that ends when it is removed. */
    ServerNames passthroughOrNull() {
        return running.get().get(name) instanceof ListenerSettings.Http http
                ? http.entrance().names()
                : null;
    }

    /** Resets a relay that this https listener no longer passes through, because no guard could see its requests. */
    public void endIfPassthroughRevoked(DownstreamConnection connection) {
        if (protocol == Protocol.HTTPS && connection instanceof RoutedRelay relay) {
            ServerNames names = passthroughOrNull();
            if (names == null || !names.passesThrough(relay)) {
                connection.abort();
            }
        }
    }

    boolean stillAdmits(Worker worker, Client client, EntranceSettings entrance) {
        Rejection rejection = entrance.rejectionOrNull(client);
        if (rejection != null && entranceLog.tryTake(worker.coarseNanos())) {
            LOG.info("listener {}: connection of {} is no longer admitted: {}", name, client, rejection.reason);
        }
        return rejection == null;
    }

    /** Admits a connection, or turns it away. Ownership: takes the socket, which has not begun. */
    void accept(BoundAddress address, Worker worker, TcpSocket client) {
        if (address.tryEnter()) {
            serve(address, worker, client);
        } else {
            turnAway(worker, client, address.settings());
        }
    }

    Admission admission() {
        return process;
    }

    /** Serves a connection whose slot is taken. Ownership: takes the socket, which has not begun. */
    void serve(BoundAddress address, Worker worker, TcpSocket client) {
        ListenerSettings settings = address.settings();
        TcpSocket socket = inBandwidthGroup(worker, client);
        accepted.increment();
        worker.memory().noteGrowth(Sockets.CONNECTION_BYTES);
        DownstreamConnection connection;
        try {
            connection = arrival(address, worker, socket, settings);
        } catch (RuntimeException | Error e) {
            address.leave();
            fail(worker, socket, e);
            return;
        }
        worker.connections().add(connection);
        begin(worker, socket, connection);
        if (!address.accepting() && socket.open()) {
            connection.drainNewClient();
        }
    }

    /** Puts a client's socket, which has not begun, under the listener's bandwidth limit if it has one. */
    public TcpSocket inBandwidthGroup(Worker worker, TcpSocket client) {
        return bandwidthGroup == null ? client : new ThrottledSocket(worker, client, this::bandwidthGroupOrNull);
    }

    /** Counts a connection from another process. No limit refuses it. */
    public void adopt(BoundAddress address, Worker worker, DownstreamConnection connection, Client client) {
        ConnectionLimit limit = address.entrance().limit();
        if (limit != null) {
            limit.adopt(this, connection, client);
        }
        address.enter();
        worker.connections().addMoved(connection);
    }

    /** Serves an idle HTTP/1 connection from another process. Ownership: takes the socket, which has not begun. */
    public void adoptIdle(BoundAddress address, Worker worker, TcpSocket client, IdleHttp idle) {
        TcpSocket socket = inBandwidthGroup(worker, client);
        HttpWorker http = httpWorkers.get(worker.index());
        Accepted from = idle.accepted();
        Http1Downstream connection = new Http1Downstream(
                address, http, socket, httpCounters, address.httpSettings, from.ageNanos(), idle.served());
        socket.bound(settings().bufferBytes());
        if (socket.begin(false)) {
            Client known = Client.of(socket).restored(from.client());
            adopt(address, worker, connection, known);
            connection.takeOver(known);
            connection.recheckAdmission();
        }
    }

    private void begin(Worker worker, TcpSocket socket, DownstreamConnection connection) {
        try {
            if (!connection.begin()) {
                failed.increment();
                connection.neverBegan();
            }
        } catch (RuntimeException | Error e) {
            fail(worker, socket, e);
            connection.neverBegan();
        }
    }

    /** A fault of the program's own costs this connection, and not those behind it. */
    private void fail(Worker worker, TcpSocket socket, Throwable fault) {
        failed.increment();
        logFault(worker, fault);
        outcomes.add(EntranceFailure.BUG.causeOrNull());
        socket.close();
    }

    /** A fault of the program's own, told once in a while. */
    void logFault(Worker worker, Throwable fault) {
        if (faultLog.tryTake(worker.coarseNanos())) {
            LOG.error("listener {}: connection closed after an internal error", name, fault);
        }
    }

    /** Why a connection ended before its protocol began, told once in a while. */
    void logRefused(Worker worker, Client client, String reason) {
        if (entranceLog.tryTake(worker.coarseNanos())) {
            LOG.info("listener {}: connection of {} refused: {}", name, client, reason);
        }
    }

    void countEntranceFailure(EntranceFailure failure) {
        entranceFailures.get(failure).increment();
        if (failure.causeOrNull() != null) {
            outcomes.add(failure.causeOrNull());
        }
    }

    /** Writes the access log's line for a connection that ended before its protocol began. */
    void logEntranceFailure(
            Worker worker,
            Client client,
            AccessRecord.Spoken spoken,
            EntranceFailure failure,
            String messageOrNull,
            long ageNanos) {
        if (TapPoint.of(worker).watched()) {
            Cause cause = Objects.requireNonNullElse(failure.causeOrNull(), Cause.CANCELLED);
            tapRefused(
                    worker,
                    client.address(),
                    spoken,
                    new Capture.Result(cause, failure.word(), null, messageOrNull),
                    0,
                    ageNanos);
        }
        ListenerSettings settings = settings();
        AccessLog log = settings == null ? null : settings.accessLog();
        if (log == null) {
            return;
        }
        long nowNanos = worker.nowNanos();
        Course course = new Course();
        course.begin(null, nowNanos - ageNanos, nowNanos);
        course.end(nowNanos);
        AccessRecord record = new AccessRecord();
        record.begin(client, spoken, course);
        record.end(Ending.of(failure.by(), Ending.Phase.REQUEST), failure.word());
        log.writeSparingly(worker, record);
    }

    private void tapRefused(
            Worker worker,
            InetSocketAddress clientOrNull,
            AccessRecord.Spoken spoken,
            Capture.Result result,
            int status,
            long ageNanos) {
        ClientCounter counter = TapPoint.of(worker).counter();
        if (counter != null && clientOrNull != null) {
            counter.connectionEnded(clientOrNull.getAddress(), result.cause());
        }
        Capture.Arrival arrival =
                new Capture.Arrival(name, spoken, clientOrNull == null ? null : clientOrNull.getAddress(), null, null);
        Capture capture = new Capture(arrival, null, worker.nowNanos() - ageNanos, false);
        Course course = new Course();
        course.toldInstead(status);
        TapPoint.of(worker).end(capture, Capture.State.refused(course, result));
    }

    /** Whether half of the listener's or the node's slots are taken. Rounding down protects a single slot too. */
    boolean halfFull() {
        int limit = settings().maxConnections();
        return (limit > 0 && open() >= limit / 2) || process.open() >= process.limit() / 2;
    }

    private DownstreamConnection arrival(
            BoundAddress address, Worker worker, TcpSocket socket, ListenerSettings settings) {
        List<Step> steps = settings.entrance().newSteps();
        InetSocketAddress peer = worker.hasBans() ? socket.remoteAddress() : null;
        return steps.isEmpty() && (peer == null || !worker.bans(peer.getAddress()))
                ? newConnection(address, worker, socket, null)
                : new Entrance(
                        address,
                        (on, taken, route) -> newConnection(address, on, taken, route),
                        worker,
                        socket,
                        settings.bufferBytes(),
                        steps);
    }

    /**
     * A connection of this listener's protocol. Ownership: the socket is the connection's once that has begun, or taken over.
     *
     * <p>Without TLS, HTTP/2 shows in the first bytes that HTTP/1.1 reads.
     *
     * @param routeOrNull the route of a connection that carries bytes, where it is settled already
     */
    ProtocolConnection newConnection(BoundAddress address, Worker worker, TcpSocket socket, PoolRoute routeOrNull) {
        ListenerSettings settings = address.settings();
        if (settings instanceof ListenerSettings.Tcp tcp) {
            TcpSettings settled = routeOrNull == null ? tcp.tcp() : tcp.tcp().with(routeOrNull);
            return new TcpDownstream(address, address, worker, socket, settled, connectionFailures, outcomes);
        }
        if (routeOrNull != null) {
            TcpSettings passthrough =
                    new TcpSettings(routeOrNull, settings.bufferBytes(), settings.accessLog(), List.of());
            return new TcpDownstream(address, address, worker, socket, passthrough, connectionFailures, outcomes);
        }
        HttpWorker http = httpWorkers.get(worker.index());
        return Alpn.choseHttp2(socket)
                ? new Http2Downstream(address, http, socket, httpCounters, address.httpSettings)
                : new Http1Downstream(address, http, socket, httpCounters, address.httpSettings);
    }

    ProtocolConnection newHttp3Connection(BoundAddress address, Worker worker, QuicConnection quic) {
        return new Http3Downstream(address, httpWorkers.get(worker.index()), quic, httpCounters, address.httpSettings);
    }

    /** Counts a connection that found no slot. */
    void countRefused(Worker worker, Supplier<InetSocketAddress> client, AccessRecord.Spoken spoken, int status) {
        refused.increment();
        int limit = settings().maxConnections();
        Cause cause =
                limit > 0 && limit - open() <= process.limit() - process.open() ? Cause.LISTENER_FULL : Cause.NODE_FULL;
        outcomes.add(cause);
        if (TapPoint.of(worker).watched()) {
            tapRefused(worker, client.get(), spoken, new Capture.Result(cause, null), status, 0);
        }
        if (refusalLog.tryTake(worker.coarseNanos())) {
            LOG.warn(
                    "listener {}: connection turned away, {} open here, {} in all (limits: {}, {})",
                    name,
                    open(),
                    process.open(),
                    settings().maxConnections(),
                    process.limit());
        }
    }

    private void turnAway(Worker worker, TcpSocket socket, ListenerSettings settings) {
        boolean readsHttp =
                settings instanceof ListenerSettings.Http && settings.entrance().tls() == null;
        boolean responds = readsHttp && process.tryBeginFarewell();
        countRefused(worker, socket::remoteAddress, AccessRecord.Spoken.TCP, responds ? 503 : 0);
        if (responds) {
            LastWords.overloaded(worker, socket, process::farewellEnded);
        } else {
            socket.reset();
        }
    }
}
