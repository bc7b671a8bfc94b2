package io.millrace.proxy.traffic.http.downstream;

import io.millrace.proxy.net.loop.ConnectionOwner;
import io.millrace.proxy.net.loop.ConnectionStatus;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.ShedKind;
import io.millrace.proxy.net.socket.Carrier;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.h2.ErrorCode;
import io.millrace.proxy.traffic.h2.Flood;
import io.millrace.proxy.traffic.h2.Http2Connection;
import io.millrace.proxy.traffic.h2.Http2Limits;
import io.millrace.proxy.traffic.h2.Http2Owner;
import io.millrace.proxy.traffic.h2.Http2Stream;
import io.millrace.proxy.traffic.http.Exchange;
import io.millrace.proxy.traffic.http.Http2Settings;
import io.millrace.proxy.traffic.http.HttpCounters;
import io.millrace.proxy.traffic.http.HttpSettings;
import io.millrace.proxy.traffic.http.HttpWorker;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's HTTP/2 connection: carries its requests, each on a stream with an {@link Exchange} of its own.
 *
 * <p>Threading: its worker. Limits: {@link Http2Settings}; {@value #MOST_SPARE} streams are kept for reuse while it is in use.
 *
 * <p>Spec: RFC 9113.
 */
public final class Http2Downstream extends MultiplexedDownstream implements Http2Owner {

    /*
     *   SERVING ──drain, age, number of requests──> LEAVING (GOAWAY 2^31-1, PING) ──PONG, 1 s──> LAST (GOAWAY with the last stream)
     *      │ breach, FIN, idle too long                                                             │ no stream left
     *      └──────────────────────────────────────────────> CLOSING <───────────────────────────────┘
     */
    private enum State {
        SERVING,
        LEAVING,
        LAST,
        CLOSING
    }

    private static final Logger LOG = LoggerFactory.getLogger(Http2Downstream.class);

    /** Given back as soon as it has come, so it bounds what is on the line only: enough for 100 MB/s over 80 ms. */
    private static final int CONNECTION_WINDOW_BYTES = 8 * 1024 * 1024;

    private static final int MOST_SPARE = 64;

    /** How long a client may take to answer the PING behind the first GOAWAY. */
    private static final long PONG_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final TcpSocket socket;
    private final Http2Connection connection;
    private final ArrayDeque<Http2ServerStream> spare = new ArrayDeque<>();
    private final Deadline deadline = new ClientDeadline();
    private final Deadline leave = new LeaveDeadline();

    private State state = State.SERVING;
    private boolean begun;
    private long headSinceNanos;
    private long idleSinceNanos;
    /** The state of the connection itself when it was last measured for the memory budget. */
    private HolderState measured;

    /**
     * Ownership: the socket, which has not begun.
     *
     * @param running the listener's settings as of now, asked for once per request
     */
    public Http2Downstream(
            ConnectionOwner owner,
            HttpWorker http,
            TcpSocket socket,
            HttpCounters counters,
            Supplier<HttpSettings> running) {
        super(owner, http, counters, running, HttpSettings::http2);
        this.socket = socket;
        int listBytes = settings.rules().maxHeadBytes();
        Http2Limits allowed = new Http2Limits(
                limits.maxStreams(),
                limits.windowBytes(),
                CONNECTION_WINDOW_BYTES,
                listBytes,
                true,
                limits.windowBytes() >= Http2Settings.DEFAULT.windowBytes());
        this.connection = new Http2Connection(worker, socket, this, allowed, true);
    }

    @Override
    public boolean begin() {
        return beginOn(socket, connection);
    }

    @Override
    public void takeOver(Client known) {
        takeOver(socket, connection, known);
    }

    @Override
    public ConnectionStatus status() {
        return status(client, socket, null);
    }

    @Override
    void welcome() {
        counters.http2Connections().increment();
        idleSinceNanos = worker.coarseNanos();
        connection.begin();
        worker.setDeadline(deadline, settings.requestHeadNanos());
        if (limits.maxAgeNanos() > 0) {
            worker.setDeadline(leave, limits.maxAgeNanos());
        }
    }

    // ---- for the streams ------------------------------------------------------------------------------------------

    @Override
    Carrier carrier() {
        return socket;
    }

    @Override
    void forEachRequest(Consumer<MultiplexedRequest> action) {
        if (connection.streamCount() > 0) {
            connection.forEachStream(stream -> action.accept(((Http2ServerStream) stream).request));
        }
    }

    @Override
    long arrivedNanos(long nowNanos) {
        return connection.awaitedSinceNanos() == 0 ? nowNanos : connection.awaitedSinceNanos();
    }

    @Override
    void noteMalformed() {
        counters.http2Malformed().increment();
    }

    // ---- the connection's events ----------------------------------------------------------------------------------

    @Override
    public Http2Stream newStreamOrNull(int id) {
        if (!admitRequest()) {
            return null;
        }
        Http2ServerStream stream = spare.pollLast();
        if (stream == null) {
            stream = new Http2ServerStream(this);
        }
        stream.request.prepare(settings);
        return stream;
    }

    @Override
    public void onStreamEnded(Http2Stream ended) {
        Http2ServerStream stream = (Http2ServerStream) ended;
        stream.request.over();
        if (stream.request.reusable() && spare.size() < MOST_SPARE) {
            spare.addLast(stream);
        } else {
            stream.request.exchange.dispose();
        }
        if (connection.streamCount() == 0) {
            idleSinceNanos = worker.coarseNanos();
            if (state == State.LAST) {
                closeInOrder();
            }
        }
    }

    @Override
    public void onSettings() {
        if (!begun) {
            begun = true;
            worker.setDeadline(deadline, settings.clientIdleNanos());
        }
    }

    @Override
    public void onTurnEnd() {
        flushRequests();
        long awaitedSinceNanos = connection.awaitedSinceNanos();
        if (headSinceNanos != awaitedSinceNanos) {
            headSinceNanos = awaitedSinceNanos;
            worker.setDeadline(
                    deadline, headSinceNanos == 0 ? settings.clientIdleNanos() : settings.requestHeadNanos());
        }
    }

    @Override
    public void onGoAway(ErrorCode code) {
        if (state == State.SERVING && connection.streamCount() == 0) {
            finishStreams();
        }
    }

    @Override
    public void onPong() {
        if (state == State.LEAVING) {
            finishStreams();
        }
    }

    @Override
    public void onBroken(ErrorCode code, Flood floodOrNull, String what) {
        counters.http2Broken().get(code).increment();
        if (floodOrNull != null) {
            counters.floods().get(floodOrNull).increment();
        }
        if (http.badMessageLog().tryTake(worker.coarseNanos())) {
            LOG.info("listener {}: connection of {} ended with {}: {}", owner().name(), client, code, what);
        }
        linger();
    }

    @Override
    public void onLost(Throwable causeOrNull) {
        logFault(causeOrNull);
        state = State.CLOSING;
        socket.close();
    }

    @Override
    public void onClosed() {
        state = State.CLOSING;
        worker.cancelDeadline(deadline);
        worker.cancelDeadline(leave);
        dropSpare();
        ended();
    }

    private void dropSpare() {
        spare.forEach(stream -> stream.request.exchange.dispose());
        spare.clear();
    }

    // ---- ends -----------------------------------------------------------------------------------------------------

    @Override
    public void abort() {
        socket.reset();
    }

    @Override
    void leave() {
        if (state == State.SERVING) {
            state = State.LEAVING;
            connection.announceGoAway();
            worker.setDeadline(leave, PONG_NANOS);
        }
    }

    private void finishStreams() {
        state = State.LAST;
        worker.cancelDeadline(leave);
        connection.goAway(ErrorCode.NO_ERROR);
        if (connection.streamCount() == 0) {
            closeInOrder();
        }
    }

    private void closeInOrder() {
        connection.end();
        linger();
    }

    /** Closes so that the client gets to see all that is written. */
    private void linger() {
        if (state == State.CLOSING) {
            return;
        }
        state = State.CLOSING;
        worker.cancelDeadline(deadline);
        worker.cancelDeadline(leave);
        new LingeringClose(worker, socket, false, connection::onClosed).begin();
    }

    @Override
    Spoken spoken() {
        return Spoken.HTTP_2;
    }

    // ---- memory ---------------------------------------------------------------------------------------------------

    /** Each stream has its own state. The connection has that of its healthiest stream, unless a header block is unfinished. */
    @Override
    public void measure(Footprint footprint) {
        if (!socket.open() || client == null) {
            return;
        }
        measured = measureRequests(footprint);
        footprint.add(client.heldBytes() + (long) spare.size() * MultiplexedRequest.OBJECT_BYTES);
        connection.measure(footprint);
        privateUpstreams().measure(footprint);
        if (readsHead()) {
            measured = footprint.endUnfinished(connection.awaitedSinceNanos());
        } else if (measured != null) {
            measured = footprint.end(measured);
        } else if (footprint.blocked() || !hasServed() && state != State.CLOSING) {
            measured = footprint.endTransfer(idleSinceNanos, HolderState.WAITING);
        } else {
            measured = footprint.end(HolderState.IDLE);
        }
    }

    private boolean readsHead() {
        return state != State.CLOSING && connection.awaitedSinceNanos() != 0;
    }

    /** Ends the streams in the given state, or the whole connection if that is its own state. */
    @Override
    public void shed(HolderState held, long bytes) {
        if (!socket.open()) {
            return;
        }
        boolean whole = held == measured;
        if (whole && readsHead()) {
            noteHeadShed(0);
        } else if (whole && connection.streamCount() == 0) {
            worker.memory().countShed(ShedKind.CONNECTION);
        }
        boolean lingering = state == State.CLOSING;
        shedRequests(whole, held);
        dropSpare();
        if (whole) {
            if (state != State.CLOSING) {
                finishStreams();
            }
            if (lingering || socket.unsentBytes() > 0) {
                socket.reset();
            }
        }
    }

    // ---- time -----------------------------------------------------------------------------------------------------

    /** The end of the client's time: to begin, to complete a block of fields, or to rest without a stream. */
    private final class ClientDeadline extends Deadline {
        @Override
        protected void onDeadline() {
            boolean awaitsHead = !begun || headSinceNanos != 0;
            if (socket.extendIfThrottled(this, awaitsHead ? settings.requestHeadNanos() : settings.clientIdleNanos())) {
                return;
            }
            if (awaitsHead) {
                noteHeadTimeout(0);
                finishStreams();
                return;
            }
            long leftNanos = settings.clientIdleNanos();
            if (connection.streamCount() == 0) {
                dropSpare();
                leftNanos -= worker.coarseNanos() - idleSinceNanos;
            }
            if (leftNanos > 0) {
                worker.setDeadline(this, leftNanos);
            } else {
                finishStreams();
            }
        }
    }

    /** The age at which it leaves, or the end of the wait for a PING. */
    private final class LeaveDeadline extends Deadline {
        @Override
        protected void onDeadline() {
            if (state == State.SERVING) {
                leave();
            } else if (state == State.LEAVING) {
                finishStreams();
            }
        }
    }
}
