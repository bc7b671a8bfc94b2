package io.millrace.proxy.traffic.http.downstream;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.loop.ConnectionOwner;
import io.millrace.proxy.net.loop.ConnectionStatus;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.ShedKind;
import io.millrace.proxy.net.socket.SocketHandler;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.http.ClientClose;
import io.millrace.proxy.traffic.http.DownstreamStream;
import io.millrace.proxy.traffic.http.Exchange;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.HttpCounters;
import io.millrace.proxy.traffic.http.HttpSettings;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.l4.DetachedConnection;
import io.millrace.proxy.traffic.l4.DetachedConnection.Accepted;
import io.millrace.proxy.traffic.l4.DetachedConnection.IdleHttp;
import io.millrace.proxy.traffic.l4.MovableConnection;
import io.millrace.proxy.traffic.l4.Relay;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.Refusal;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A client's HTTP/1.1 connection: reads one request head after the other, hands each to its {@link Http1ServerStream},
 * and decides when the connection pauses and ends.
 *
 * <p>Threading: its worker.
 *
 * <p>Limits: one request is under way at a time. What a client sends ahead waits unread: in {@code pending} up to about
 * half of the connection's buffer, then in the kernel; and when {@code pipeline-depth} answers, or as many bytes as may, wait
 * for a client that does not take them, no further request is begun.
 *
 * <p>Spec: RFC 9112.
 */
public final class Http1Downstream extends HttpDownstream implements SocketHandler, MovableConnection {

    /*
     *            first byte                head complete               answer complete
     *   RESTING ───────────> READING_HEAD ──────────────> IN_EXCHANGE ─────────────────> RESTING
     *      │                      │ refused                  │ last answer, failure
     *      └──────────────────────┴──────────────────────────┴──> CLOSING (or a tunnel, which is no business of ours)
     *
     * AWAITING_WRITES is RESTING with too many responses unsent: no input is read until the client has taken them.
     * While RESTING, the rest of a request body that a local response did not need may still be read and dropped.
     *
     * Every way out of IN_EXCHANGE goes through `answered`. Input is looked at in `consume` only, which is not reentrant:
     * what happens inside it changes the state, and its loop goes on from there.
     */
    private enum State {
        RESTING,
        AWAITING_WRITES,
        READING_HEAD,
        IN_EXCHANGE,
        CLOSING
    }

    /**
     * How long a connection at rest stays open when its listener ends, 250 ms: a request may have arrived and not been read yet, or be on
     * its way from the other side of the earth. It is answered as the last one; a client whose connection is closed under it cannot know
     * whether it may send it again.
     */
    private static final long LAST_REQUEST_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** How long an idle connection that cannot move stays open in an upgrade. An active client sends its next request sooner. */
    private static final long UPGRADE_IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The heap of a connection with its exchange and client, without its socket. */
    private static final int OBJECT_BYTES = 1280;

    final TcpSocket socket;
    private final Http1ServerStream stream;
    private final Exchange exchange;
    private final Deadline deadline = new ClientDeadline();

    private State state = State.RESTING;
    private RequestHead head;
    private ByteBuf pending;
    private Relay tunnel;
    private boolean consuming;
    private boolean paused;
    private boolean inputEnded;
    private boolean draining;
    private boolean served;
    private boolean idleInUpgrade;
    private boolean lastRequest;

    /** Whether the connection closes for a timeout or for memory, so that the rest of an upload gets no extra time. */
    private boolean evicted;

    /** When the client last sent data, or was read again after a pause, by {@link #readingNanos}. */
    private long lastInputNanos;

    private long arrivedNanos;
    private int answersAhead;
    private long unsentBytes;

    /**
     * Ownership: the socket, which has not begun.
     *
     * @param running the listener's settings as of now, asked for once per request
     */
    public Http1Downstream(
            ConnectionOwner owner,
            HttpWorker http,
            TcpSocket socket,
            HttpCounters counters,
            Supplier<HttpSettings> running) {
        this(owner, http, socket, counters, running, 0, false);
    }

    /** For a connection that has spent {@code ageNanos} in another process, and may have been {@code served} there. */
    public Http1Downstream(
            ConnectionOwner owner,
            HttpWorker http,
            TcpSocket socket,
            HttpCounters counters,
            Supplier<HttpSettings> running,
            long ageNanos,
            boolean served) {
        super(owner, http, counters, running, ageNanos);
        this.socket = socket;
        this.served = served;
        this.stream = new Http1ServerStream(this);
        this.exchange = stream.exchange;
    }

    // ---- input ----------------------------------------------------------------------------------------------------

    @Override
    public boolean begin() {
        return beginOn(socket, this);
    }

    @Override
    public void takeOver(Client known) {
        takeOver(socket, this, known);
    }

    @Override
    public ConnectionStatus status() {
        return status(client, socket, endpointOrNull());
    }

    private String endpointOrNull() {
        if (tunnel != null) {
            return IpLiteral.textWithPort(tunnel.backend());
        }
        Endpoint endpoint = exchange.backend().endpointOrNull();
        return endpoint == null ? null : endpoint.identity().hostAndPort();
    }

    @Override
    void welcome() {
        worker.setDeadline(deadline, served ? settings.clientIdleNanos() : settings.requestHeadNanos());
    }

    @Override
    public void onData(ByteBuf in) {
        lastInputNanos = readingNanos();
        if (pending != null) {
            pending.writeBytes(in);
            if (!consuming) {
                consumePending();
            }
            return;
        }
        consume(in);
        if (!wanted(in)) {
            resumeReading();
            stream.spliceBody();
            if (stream.tryBlock()) {
                pause();
            }
        } else {
            pending = worker.allocator().directBuffer(in.readableBytes()).writeBytes(in);
            pauseWhenFull();
        }
    }

    @Override
    public ByteBuf readBufferOrNull() {
        return inExchange() && pending == null ? exchange.sender().readBuffer(stream.body.remaining()) : null;
    }

    @Override
    public void onTurnEnd() {
        stream.onTurnEnd();
    }

    @Override
    public void onSpliced(long bytes) {
        lastInputNanos = readingNanos();
        stream.onSpliced(bytes);
    }

    private void consumePending() {
        ByteBuf in = pending;
        pending = null;
        try {
            consume(in);
        } finally {
            if (wanted(in)) {
                pending = in.discardReadBytes();
                pauseWhenFull();
            } else {
                in.release();
                resumeReading();
            }
        }
    }

    private void consume(ByteBuf in) {
        consuming = true;
        try {
            boolean progress = true;
            while (progress && in.isReadable() && state != State.CLOSING) {
                progress = state == State.IN_EXCHANGE
                        ? stream.readBody(in)
                        : state != State.AWAITING_WRITES
                                && (stream.requestComplete() ? readHead(in) : stream.discardBody(in));
            }
        } finally {
            consuming = false;
        }
    }

    /** Whether what is left of the input is still to be read. */
    private boolean wanted(ByteBuf in) {
        return in.isReadable() && state != State.CLOSING && socket.open();
    }

    private void pauseWhenFull() {
        if (!paused && pending.readableBytes() >= settings.bufferBytes() / 4) {
            pause();
        }
    }

    private void pause() {
        paused = true;
        socket.reading(false);
    }

    private void resumeReading() {
        if (paused && socket.open()) {
            paused = false;
            lastInputNanos = readingNanos();
            socket.reading(true);
        }
    }

    /** Reads on in what was kept, now that something has changed. */
    void pump() {
        if (consuming) {
            return;
        }
        if (pending != null) {
            consumePending();
            exchange.sender().flushRequest();
        } else {
            stream.unblock();
            resumeReading();
        }
        closeIfNothingCanFollow();
    }

    /** After FIN: what was received before it is still answered, what it cut short is not. */
    private void closeIfNothingCanFollow() {
        // A client that gives up looks like one that half-closes. A place in the queue is too scarce to keep for it.
        if (inputEnded && state == State.IN_EXCHANGE && exchange.backend().queued()) {
            exchange.abandon(Failure.CLIENT_GONE);
            closeAfterAnswer();
            return;
        }
        if (!inputEnded || pending != null || state == State.AWAITING_WRITES || state == State.CLOSING) {
            return;
        }
        if (state != State.IN_EXCHANGE) {
            closeAfterAnswer();
        } else if (!stream.requestComplete()) {
            exchange.abandon(Failure.CLIENT_GONE);
            if (stream.answerHeadWritten()) {
                stream.cut();
            } else {
                closeAfterAnswer();
            }
        }
    }

    /** Feeds the head; returns whether the loop may go on. */
    private boolean readHead(ByteBuf in) {
        boolean fresh = head == null;
        if (fresh) {
            takeSettings();
            if (!mayBeginRequest()) {
                return false;
            }
            head = http.takeRequestHead(settings.rules());
        }
        Progress progress = http.feed(head, in);
        if (progress == Progress.NEED_MORE) {
            if (fresh) {
                arrivedNanos = worker.nowNanos();
                state = State.READING_HEAD;
                worker.setDeadline(deadline, settings.requestHeadNanos());
            }
            return false;
        }
        if (progress == Progress.REFUSED) {
            OtherProtocol other = served ? null : OtherProtocol.of(head);
            if (other == OtherProtocol.HTTP_2 && settings.http2() != null && client.tlsOrNull() == null) {
                becomeHttp2(in);
            } else {
                refuse(head.refusal(), other);
            }
            return false;
        }
        beginExchange();
        return true;
    }

    /** Leaves the socket to an HTTP/2 connection, which takes this one's place and reads again what was read. */
    private void becomeHttp2(ByteBuf rest) {
        ByteBuf first = worker.allocator().directBuffer(head.filled());
        first.writeBytes(head.bytes(), 0, head.filled());
        state = State.CLOSING;
        http.giveBack(head);
        head = null;
        worker.cancelDeadline(deadline);
        exchange.dispose();
        Http2Downstream next = new Http2Downstream(owner(), http, socket, counters, running);
        next.inheritId(this);
        worker.connections().remove(this);
        worker.connections().add(next);
        next.takeOver(client);
        if (draining) {
            next.drainNewClient();
        }
        try {
            socket.handler().onData(first);
        } finally {
            first.release();
        }
        if (rest.isReadable() && socket.open()) {
            socket.handler().onData(rest);
        }
    }

    private void beginExchange() {
        RequestHead complete = head;
        head = null;
        state = State.IN_EXCHANGE;
        served = true;
        stream.begin(complete);
    }

    @Override
    Spoken spoken() {
        return stream.spoken();
    }

    boolean inExchange() {
        return state == State.IN_EXCHANGE;
    }

    /** Whether it is between two requests. */
    private boolean resting() {
        return state == State.RESTING || state == State.AWAITING_WRITES;
    }

    /** When the first byte of the request came whose head is complete at {@code nowNanos}. */
    long takeArrivedNanos(long nowNanos) {
        long since = arrivedNanos == 0 ? nowNanos : arrivedNanos;
        arrivedNanos = 0;
        return since;
    }

    private void refuse(Refusal refusal, OtherProtocol otherOrNull) {
        noteRefused(refusal, otherOrNull == null ? refusal.reason() : otherOrNull.message);
        stream.closeWithError(refusal.status(), refusal.reason(), readsHeadRequest());
    }

    /** Whether the head that is read now began with HEAD, so that an answer to it has no body. */
    private boolean readsHeadRequest() {
        return head != null && head.method() == Method.HEAD;
    }

    @Override
    public void onInputEnd() {
        inputEnded = true;
        if (inExchange() && !exchange.respondsLocally()) {
            ClientClose.onFin(exchange, readingNanos() - lastInputNanos);
        }
        closeIfNothingCanFollow();
    }

    /** A clock that stands while the worker stalls or the connection waits for its bandwidth group. */
    private long readingNanos() {
        return worker.ranNanos() - socket.throttledNanos();
    }

    // ---- the answer -----------------------------------------------------------------------------------------------

    @Override
    public void onWritable() {
        exchange.onDownstreamWritable();
    }

    @Override
    public void onOutputFailed() {
        close();
    }

    /** The answer is written: rests, goes on with the next request, or closes. */
    void answered(boolean keepAlive) {
        if (!keepAlive || lastRequest || draining && pending == null) {
            closeAfterAnswer();
            return;
        }
        state = State.RESTING;
        unsentBytes = Long.MAX_VALUE;
        worker.setDeadline(deadline, settings.clientIdleNanos());
        if (mustAwaitWrites()) {
            awaitWrites();
        } else {
            pump();
        }
    }

    /** Whether the next request waits for the client to take its answers: there are too many of them, or too many bytes. */
    private boolean mustAwaitWrites() {
        if (!hasUnsent()) {
            answersAhead = 0;
            return false;
        }
        return ++answersAhead >= settings.pipelineDepth() || !socket.writable();
    }

    /** Whether answers wait to be sent, and fewer than when this was asked last. */
    private boolean takesWhatIsUnsent() {
        long before = unsentBytes;
        unsentBytes = socket.unsentBytes();
        return unsentBytes > 0 && (unsentBytes < before || socket.sendIdleNanos() < settings.clientIdleNanos());
    }

    private boolean hasUnsent() {
        return socket.unsentBytes() > 0;
    }

    private void awaitWrites() {
        counters.pipelinePauses().increment();
        state = State.AWAITING_WRITES;
        socket.awaitSent();
    }

    @Override
    public void onSent() {
        answersAhead = 0;
        if (resting()) {
            state = State.RESTING;
            pump();
        }
    }

    /** The 101 is written: see {@link DownstreamStream#answerSwitched}. */
    void becomeTunnel(TcpSocket backend, boolean backendEnded, ByteBuf early, long idleNanos) {
        state = State.CLOSING;
        worker.cancelDeadline(deadline);
        exchange.dispose();
        tunnel = new Relay(worker, socket, backend, idleNanos, exchange.course(), this::tunnelEnded);
        exchange.course().sent(early.readableBytes());
        socket.write(early, early.readableBytes());
        socket.flush();
        if (pending != null) {
            exchange.course().received(pending.readableBytes());
            backend.write(pending, pending.readableBytes());
            backend.flush();
            dropInput();
        }
        tunnel.begin(inputEnded, backendEnded);
        if (draining || stream.tunnelClientDenied()) {
            drainTunnel();
        }
    }

    @Override
    void recheckTunnels() {
        if (tunnel != null && stream.tunnelClientDenied()) {
            drainTunnel();
        }
    }

    private void drainTunnel() {
        tunnel.endWithin(running.get().tunnelDrainNanos());
    }

    private void tunnelEnded() {
        exchange.tunnelEnded(tunnel);
        ended();
    }

    // ---- upgrade --------------------------------------------------------------------------------------------------

    private boolean idle() {
        return state == State.RESTING && pending == null && stream.requestComplete() && !hasUnsent();
    }

    /** The worker makes the next response the last one. */
    @Override
    public void drainForUpgrade() {
        if (served && !draining && !idleInUpgrade && socket.open() && idle()) {
            idleInUpgrade = true;
            worker.setDeadline(deadline, Math.min(UPGRADE_IDLE_NANOS, settings.clientIdleNanos()));
        }
    }

    @Override
    public void refuseNewRequests() {
        lastRequest = true;
        if (resting() && socket.open()) {
            closeAfterAnswer();
        }
    }

    @Override
    public boolean movable() {
        if (tunnel != null) {
            return tunnel.movable();
        }
        return socket.movable()
                && idle()
                && !draining
                && !socket.moreMayFollow()
                && !privateUpstreams().hasLogin();
    }

    @Override
    public DetachedConnection detach() {
        Accepted accepted = new Accepted(owner().name(), client.asHeader(), ageNanos(), settings.bufferBytes());
        state = State.CLOSING;
        worker.cancelDeadline(deadline);
        exchange.dispose();
        ended();
        return tunnel == null
                ? new IdleHttp(accepted, socket.detach(), served)
                : exchange.detachTunnel(accepted, tunnel, running.get().tunnelDrainNanos());
    }

    // ---- ends -----------------------------------------------------------------------------------------------------

    @Override
    public void drain() {
        draining = true;
        if (tunnel != null) {
            drainTunnel();
        } else if (resting() && pending == null) {
            worker.setDeadline(deadline, LAST_REQUEST_NANOS);
        }
    }

    boolean draining() {
        return draining;
    }

    void setEvicted(boolean now) {
        evicted = now;
    }

    @Override
    void forEachStream(Consumer<ServerStream<?>> action) {
        action.accept(stream);
    }

    Relay tunnelOrNull() {
        return tunnel;
    }

    @Override
    public void captureRunning() {
        exchange.captureRunning();
    }

    @Override
    public boolean awaitsResponse() {
        return exchange.awaitsResponse();
    }

    @Override
    public long bufferedBytesSent() {
        return exchange.sender().bufferedBytesSent();
    }

    @Override
    public void abort() {
        if (resting() && pending == null && !hasUnsent()) {
            close();
            return;
        }
        exchange.abandon(Failure.CLIENT_GONE);
        socket.reset();
    }

    /** Closes at once only where the client has no reason to send more: what comes too late to be read would cost it the answer. */
    void closeAfterAnswer() {
        boolean moreMayCome = !resting() && !stream.clientEnds() && !inputEnded;
        boolean unread = consuming || pending != null || !stream.requestComplete() || state == State.READING_HEAD;
        state = State.CLOSING;
        dropInput();
        if (!moreMayCome && !unread && !hasUnsent()) {
            socket.close();
            return;
        }
        worker.cancelDeadline(deadline);
        exchange.dispose();
        UploadDiscard upload = evicted ? null : new UploadDiscard(http.discardSlots(), counters.discardOverflows());
        new LingeringClose(worker, socket, inputEnded, upload, this::ended).begin();
    }

    void close() {
        state = State.CLOSING;
        socket.close();
    }

    private void dropInput() {
        if (pending != null) {
            pending.release();
            pending = null;
        }
        if (head != null) {
            http.giveBack(head);
            head = null;
        }
    }

    @Override
    public void onClosed() {
        exchange.abandon(Failure.CLIENT_GONE);
        state = State.CLOSING;
        dropInput();
        stream.out.discard();
        worker.cancelDeadline(deadline);
        exchange.dispose();
        ended();
    }

    @Override
    public void onFailed(Throwable cause) {
        logFault(cause);
        close();
    }

    // ---- memory ---------------------------------------------------------------------------------------------------

    @Override
    public void measure(Footprint footprint) {
        if (!socket.open() || client == null) {
            return;
        }
        footprint.add(OBJECT_BYTES + client.heldBytes() + stream.body.heldBytes());
        privateUpstreams().measure(footprint);
        if (tunnel != null) {
            exchange.addTo(footprint);
            tunnel.measure(footprint);
            return;
        }
        socket.measure(footprint);
        footprint.addQueued(pending);
        if (state == State.READING_HEAD && head != null) {
            footprint.add(head.heldBytes());
            footprint.endUnfinished(arrivedNanos);
        } else if (state == State.IN_EXCHANGE || served && footprint.blocked()) {
            exchange.measure(footprint);
        } else if (resting() && !served) {
            footprint.endTransfer(begunNanos(), HolderState.WAITING);
        } else {
            footprint.end(HolderState.IDLE);
        }
    }

    /** Sends 503 where no byte of a response is under way. Otherwise a reset shows the client that something is missing. */
    @Override
    public void shed(HolderState held, long bytes) {
        if (tunnel != null) {
            tunnel.shed();
            return;
        }
        Failure failure = Failure.OUT_OF_MEMORY;
        evicted = true;
        boolean mayRespond = !hasUnsent();
        if (state == State.READING_HEAD) {
            noteHeadShed(mayRespond ? failure.status() : 0);
        } else if (state == State.IN_EXCHANGE) {
            worker.memory().countShed(ShedKind.REQUEST);
            mayRespond &= !stream.answerHeadWritten();
            exchange.abandon(failure);
        } else {
            worker.memory().countShed(ShedKind.CONNECTION);
            abort();
            dropInput();
            return;
        }
        if (mayRespond) {
            boolean toHead = state == State.READING_HEAD ? readsHeadRequest() : exchange.toHead();
            stream.closeWithError(failure.status(), failure.phrase(), toHead);
        } else {
            state = State.CLOSING;
            dropInput();
            socket.reset();
        }
        stream.body.dropTrailers();
    }

    // ---- time -----------------------------------------------------------------------------------------------------

    /** Sets the client's deadline. */
    void arm(long delayNanos) {
        worker.setDeadline(deadline, delayNanos);
    }

    /** The end of the client's time: to send a head, to go on with a body, or to rest. */
    private final class ClientDeadline extends Deadline {
        @Override
        protected void onDeadline() {
            boolean resting = resting();
            long timeoutNanos = resting && served ? settings.clientIdleNanos() : settings.requestHeadNanos();
            if ((resting || state == State.READING_HEAD)
                    && socket.extendIfThrottled(this, resting && draining ? LAST_REQUEST_NANOS : timeoutNanos)) {
                return;
            }
            switch (state) {
                case RESTING, AWAITING_WRITES -> {
                    if (draining && pending == null) {
                        closeAfterAnswer();
                    } else if (takesWhatIsUnsent()) {
                        worker.setDeadline(this, settings.clientIdleNanos());
                    } else {
                        close();
                    }
                }
                case READING_HEAD -> {
                    evicted = true;
                    noteHeadTimeout(Failure.HEAD_TIMEOUT.status());
                    stream.closeWithError(
                            Failure.HEAD_TIMEOUT.status(), Failure.HEAD_TIMEOUT.phrase(), readsHeadRequest());
                }
                case IN_EXCHANGE -> stream.checkBodyClock();
                case CLOSING -> {}
            }
        }
    }
}
