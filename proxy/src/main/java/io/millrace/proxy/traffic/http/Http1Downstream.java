package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.IpLiteral;
import io.millrace.proxy.net.loop.ConnectionOwner;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.ShedKind;
import io.millrace.proxy.net.socket.SocketHandler;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.http.ResponseHeadWriter.Persistence;
import io.millrace.proxy.traffic.l4.Relay;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.Refusal;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.millrace.proxy.traffic.wire.TrailerRule;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A client's HTTP/1.1 connection: reads one request after the other, hands each to the {@link Exchange}, and writes the
 * answers in the same order.
 *
 * <p>Threading: its worker.
 *
 * <p>Limits: one request is under way at a time. What a client sends ahead waits unread: in {@code pending} up to about
 * half of the connection's buffer, then in the kernel; and when {@code pipeline-depth} answers, or as many bytes as may, wait
 * for a client that does not take them, no further request is begun.
 *
 * <p>Spec: RFC 9112.
 */
public final class Http1Downstream extends HttpDownstream implements DownstreamStream, SocketHandler {

    /*
     *            first byte                head complete               answer complete
     *   RESTING ───────────> READING_HEAD ──────────────> IN_EXCHANGE ─────────────────> RESTING
     *      │                      │ refused                  │ last answer, failure
     *      └──────────────────────┴──────────────────────────┴──> CLOSING (or a tunnel, which is no business of ours)
     *
     * While RESTING, the rest of a request body that a local response did not need may still be read and dropped.
     *
     * Every way out of IN_EXCHANGE goes through `answered`. Input is looked at in `consume` only, which is not reentrant:
     * what happens inside it changes the state, and its loop goes on from there.
     */
    private enum State {
        RESTING,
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

    /** How the preface of HTTP/2 begins: as a request of the method PRI, up to where no such target can be. */
    private static final byte[] PREFACE_LINE = FieldLines.ascii("PRI * ");

    /** The most of a request body that is read and dropped after a local response, to keep the connection open. */
    private static final int MAX_DISCARDED_BYTES = 256 * 1024;

    /** The heap of a connection with its exchange and client, without its socket. */
    private static final int OBJECT_BYTES = 1280;

    private final Outgoing out;
    private final BodyWriter answer;
    private final BodyReader body = new BodyReader(TrailerRule.OF_REQUEST);
    private final BodyClock bodyClock = new BodyClock();
    private final Exchange exchange;
    private final BackendCall call;
    private final Deadline deadline = new ClientDeadline();

    private State state = State.RESTING;
    private RequestHead head;
    private ByteBuf pending;
    private Relay tunnel;
    private boolean consuming;
    private boolean paused;
    private boolean awaitingWrites;
    private boolean inputEnded;
    private boolean draining;
    private boolean served;

    /** Whether the connection closes for a timeout or for memory, so that the rest of an upload gets no extra time. */
    private boolean evicted;

    private long arrivedNanos;
    private int answersAhead;
    private long unsentBytes;

    private Spoken spoken = Spoken.HTTP_1_1;

    /** Whether nothing is to come after the request: it says so, and has no body, behind which old clients send another CRLF. */
    private boolean clientEnds;

    private boolean keepAlive;
    private boolean sayKeepAlive;
    private boolean chunkedUnderstood;
    private boolean expectsContinue;
    private int discardedBytes;
    private boolean answerHeadWritten;
    private int writesBeforeAnswer;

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
        super(owner, http, socket, counters, running);
        this.out = new Outgoing(socket, worker.spareBuffers());
        this.answer = new BodyWriter(out);
        this.exchange = new Exchange(http, this, counters);
        this.call = exchange.backend();
    }

    // ---- input ----------------------------------------------------------------------------------------------------

    @Override
    SocketHandler handler() {
        return this;
    }

    @Override
    String endpointOrNull() {
        if (tunnel != null) {
            return IpLiteral.textWithPort(tunnel.backend());
        }
        Endpoint endpoint = call.endpointOrNull();
        return endpoint == null ? null : endpoint.identity().hostAndPort();
    }

    @Override
    void welcome() {
        worker.setDeadline(deadline, settings.requestHeadNanos());
    }

    @Override
    public void onData(ByteBuf in) {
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
            spliceBody();
            pauseWhenBlocked();
        } else {
            pending = worker.allocator().directBuffer(in.readableBytes()).writeBytes(in);
            pauseWhenFull();
        }
    }

    @Override
    public void onTurnEnd() {
        call.flushRequest();
        if (socket.splicing() && call.requestBlocked()) {
            bodyClock.block(clientNanos());
        }
    }

    /** Lets the rest of a large body pass inside the kernel once it comes faster than it is read. */
    private void spliceBody() {
        boolean large = state == State.IN_EXCHANGE && body.remaining() >= HttpWorker.SPLICED_BYTES;
        if (large && socket.moreMayFollow()) {
            call.spliceRequest(socket, body.remaining());
        }
    }

    /** Takes no more of a body than the backend does: what it has not taken is all that waits in memory. */
    private void pauseWhenBlocked() {
        boolean inBody = state == State.IN_EXCHANGE && !body.complete() && !socket.splicing();
        if (inBody && call.requestBlocked() && !call.wantsRequestData()) {
            bodyClock.block(clientNanos());
            paused = true;
            socket.reading(false);
        }
    }

    @Override
    public void onSpliced(long bytes) {
        bodyClock.unblock(clientNanos());
        bodyClock.received(bytes);
        body.passed(bytes);
        call.requestSpliced(bytes);
        if (body.complete()) {
            call.requestEnd(null, 0);
        }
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
                        ? readBody(in)
                        : !awaitingWrites && (body.complete() ? readHead(in) : discardBody(in));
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
            paused = true;
            socket.reading(false);
        }
    }

    private void resumeReading() {
        if (paused && socket.open()) {
            paused = false;
            socket.reading(true);
        }
    }

    /** Reads on in what was kept, now that something has changed. */
    private void pump() {
        if (consuming) {
            return;
        }
        if (pending != null) {
            consumePending();
            call.flushRequest();
        } else {
            bodyClock.unblock(clientNanos());
            resumeReading();
        }
        closeIfNothingCanFollow();
    }

    /** After FIN: what was received before it is still answered, what it cut short is not. */
    private void closeIfNothingCanFollow() {
        // A client that gives up looks like one that half-closes. A place in the queue is too scarce to keep for it.
        if (inputEnded && state == State.IN_EXCHANGE && call.queued()) {
            exchange.abandon(Failure.CLIENT_GONE);
            closeAfterAnswer();
            return;
        }
        if (!inputEnded || pending != null || awaitingWrites || state == State.CLOSING) {
            return;
        }
        if (state != State.IN_EXCHANGE) {
            closeAfterAnswer();
        } else if (!body.complete()) {
            exchange.abandon(Failure.CLIENT_GONE);
            if (answerHeadWritten) {
                cut();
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
            if (isHttp2()) {
                becomeHttp2(in);
            } else {
                refuse(head.refusal());
            }
            return false;
        }
        beginExchange();
        return true;
    }

    /** Whether what was refused is how HTTP/2 begins, on a connection that may speak it without having said so before. */
    private boolean isHttp2() {
        if (served || settings.http2() == null || client.tlsOrNull() != null || head.filled() < PREFACE_LINE.length) {
            return false;
        }
        return Arrays.equals(head.bytes(), 0, PREFACE_LINE.length, PREFACE_LINE, 0, PREFACE_LINE.length);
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
        worker.connections().remove(this);
        worker.connections().add(next);
        next.takeOver(client);
        if (draining) {
            next.drain();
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
        keepAlive = complete.keepAlive();
        chunkedUnderstood = complete.minorVersion() > 0;
        sayKeepAlive = keepAlive && !chunkedUnderstood;
        expectsContinue = complete.expectContinue();
        discardedBytes = 0;
        answerHeadWritten = false;
        body.begin(complete.framing(), complete.contentLength(), settings.rules());
        clientEnds = !keepAlive && body.complete();
        bodyClock.reset();
        if (!body.complete() && !complete.expectContinue()) {
            startBodyClock();
        }
        spoken = chunkedUnderstood ? Spoken.HTTP_1_1 : Spoken.HTTP_1_0;
        exchange.begin(complete, settings, trusted, client);
    }

    @Override
    public Spoken spoken() {
        return spoken;
    }

    @Override
    public long callNanos() {
        return Long.MAX_VALUE;
    }

    @Override
    public long arrivedNanos(long nowNanos) {
        long since = arrivedNanos == 0 ? nowNanos : arrivedNanos;
        arrivedNanos = 0;
        return since;
    }

    /** Hands on body data as far as the exchange takes it; returns whether the loop may go on. */
    private boolean readBody(ByteBuf in) {
        if (body.complete()) {
            return false;
        }
        if (!call.wantsRequestData()) {
            bodyClock.block(clientNanos());
            return false;
        }
        bodyClock.unblock(clientNanos());
        int bytes = body.nextBytes(in);
        if (bytes > 0) {
            startBodyClock();
            bodyClock.received(bytes);
            call.requestData(in, bytes);
            body.taken(bytes);
            if (state != State.IN_EXCHANGE) {
                return true;
            }
        }
        if (body.refusal() != null) {
            counters.refusals().get(body.refusal()).increment();
            exchange.fail(Failure.BAD_BODY);
            return false;
        }
        if (body.complete()) {
            call.requestEnd(body.trailersOrNull(), body.trailersLength());
        }
        return true;
    }

    /** Drops body data that nobody needs; returns whether the loop may go on. */
    private boolean discardBody(ByteBuf in) {
        int before = in.readableBytes();
        int bytes = body.nextBytes(in);
        if (bytes > 0) {
            in.skipBytes(bytes);
            body.taken(bytes);
        }
        discardedBytes += before - in.readableBytes();
        if (body.refusal() != null || discardedBytes > MAX_DISCARDED_BYTES) {
            closeAfterAnswer();
            return false;
        }
        if (body.complete()) {
            body.dropTrailers();
        }
        return true;
    }

    /** A client that waits for 100 (Continue) may or may not send its body, so the next request could not be found. */
    private boolean canDiscardBody() {
        return exchange.respondsLocally() && !expectsContinue && body.remaining() <= MAX_DISCARDED_BYTES;
    }

    private void refuse(Refusal refusal) {
        noteRefused(refusal);
        closeWithError(refusal.status(), refusal.reason(), readsHeadRequest());
    }

    /** Whether the head that is read now began with HEAD, so that an answer to it has no body. */
    private boolean readsHeadRequest() {
        return head != null && head.method() == Method.HEAD;
    }

    @Override
    public void onInputEnd() {
        inputEnded = true;
        closeIfNothingCanFollow();
    }

    // ---- the answer -----------------------------------------------------------------------------------------------

    @Override
    public boolean requestComplete() {
        return body.complete();
    }

    @Override
    public void resumeRequest() {
        pump();
    }

    @Override
    public void answerInterim(ResponseHead interim) {
        ResponseHeadWriter.writeInterim(out.room(ResponseHeadWriter.bound(interim)), interim);
        if (interim.status() == 100 && !body.complete()) {
            startBodyClock();
        }
    }

    @Override
    public void answerHead(ResponseHead response, BodyFraming received) {
        out.flush();
        writesBeforeAnswer = out.writes();
        answerHeadWritten = true;
        BodyFraming framing = framingFor(received);
        if (framing == BodyFraming.UNTIL_CLOSE
                || !body.complete() && !canDiscardBody()
                || draining
                || worker.endsKeepAlive()) {
            keepAlive = false;
        }
        Persistence persistence =
                !keepAlive ? Persistence.CLOSING : sayKeepAlive ? Persistence.KEPT_SAID : Persistence.KEPT;
        boolean sayEmpty = received == BodyFraming.NONE && response.framing(exchange.toHead()) != BodyFraming.NONE;
        ResponseHeadWriter.write(
                out.room(ResponseHeadWriter.bound(response)), response, framing, sayEmpty, persistence);
        answer.begin(framing);
    }

    private BodyFraming framingFor(BodyFraming received) {
        return switch (received) {
            case NONE, LENGTH -> received;
            case CHUNKED, UNTIL_CLOSE -> chunkedUnderstood ? BodyFraming.CHUNKED : BodyFraming.UNTIL_CLOSE;
        };
    }

    @Override
    public void answerData(ByteBuf source, int bytes) {
        answer.data(source, bytes);
    }

    @Override
    public void spliceAnswer(TcpSocket source, long bytes) {
        if (answer.framing() == BodyFraming.LENGTH && source.canSplice(socket)) {
            out.flush();
            source.splice(socket, bytes);
        }
    }

    @Override
    public void answerEnd(byte[] trailers, int trailersLength) {
        answer.end(trailers, trailersLength);
        answered();
    }

    @Override
    public void flushAnswer() {
        out.flush();
    }

    @Override
    public boolean writable() {
        return socket.writable();
    }

    @Override
    public boolean throttled() {
        return socket.throttled();
    }

    @Override
    public void onWritable() {
        exchange.onDownstreamWritable();
    }

    @Override
    public void onOutputFailed() {
        close();
    }

    @Override
    public boolean speaksGrpc() {
        return false;
    }

    @Override
    public boolean prepareError(Failure failure) {
        if (answerHeadWritten) {
            if (out.writes() != writesBeforeAnswer) {
                return false;
            }
            out.discard();
        }
        evicted = failure.status() == 408;
        if (!body.complete() || evicted) {
            keepAlive = false;
        }
        return true;
    }

    @Override
    public void abortAnswer(Failure failure) {
        cut();
    }

    /** Ends an answer that has begun so that the client cannot take it for complete. */
    private void cut() {
        out.discard();
        if (answer.framing() == BodyFraming.UNTIL_CLOSE) {
            socket.reset();
        } else {
            close();
        }
    }

    /** Sends an error outside an exchange, as the last response. */
    private void closeWithError(int status, String text, boolean toHead) {
        keepAlive = false;
        exchange.refuse(LocalResponse.error(status, text).build(), toHead, settings, trusted, client);
    }

    /** The answer is written: rests, goes on with the next request, or closes. */
    private void answered() {
        if (clientEnds) {
            out.flushBeforeEnd();
        } else {
            out.flush();
        }
        if (!keepAlive || draining && pending == null) {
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
        return unsentBytes > 0 && unsentBytes < before;
    }

    private boolean hasUnsent() {
        return socket.unsentBytes() > 0;
    }

    private void awaitWrites() {
        counters.pipelinePauses().increment();
        awaitingWrites = true;
        socket.awaitSent();
    }

    @Override
    public void onSent() {
        awaitingWrites = false;
        answersAhead = 0;
        if (state == State.RESTING) {
            pump();
        }
    }

    @Override
    public void answerSwitched(
            ResponseHead response, TcpSocket backend, boolean backendEnded, ByteBuf early, long idleNanos) {
        out.flush();
        ResponseHeadWriter.writeInterim(out.room(ResponseHeadWriter.bound(response)), response);
        out.flush();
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
        if (draining) {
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

    // ---- ends -----------------------------------------------------------------------------------------------------

    @Override
    public void drain() {
        draining = true;
        if (tunnel != null) {
            drainTunnel();
        } else if (state == State.RESTING && pending == null) {
            worker.setDeadline(deadline, LAST_REQUEST_NANOS);
        }
    }

    @Override
    public void disconnectFrom(Predicate<Endpoint> down) {
        call.disconnectFrom(down, tunnel);
    }

    @Override
    public void abort() {
        if (state == State.RESTING && pending == null && !hasUnsent()) {
            close();
            return;
        }
        exchange.abandon(Failure.CLIENT_GONE);
        socket.reset();
    }

    /** Closes at once only where the client has no reason to send more: what comes too late to be read would cost it the answer. */
    private void closeAfterAnswer() {
        boolean moreMayCome = state != State.RESTING && !clientEnds && !inputEnded;
        boolean unread = consuming || pending != null || !body.complete() || state == State.READING_HEAD;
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

    private void close() {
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
        out.discard();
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
        footprint.add(OBJECT_BYTES + client.heldBytes() + body.heldBytes());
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
        } else if (state == State.RESTING && !served) {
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
            mayRespond &= !answerHeadWritten;
            exchange.abandon(failure);
        } else {
            worker.memory().countShed(ShedKind.CONNECTION);
            abort();
            dropInput();
            return;
        }
        if (mayRespond) {
            boolean toHead = state == State.READING_HEAD ? readsHeadRequest() : exchange.toHead();
            closeWithError(failure.status(), failure.phrase(), toHead);
        } else {
            state = State.CLOSING;
            dropInput();
            socket.reset();
        }
        body.dropTrailers();
    }

    // ---- time -----------------------------------------------------------------------------------------------------

    /** A clock that stands while the connection waits for its bandwidth group. */
    private long clientNanos() {
        return worker.coarseNanos() - socket.throttledNanos();
    }

    private void startBodyClock() {
        if (settings.minBodyRate() > 0 && bodyClock.start(clientNanos())) {
            worker.setDeadline(deadline, settings.requestBodyNanos());
        }
    }

    private void checkBodyClock() {
        long leftNanos = call.exemptFromBodyRate()
                ? settings.requestBodyNanos()
                : bodyClock.leftNanos(clientNanos(), settings.requestBodyNanos(), settings.minBodyRate());
        if (leftNanos > 0) {
            worker.setDeadline(deadline, leftNanos);
        } else {
            exchange.fail(Failure.BODY_TIMEOUT);
        }
    }

    /** The end of the client's time: to send a head, to go on with a body, or to rest. */
    private final class ClientDeadline extends Deadline {
        @Override
        protected void onDeadline() {
            boolean resting = state == State.RESTING;
            long timeoutNanos = resting && served ? settings.clientIdleNanos() : settings.requestHeadNanos();
            if ((resting || state == State.READING_HEAD)
                    && socket.extendIfThrottled(this, resting && draining ? LAST_REQUEST_NANOS : timeoutNanos)) {
                return;
            }
            switch (state) {
                case RESTING -> {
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
                    counters.failures().get(Failure.HEAD_TIMEOUT).increment();
                    recordRefused(
                            Failure.HEAD_TIMEOUT.status(), Failure.HEAD_TIMEOUT.by(), Failure.HEAD_TIMEOUT.word());
                    closeWithError(Failure.HEAD_TIMEOUT.status(), Failure.HEAD_TIMEOUT.phrase(), readsHeadRequest());
                }
                case IN_EXCHANGE -> {
                    if (bodyClock.running() && !body.complete()) {
                        checkBodyClock();
                    }
                }
                case CLOSING -> {}
            }
        }
    }
}
