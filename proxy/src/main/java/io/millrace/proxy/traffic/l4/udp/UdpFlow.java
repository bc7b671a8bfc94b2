package io.millrace.proxy.traffic.l4.udp;

import io.millrace.healthcheck.outlier.Answer;
import io.millrace.healthcheck.outlier.Passage;
import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PortRole;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.value.ClientAddress;
import io.millrace.proxy.net.loop.ConnectionIds;
import io.millrace.proxy.net.loop.ConnectionStatus;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.proxyprotocol.ProxyHeaderWriter;
import io.millrace.proxy.net.socket.MovableUdpSocket;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.UdpLink;
import io.millrace.proxy.net.socket.UdpLinkHandler;
import io.millrace.proxy.net.socket.UdpPort;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.traffic.accesslog.AccessLog;
import io.millrace.proxy.traffic.accesslog.AccessRecord;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.ClientOutcome;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.net.InetSocketAddress;

/**
 * A flow with its socket to the endpoint.
 *
 * <p>Threading: the worker of its table. Limits: about 500 bytes of heap with its entries in the table, and a descriptor with
 * its socket, for which the kernel takes about 4 KiB, and at most its buffers (net.core.rmem_default) for answers that wait.
 */
public final class UdpFlow extends Flow implements UdpLinkHandler {

    /** So that a call of hours shows while it lasts, and a question with its answer is one report. */
    private static final int REPORTED_EACH_BYTES = 64 * 1024;

    private static final Cause UNREACHABLE = new Cause(Outcome.FAILED, FlowEnd.ENDPOINT_LOST.failureOrNull());
    private static final Cause FAULT = new Cause(Outcome.FAILED, FlowEnd.FAILED.failureOrNull());
    private static final Cause NO_RESPONSE = new Cause(Outcome.FAILED, "no_response");
    private static final Cause EVICTED = new Cause(Outcome.SHED, FlowEnd.EVICTED.failureOrNull());

    private final UdpRelay relay;
    private final Worker worker;
    private final UdpPort port;
    private final InetSocketAddress client;
    private final InetSocketAddress local;
    private final Endpoint endpoint;
    private final UdpSettings settings;
    private final Passage passage = new Passage();
    private final int goneBefore;

    /** Precedes each datagram to the endpoint; null for none. */
    private final byte[] proxyHeader;

    private FlowSession session;
    private UdpLink link;
    private Object routing;
    private boolean answered;
    private boolean unreachable;
    private boolean portClosed;
    private long id = ConnectionIds.NONE;

    /** With {@code requests}: how many more datagrams go here before the next pick. */
    private int turnLeft;

    /** Whether its turn is over. It then still relays responses, but is no load that balancing should avoid. */
    private boolean betweenTurns;

    /** Whether it comes from a predecessor and has yet to look up its session, which may arrive after it. */
    private boolean seeksSession;

    /** What the predecessor knew of its session. */
    private AffinityOutcome inheritedAffinity;

    private long bytesTo;
    private long bytesFrom;
    private long reportedTo;
    private long reportedFrom;

    /**
     * @param port that the client spoke to, at {@code local}
     * @param session null where the pool has no table
     * @param settings that it begins with
     */
    UdpFlow(
            FlowKey key,
            UdpRelay relay,
            Worker worker,
            UdpPort port,
            InetSocketAddress client,
            InetSocketAddress local,
            Endpoint endpoint,
            FlowSession session,
            UdpSettings settings) {
        super(key);
        this.relay = relay;
        this.worker = worker;
        this.port = port;
        this.client = client;
        this.local = local;
        this.endpoint = endpoint;
        this.session = session;
        this.settings = settings;
        this.proxyHeader = endpoint.identity().way().upstream().proxyProtocol() == SendProxy.V2
                ? ProxyHeaderWriter.v2Datagram(client, local)
                : null;
        this.goneBefore = endpoint.timesGone(worker);
        this.routing = settings.pool().routing();
    }

    public InetSocketAddress client() {
        return client;
    }

    public Endpoint endpoint() {
        return endpoint;
    }

    boolean matches(ConnectionFilter filter) {
        return filter.matches(id, relay.name(), client.getAddress(), local, endpoint);
    }

    long bytes() {
        return reportedTo + bytesTo + reportedFrom + bytesFrom;
    }

    /** Its status with an ID. */
    ConnectionStatus listed() {
        id = ConnectionIds.assign(id);
        return new ConnectionStatus(
                id,
                relay.name(),
                ClientAddress.textWithPort(client),
                endpoint.identity().hostAndPort(),
                worker.coarseNanos() - begunNanos(),
                reportedTo + bytesTo,
                reportedFrom + bytesFrom);
    }

    UdpPort port() {
        return port;
    }

    /** Counts and returns its outcome. A flow that is only moved or evicted loses nothing unless a response is due. */
    Cause count(FlowEnd reason, OutcomeCounts listener) {
        boolean responseDue = settings.responses() > 0 && answers() == 0;
        Cause lost = unreachable || responseDue ? UNREACHABLE : Cause.SERVED;
        Cause cause = switch (reason) {
            case ANSWERED, STOPPED, DISCONNECTED -> Cause.SERVED;
            case IDLE -> responseDue ? NO_RESPONSE : Cause.SERVED;
            case EVICTED -> responseDue ? EVICTED : Cause.SERVED;
            case ENDPOINT_LOST -> portClosed ? Cause.CLOSED_PORT : lost;
            case FAILED -> FAULT;
        };
        ClientOutcome.count(cause, listener, null, settings.pool(), endpoint);
        return cause;
    }

    /** Has a line written, if there is a log. To be called once, after {@link #release}. */
    void log(FlowEnd reason) {
        AccessLog log = settings.accessLog();
        if (log == null) {
            return;
        }
        Course course = new Course();
        course.begin(null, begunNanos(), begunNanos());
        course.received(reportedTo);
        course.sent(reportedFrom);
        course.end(worker.nowNanos());
        AccessRecord record = new AccessRecord();
        record.begin(Client.of(client, local), Spoken.UDP, course);
        record.datagrams(clientDatagrams(), answers());
        record.pool(settings.pool().name());
        Pool pool = settings.pool();
        record.endpoint(endpoint, pool.has(endpoint) ? pool.tierOf(endpoint) : 0);
        record.affinity(affinityOrNull());
        record.end(reason.ending(), reason.failureOrNull());
        if (confirmed()) {
            log.write(worker, record);
        } else {
            log.writeSparingly(worker, record);
        }
    }

    private AffinityOutcome affinityOrNull() {
        return session == null || inheritedAffinity != null ? inheritedAffinity : session.outcomeOrNull();
    }

    /** Needs epoll. */
    MovableUdpSocket socket() {
        return link.movableOrNull();
    }

    MovedFlow describe() {
        return new MovedFlow(
                socket().descriptor(),
                client,
                local,
                MovedFlow.FlowTarget.of(endpoint),
                link.egressName(),
                key().withoutEndpoint() != key(),
                turnLeft,
                betweenTurns,
                answered,
                affinityOrNull(),
                new MovedFlow.FlowProgress(
                        begunNanos(),
                        heardNanos(),
                        clientDatagrams(),
                        answers(),
                        confirmed(),
                        reportedTo + bytesTo,
                        reportedFrom + bytesFrom));
    }

    /** Instead of {@link #begin} and {@link #link}: goes on where a predecessor's flow has paused. */
    void adopt(MovedFlow moved, int descriptor) {
        link = endpoint.adoptUdp(worker, descriptor, moved.egress(), local.getPort(), this);
        restore(moved.progress());
        reportedTo = moved.progress().bytesTo();
        reportedFrom = moved.progress().bytesFrom();
        turnLeft = moved.turnLeft();
        betweenTurns = moved.betweenTurns();
        answered = moved.answered();
        inheritedAffinity = moved.affinity();
        seeksSession = !moved.perEndpoint();
        // The next datagram asks the pool whether it keeps the endpoint.
        routing = null;
        if (!betweenTurns && answered) {
            passage.resume(endpoint.traffic(), worker.index(), worker.nowNanos());
        } else if (!betweenTurns) {
            begin(worker.nowNanos());
        }
    }

    /** Receives responses after a pause, unless it has ended. */
    void resume() {
        if (queue == null) {
            return;
        }
        try {
            if (seeksSession && !endpoint.retired()) {
                session = FlowSession.beginOrNull(settings.pool(), worker, key(), worker.nowNanos());
            }
            seeksSession = false;
            socket().resume();
        } catch (IOException | RuntimeException e) {
            onFailed(e);
        }
    }

    /** Counts as traffic of the endpoint from here on. */
    void begin(long nowNanos) {
        passage.begin(endpoint.traffic(), worker.index(), nowNanos);
    }

    /** The endpoint was picked for the client's next {@code datagrams}. */
    void beginTurn(int datagrams, long nowNanos) {
        turnLeft = datagrams;
        if (betweenTurns) {
            betweenTurns = false;
            answered = false;
            begin(nowNanos);
        }
    }

    boolean hasTurn() {
        return turnLeft > 0;
    }

    /** Opens the socket to the endpoint. */
    void link() throws IOException {
        link = endpoint.connectUdp(worker, client, local.getPort(), this);
        endpoint.exchanges().increment();
        endpoint.traffic().flows().increment();
    }

    /** It ends because neither side has spoken. Call it before {@link #release}. */
    void onIdle() {
        if (session != null) {
            session.onIdle();
        }
    }

    /** Gives back what it holds. */
    void release() {
        report();
        if (link != null) {
            link.close();
        }
        if (session != null) {
            session.end();
        }
        passage.end();
    }

    /** Whether the endpoint may get more of this flow: it is not down, not gone from the configuration, and not ejected. */
    boolean usable(Pool pool) {
        if (endpoint.timesGone(worker) != goneBefore || endpoint.retired()) {
            return false;
        }
        Object current = pool.routing();
        if (routing == current) {
            return true;
        }
        routing = current;
        return pool.keeps(endpoint);
    }

    /** Lets others know where the client goes, once it is no forged one. */
    void tell() {
        if (session != null && lasting(worker.coarseNanos())) {
            session.tell(endpoint);
        } else {
            prolongSession();
        }
    }

    private void prolongSession() {
        if (session != null && begunAWhileAgo(worker.coarseNanos())) {
            session.prolongTentative();
        }
    }

    boolean sendToEndpoint(ByteBuf payload) {
        int bytes = payload.readableBytes();
        boolean sent = proxyHeader == null ? link.send(payload) : sendWithHeader(payload, bytes);
        if (sent) {
            bytesTo += bytes;
            reportMuch();
        }
        if (turnLeft > 0 && --turnLeft == 0) {
            betweenTurns = true;
            passage.end();
        }
        return sent;
    }

    private boolean sendWithHeader(ByteBuf payload, int bytes) {
        ByteBuf datagram = worker.allocator().directBuffer(proxyHeader.length + bytes);
        try {
            return link.send(datagram.writeBytes(proxyHeader).writeBytes(payload, payload.readerIndex(), bytes));
        } finally {
            datagram.release();
        }
    }

    private void reportMuch() {
        if (bytesTo + bytesFrom >= REPORTED_EACH_BYTES) {
            report();
        }
    }

    private void report() {
        if (bytesTo + bytesFrom > 0) {
            worker.reports().carried(endpoint.tally(), bytesTo, bytesFrom);
            reportedTo += bytesTo;
            reportedFrom += bytesFrom;
            bytesTo = 0;
            bytesFrom = 0;
        }
    }

    boolean sendToClient(ByteBuf payload) {
        return port.send(payload, local, client);
    }

    /** The endpoint has spoken: it is there. */
    void noteAnswer(long nowNanos) {
        if (!answered) {
            answered = true;
            if (betweenTurns) {
                countLateAnswer(nowNanos);
            } else {
                passage.answered(Answer.OK, nowNanos);
            }
            endpoint.reached();
            if (session != null) {
                session.accepted(endpoint);
            }
        }
    }

    private void countLateAnswer(long nowNanos) {
        long sentNanos = passage.sentNanos();
        begin(nowNanos);
        passage.sent(sentNanos);
        passage.answered(Answer.OK, nowNanos);
        passage.end();
    }

    /** The endpoint cannot be reached: counts against it, and it is left out for a moment. */
    void noteUnreachable(String phrase, long nowNanos) {
        unreachable = true;
        endpoint.connectFailures().increment();
        PortRole role = PortRole.of(settings.pool(), endpoint, local.getPort(), settings.ranges());
        boolean refused = Sockets.isRefusal(phrase);
        portClosed = refused && role.mayBeClosed(local.getPort(), settings.ranges());
        if (role.excuses(refused)) {
            return;
        }
        if (betweenTurns) {
            begin(nowNanos);
        }
        passage.failed(nowNanos);
        endpoint.unreachable(phrase, nowNanos);
    }

    @Override
    public void onDatagram(ByteBuf payload) {
        bytesFrom += payload.readableBytes();
        reportMuch();
        prolongSession();
        relay.onAnswer(this, payload);
    }

    @Override
    public void onUnreachable(String phrase) {
        relay.onUnreachable(this, phrase);
    }

    @Override
    public void onFailed(Throwable fault) {
        relay.onFailed(this, fault);
    }
}
