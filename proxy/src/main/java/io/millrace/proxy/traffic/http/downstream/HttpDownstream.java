package io.millrace.proxy.traffic.http.downstream;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.EndpointUser;
import io.millrace.proxy.net.loop.ConnectionOwner;
import io.millrace.proxy.net.loop.ShedKind;
import io.millrace.proxy.net.socket.SocketHandler;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.traffic.accesslog.AccessLog;
import io.millrace.proxy.traffic.accesslog.AccessRecord;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.accesslog.Ending;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.ClientGate;
import io.millrace.proxy.traffic.client.ClientOutcome;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.millrace.proxy.traffic.client.ProtocolConnection;
import io.millrace.proxy.traffic.client.SelectableConnection;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.HttpCounters;
import io.millrace.proxy.traffic.http.HttpSettings;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.http.PrivateUpstreams;
import io.millrace.proxy.traffic.http.RequestId;
import io.millrace.proxy.traffic.tap.Capture;
import io.millrace.proxy.traffic.tap.ClientCounter;
import io.millrace.proxy.traffic.tap.TapPoint;
import io.millrace.proxy.traffic.wire.Refusal;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a client's connection is in every version of HTTP: how it begins, who the client is, and what its listener says now.
 *
 * <p>Threading: its worker.
 */
abstract class HttpDownstream extends ProtocolConnection
        implements EndpointUser, SelectableConnection, TapPoint.Source, ClientCounter.Source {

    private static final Logger LOG = LoggerFactory.getLogger(HttpDownstream.class);

    final HttpWorker http;
    final HttpCounters counters;
    private final PrivateUpstreams privateUpstreams = new PrivateUpstreams(worker);

    /** The listener's settings as of now. */
    final Supplier<HttpSettings> running;

    /** Those that the latest request began with. */
    HttpSettings settings;

    Client client;

    /** Whether what it says of others is believed. */
    boolean trusted;

    /** The settings under which its admission was last checked; null before its first request. */
    private HttpSettings checkedUnder;

    /** Whether its listener no longer admits the client. */
    private boolean rejected;

    /** The ID of a refused request, from its log line until its response. */
    private RequestId refusedId;

    /** @param running the listener's settings as of now, asked for once per request */
    HttpDownstream(
            ConnectionOwner owner,
            HttpWorker http,
            HttpCounters counters,
            Supplier<HttpSettings> running,
            long ageNanos) {
        super(owner, http.worker(), ageNanos);
        this.http = http;

        this.counters = counters;
        this.running = running;
        this.settings = running.get();
    }

    /** The client is known, and may begin to speak. */
    abstract void welcome();

    /** {@link #begin()} on a TCP socket. */
    final boolean beginOn(TcpSocket socket, SocketHandler handler) {
        socket.bound(settings.bufferBytes());
        socket.handler(handler);
        if (!socket.begin(true)) {
            return false;
        }
        know(Client.of(socket));
        return true;
    }

    /** {@link #takeOver} on a TCP socket. */
    final void takeOver(TcpSocket socket, SocketHandler handler, Client known) {
        socket.handler(handler);
        know(known);
        socket.reading(true);
    }

    @Override
    public final void endKeepAlive() {
        drain();
    }

    @Override
    protected final boolean reconnectsWithTls() {
        return client != null && client.tlsOrNull() != null;
    }

    /** The idle backend connections that only this client may use. */
    public final PrivateUpstreams privateUpstreams() {
        return privateUpstreams;
    }

    @Override
    protected final void onEnded() {
        privateUpstreams.close();
        ClientCounter counter = http.taps().counter();
        if (counter != null && client != null) {
            counter.connectionEnded(client.address().getAddress(), Cause.SERVED);
        }
    }

    @Override
    public final void visitOpen(ClientCounter.Visitor visitor) {
        if (client != null) {
            visitor.connection(client.address().getAddress());
            forEachStream(stream -> stream.exchange.visitOpen(visitor, stream.relay() != null));
        }
    }

    private void know(Client known) {
        identify(known);
        welcome();
    }

    /** Sets the client of later requests. */
    final void identify(Client known) {
        client = known;
        judge();
    }

    /** Takes the settings as of now. Returns whether they are others than before. */
    final boolean takeSettings() {
        HttpSettings current = running.get();
        if (current == settings) {
            return false;
        }
        settings = current;
        judge();
        return true;
    }

    /**
     * Whether a request may begin under the settings that were just taken. Unlike other draining connections, a rejected one
     * gets no last request, because the new routes may rely on the new rules. A request can get here before the reload
     * has visited its connection.
     */
    final boolean mayBeginRequest() {
        if (checkedUnder != settings) {
            checkedUnder = settings;
            recheckClient();
        }
        return !rejected;
    }

    @Override
    public final void recheckAdmission() {
        recheckClient();
        recheckTunnels();
    }

    private void recheckClient() {
        if (!rejected && client != null && ClientGate.rejects(this, worker, client)) {
            rejected = true;
            drain();
            refuseNewRequests();
        }
    }

    /** Drains the tunnels that a trusted proxy has opened for clients who are denied now. */
    abstract void recheckTunnels();

    /** Visits the requests in progress and the tunnels. The action may end them. */
    abstract void forEachStream(Consumer<ServerStream<?>> action);

    @Override
    public final void disconnectFrom(Predicate<Endpoint> leave, boolean down) {
        forEachStream(stream -> stream.disconnectFrom(leave, down));
    }

    @Override
    public final boolean matches(ConnectionFilter filter) {
        if (client == null) {
            return false;
        }
        boolean[] any = {filter.matches(this, client, null)};
        forEachStream(stream -> any[0] = any[0] || stream.matches(filter));
        return any[0];
    }

    /** An endpoint, or a client behind a trusted proxy, may have only some of the connection's requests. */
    @Override
    public final void endSelected(ConnectionFilter filter) {
        if (filter.matches(this, client, null)) {
            forEachStream(ServerStream::abandon);
            abort();
            return;
        }
        forEachStream(stream -> {
            if (stream.matches(filter)) {
                stream.endSelected(filter);
            }
        });
    }

    private void judge() {
        trusted = settings.forwarded().trusts(client.address().getAddress());
    }

    /** Counts a request that is not served for its syntax or size; it is told in the log once in a while. */
    final void noteRefused(Refusal refusal, String message) {
        counters.refusals().get(refusal).increment();
        recordRefused(refusal.status(), Ending.By.RULES, HttpCounters.cause(refusal));
        if (http.badMessageLog().tryTake(worker.coarseNanos())) {
            LOG.info(
                    "listener {}: request of {} refused with {}: {}",
                    owner().name(),
                    client,
                    refusal.status(),
                    message);
        }
    }

    /** What is spoken in the latest request. */
    abstract Spoken spoken();

    /** Tells of a request that no exchange has begun with. */
    final void recordRefused(int status, Ending.By by, Cause why) {
        ClientOutcome.count(why, counters.outcomes(), settings.unrouted().tally(), null, null);
        long nowNanos = worker.nowNanos();
        Course course = http.refused();
        course.begin(settings.unrouted().tally(), nowNanos, nowNanos);
        course.toldInstead(status);
        course.end(nowNanos);
        worker.reports().ended(course);
        refusedId = status != 0 && settings.forwarded().config().requestId() ? new RequestId() : null;
        if (refusedId != null) {
            refusedId.renew(worker.random());
        }
        ClientCounter counter = http.taps().counter();
        if (counter != null) {
            counter.requestEnded(client.address().getAddress(), course, why);
        }
        if (http.taps().active()) {
            Capture.Arrival arrival = new Capture.Arrival(
                    owner().name(),
                    spoken(),
                    client.address().getAddress(),
                    null,
                    refusedId == null ? null : refusedId.text());
            http.taps()
                    .end(
                            new Capture(arrival, null, nowNanos, false),
                            Capture.State.refused(course, new Capture.Result(why, why.word())));
        }
        AccessLog log = settings.accessLog();
        if (log != null) {
            AccessRecord record = http.takeRecord();
            record.begin(client, spoken(), course);
            if (refusedId != null) {
                record.requestId(refusedId.high(), refusedId.low());
            }
            record.end(Ending.of(by, Ending.Phase.REQUEST), why.word());
            log.write(worker, record);
            http.giveBack(record);
        }
    }

    /** Null unless {@link #recordRefused} has just made one. */
    final RequestId takeRefusedId() {
        RequestId id = refusedId;
        refusedId = null;
        return id;
    }

    /** Counts and logs a request head that came too slowly. {@code status} is 0 if it gets no response. */
    final void noteHeadTimeout(int status) {
        counters.failures().get(Failure.HEAD_TIMEOUT).increment();
        recordRefused(status, Failure.HEAD_TIMEOUT.by(), Failure.HEAD_TIMEOUT.cause());
    }

    /** Counts and logs a request head that is given up to keep the node within its memory budget. */
    final void noteHeadShed(int status) {
        worker.memory().countShed(ShedKind.HEAD);
        counters.failures().get(Failure.OUT_OF_MEMORY).increment();
        recordRefused(status, Failure.OUT_OF_MEMORY.by(), Failure.OUT_OF_MEMORY.cause());
    }

    /** Tells of the program's own fault, if that was the cause of an end. */
    final void logFault(Throwable causeOrNull) {
        if (causeOrNull != null && Sockets.isFault(causeOrNull)) {
            LOG.error(
                    "listener {}: connection of {} closed after an internal error",
                    owner().name(),
                    client,
                    causeOrNull);
        }
    }
}
