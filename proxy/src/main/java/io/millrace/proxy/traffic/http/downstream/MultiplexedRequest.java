package io.millrace.proxy.traffic.http.downstream;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.ShedKind;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.accesslog.Ending;
import io.millrace.proxy.traffic.accesslog.Ending.Side;
import io.millrace.proxy.traffic.h2.ErrorCode;
import io.millrace.proxy.traffic.h2.FieldReceiver;
import io.millrace.proxy.traffic.h2.RequestListener;
import io.millrace.proxy.traffic.h2.RequestText;
import io.millrace.proxy.traffic.h2.ResponseStream;
import io.millrace.proxy.traffic.h2.TrailerText;
import io.millrace.proxy.traffic.h2.TunnelSocket;
import io.millrace.proxy.traffic.http.DownstreamStream;
import io.millrace.proxy.traffic.http.Exchange;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.FieldLines;
import io.millrace.proxy.traffic.http.HttpSettings;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.http.PrivateUpstreams;
import io.millrace.proxy.traffic.http.RequestSender;
import io.millrace.proxy.traffic.l4.Relay;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.Refusal;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.Base64;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One request of an HTTP/2 or HTTP/3 client: hands it to its {@link Exchange}, and sends the response.
 *
 * <p>Used for one request after the other, but for a tunnel, after which it is not used again.
 *
 * <p>Threading: the connection's worker. Limits: of a body that the backend does not take, the stream's window is held.
 */
@NullMarked
final class MultiplexedRequest implements DownstreamStream, RequestListener {

    /*
     *   HEAD ──fields──> BODY ──END_STREAM, all handed on──> complete
     *    │ malformed: RST_STREAM; refused: an answer of our own
     *
     * The exchange may be over before the request is (an early answer): then the rest of the request is not wanted and dropped, and the
     * stream is reset with NO_ERROR when that goes on. And the answer may be over for the exchange before the client has taken it: then
     * it waits here, under a deadline of the stream's own.
     */

    /**
     * How much of a request is taken and dropped once its answer is out, and how long, before the stream is reset.
     * Most requests are complete by then; and there are clients (curl 7.88) that lose an answer
     * when the reset comes together with it.
     */
    private static final int LINGER_BYTES = 16 * 1024 * 1024;

    private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The limit of {@link #tryBodyWait}. After that the request counts as having a body. */
    private static final long BODY_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Pieces do not shrink further with the window, so that a client that opens it by a few bytes counts as a flood. */
    private static final int MIN_PIECE_BYTES = 4096;

    /** The heap of a stream with its exchange. */
    static final int OBJECT_BYTES = 1280;

    private final HttpWorker http;
    private final Worker worker;
    private final MultiplexedDownstream connection;
    private final ResponseStream stream;
    private final Exchange exchange;
    private final RequestSender sender;
    private final BodyClock bodyClock = new BodyClock();
    private final Deadline deadline = new ClientDeadline();

    private HttpSettings settings;
    private boolean headRead;
    private boolean inBodyWait;
    private boolean toHead;
    private boolean grpc;
    private long callNanos;
    private boolean tunnelled;
    private long lengthLeft;
    private @Nullable ByteBuf held;
    private boolean ended;
    private boolean complete;
    private byte @Nullable [] trailers;
    private boolean answerBegun;
    private boolean statusFollows;
    private boolean answerOver;
    private boolean lingering;
    private int dropped;
    private int droppedBefore;
    private int unsentBefore;
    private @Nullable TunnelSocket tunnel;
    private @Nullable Relay relay;
    /** Whether it is in the connection's list of streams to flush, which must not grow with every frame. */
    private boolean flushDue;
    /** Its state when it was last measured for the memory budget. */
    private @Nullable HolderState measured;

    MultiplexedRequest(MultiplexedDownstream connection, ResponseStream stream) {
        this.connection = connection;
        this.stream = stream;
        this.settings = connection.settings;
        this.http = connection.http;
        this.worker = http.worker();
        this.exchange = new Exchange(http, this, connection.counters);
        this.sender = exchange.sender();
    }

    /** Makes ready for the next request. */
    void prepare(HttpSettings current) {
        settings = current;
        headRead = false;
        inBodyWait = false;
        toHead = false;
        grpc = false;
        callNanos = Long.MAX_VALUE;
        tunnelled = false;
        lengthLeft = -1;
        ended = false;
        complete = false;
        trailers = null;
        answerBegun = false;
        statusFollows = false;
        answerOver = false;
        lingering = false;
        dropped = 0;
        droppedBefore = 0;
        unsentBefore = Integer.MAX_VALUE;
        bodyClock.reset();
    }

    /** Whether it can carry another request. */
    boolean reusable() {
        return relay == null;
    }

    /** Takes what it has out of the worker's wheel. */
    void dispose() {
        worker.cancelDeadline(deadline);
        exchange.dispose();
    }

    // ---- the request ----------------------------------------------------------------------------------------------

    @Override
    public FieldReceiver fieldReceiver() {
        HeadRules rules = settings.rules();
        if (headRead) {
            TrailerText text = http.requestTrailers();
            text.begin(rules.maxHeadBytes(), rules.maxFields());
            return text;
        }
        RequestText text = http.requestText();
        text.begin(http.takeRequestHead(connection.headRules()), rules.maxHeadBytes(), rules.maxFields());
        return text;
    }

    @Override
    public void onFields(boolean endStream) {
        if (headRead) {
            onTrailers(endStream);
            return;
        }
        headRead = true;
        RequestText text = http.requestText();
        grpc = text.grpc();
        callNanos = text.callNanos();
        toHead = text.head();
        RequestText.Verdict verdict = text.verdict(endStream);
        if (verdict != RequestText.Verdict.SOUND) {
            http.giveBack(text.takeHead());
        }
        switch (verdict) {
            case SOUND -> onText(text, endStream);
            case TOO_LARGE -> refuse(Refusal.HEAD_TOO_LARGE);
            case CONNECT -> refuse(Refusal.CONNECT_METHOD);
            case MALFORMED -> refuseMalformed();
        }
    }

    private void onText(RequestText text, boolean endStream) {
        tunnelled = text.tunnel();
        text.complete(endStream, tunnelled ? websocketKey() : null);
        RequestHead head = text.takeHead();
        Progress progress = head.advance();
        worker.memory().noteGrowth(OBJECT_BYTES + head.heldBytes());
        if (progress == Progress.COMPLETE) {
            begin(head, endStream);
            return;
        }
        Refusal refusal = head.refusal();
        http.giveBack(head);
        refuse(refusal);
    }

    private byte[] websocketKey() {
        byte[] key = new byte[16];
        worker.random().nextBytes(key);
        return Base64.getEncoder().encode(key);
    }

    private void begin(RequestHead head, boolean endStream) {
        lengthLeft = head.contentLength();
        if (endStream && lengthLeft > 0) {
            http.giveBack(head);
            refuseMalformed();
            return;
        }
        ended = endStream;
        complete = endStream || tunnelled;
        boolean awaited = !complete && !head.expectContinue();
        flushAtTurnEnd();
        exchange.begin(head, settings, connection.trusted, connection.client);
        if (awaited && !inBodyWait && stream.open() && !answerOver) {
            startBodyClock();
        }
    }

    /** Some HTTP/2 clients end every request with an empty DATA frame. An HTTP/3 stream has already waited for its end. */
    @Override
    public boolean tryBodyWait(RequestHead head) {
        inBodyWait = head.framing() == BodyFraming.CHUNKED
                && (toHead || head.method() == Method.GET)
                && !head.expectContinue()
                && spoken() == Spoken.HTTP_2;
        if (inBodyWait) {
            worker.setDeadline(deadline, BODY_WAIT_NANOS);
        }
        return inBodyWait;
    }

    private void endBodyWait(boolean empty) {
        if (!inBodyWait || answerOver) {
            return;
        }
        inBodyWait = false;
        worker.cancelDeadline(deadline);
        complete = empty;
        flushAtTurnEnd();
        exchange.endBodyWait(empty);
        if (!empty && stream.open() && !answerOver) {
            startBodyClock();
        }
    }

    @Override
    public String listenerOrNull() {
        return connection.owner().name();
    }

    @Override
    public Spoken spoken() {
        return connection.spoken();
    }

    @Override
    public PrivateUpstreams privateUpstreams() {
        return connection.privateUpstreams();
    }

    @Override
    public long arrivedNanos(long nowNanos) {
        return connection.arrivedNanos(nowNanos);
    }

    @Override
    public long callNanos() {
        return callNanos;
    }

    private void refuse(Refusal refusal) {
        connection.noteRefused(refusal);
        sendError(LocalResponse.error(refusal.status(), refusal.reason()).build());
    }

    @Override
    public void onMalformed() {
        if (headRead) {
            breakOff();
        } else {
            refuseMalformed();
        }
    }

    /** What came is no request by the rules of its protocol, and no exchange has begun with it. */
    private void refuseMalformed() {
        String why = spoken() == Spoken.HTTP_2 ? "malformed_http2" : "malformed_http3";
        connection.recordRefused(0, Ending.By.RULES, new Cause(Outcome.REFUSED, why));
        breakOff();
    }

    /** The client has broken the rules of its protocol on this stream. */
    private void breakOff() {
        connection.noteMalformed();
        exchange.abandon(Failure.BAD_BODY);
        finish();
        stream.reset(ErrorCode.PROTOCOL_ERROR);
    }

    @Override
    public void onData(ByteBuf in, int bytes) {
        if (tunnel != null) {
            tunnel.onStreamData(in, bytes);
            return;
        }
        endBodyWait(false);
        if (lengthLeft >= 0) {
            lengthLeft -= bytes;
            if (lengthLeft < 0) {
                breakOff();
                return;
            }
        }
        if (answerOver) {
            drop(bytes);
            return;
        }
        bodyClock.received(bytes);
        if (held == null && !tunnelled && sender.wantsRequestData()) {
            startBodyClock();
            flushAtTurnEnd();
            sender.requestData(in, bytes);
            stream.consumed(bytes);
        } else {
            hold(in, bytes);
        }
    }

    /** Discards request data after the response is complete. Until the client has the response, the window bounds what is dropped. */
    private void drop(int bytes) {
        if (!lingering) {
            droppedBefore += bytes;
            return;
        }
        dropped += bytes;
        if (dropped > LINGER_BYTES) {
            stream.reset(ErrorCode.NO_ERROR);
        } else {
            stream.discarded(bytes);
        }
    }

    private void hold(ByteBuf in, int bytes) {
        bodyClock.block(clientNanos());
        if (held == null) {
            held = worker.allocator().directBuffer(bytes);
        }
        held.writeBytes(in, bytes);
    }

    @Override
    public void onEnd() {
        onInputEnd(null);
    }

    private void onTrailers(boolean endStream) {
        TrailerText text = http.requestTrailers();
        if (!endStream || !text.end() || tunnelled) {
            breakOff();
            return;
        }
        byte[] lines = text.linesOrNull();
        onInputEnd(lines == null ? null : Arrays.copyOf(lines, text.length()));
    }

    private void onInputEnd(byte @Nullable [] lines) {
        if (lengthLeft > 0) {
            breakOff();
            return;
        }
        endBodyWait(lines == null);
        ended = true;
        trailers = lines;
        if (tunnel != null) {
            tunnel.onStreamEnd();
        } else if (!answerOver) {
            flushAtTurnEnd();
            handOn();
        }
    }

    /** Hands on what is held of the request, as far as the exchange takes it. */
    private void handOn() {
        if (tunnelled) {
            return;
        }
        while (held != null && sender.wantsRequestData()) {
            bodyClock.unblock(clientNanos());
            ByteBuf all = held;
            held = null;
            int bytes = all.readableBytes();
            try {
                sender.requestData(all, bytes);
            } finally {
                all.release();
            }
            stream.consumed(bytes);
        }
        if (ended && !complete && held == null && sender.takesRequestEnd()) {
            complete = true;
            byte[] lines = trailers;
            trailers = null;
            sender.requestEnd(lines, lines == null ? 0 : lines.length);
        }
    }

    private void flushAtTurnEnd() {
        if (!flushDue) {
            flushDue = true;
            connection.touched(this);
        }
    }

    /** The turn in which something was handed on is over. */
    void flushRequest() {
        flushDue = false;
        sender.flushRequest();
    }

    @Override
    public void resumeRequest() {
        handOn();
        sender.flushRequest();
    }

    @Override
    public boolean requestComplete() {
        return complete;
    }

    // ---- the answer -----------------------------------------------------------------------------------------------

    @Override
    public void answerInterim(ResponseHead head) {
        stream.sendHead(head.status(), head);
        if (head.status() == 100 && !complete) {
            startBodyClock();
        }
        stream.flush();
    }

    @Override
    public void answerHead(ResponseHead head, BodyFraming received) {
        answerBegun = true;
        statusFollows = grpc && received != BodyFraming.LENGTH && FieldLines.isGrpc(head);
        stream.sendHead(head.status(), head);
    }

    @Override
    public void answerData(ByteBuf source, int bytes) {
        if (stream.open()) {
            stream.sendData(source, bytes);
        } else {
            source.skipBytes(bytes);
        }
    }

    @Override
    public void answerEnd(byte @Nullable [] lines, int length) {
        if (stream.open()) {
            stream.sendEnd(lines, length);
        }
        answered();
    }

    @Override
    public void flushAnswer() {
        stream.flush();
    }

    @Override
    public int pieceBytes() {
        int most = Math.min(DownstreamStream.super.pieceBytes(), settings.bufferBytes());
        return Math.min(most, Math.max(MIN_PIECE_BYTES, stream.sendWindowBytes()));
    }

    @Override
    public boolean writable() {
        return stream.writable();
    }

    @Override
    public boolean speaksGrpc() {
        return grpc;
    }

    @Override
    public boolean prepareError(Failure failure) {
        return stream.open() && !answerBegun;
    }

    @Override
    public void abortAnswer(Failure failure) {
        if (!stream.open()) {
            return;
        }
        if (statusFollows && failure.status() != 0) {
            Http2Answer.grpcEnd(stream, failure.status(), failure.phrase());
            answered();
        } else {
            finish();
            stream.reset(failure.side() == Side.DOWNSTREAM ? ErrorCode.CANCEL : ErrorCode.INTERNAL_ERROR);
        }
    }

    /** Sends an error outside an exchange. */
    private void sendError(LocalResponse error) {
        exchange.refuse(error, connection.takeRefusedId(), toHead, settings, connection.trusted, connection.client);
    }

    /** The answer is complete, though the client may not have taken it yet. */
    private void answered() {
        answerOver = true;
        dropRest();
        stream.flush();
        if (stream.open() && stream.hasUnsent()) {
            worker.setDeadline(deadline, settings.clientIdleNanos());
        }
    }

    /** Discards unread request data. The client's window reopens once it has the response. */
    private void dropRest() {
        droppedBefore += held == null ? 0 : held.readableBytes();
        dropHeld();
    }

    @Override
    public void onEndSent() {
        if (tunnel == null) {
            dropRest();
            finish();
            lingering = true;
            worker.setDeadline(deadline, LINGER_NANOS);
            drop(droppedBefore);
        }
    }

    @Override
    public void onWritable() {
        if (tunnel != null) {
            tunnel.onStreamWritable();
        } else {
            exchange.onDownstreamWritable();
        }
    }

    // ---- the tunnel -----------------------------------------------------------------------------------------------

    @Override
    public void answerSwitched(
            ResponseHead head, TcpSocket backend, boolean backendEnded, ByteBuf early, long idleNanos) {
        answerBegun = true;
        worker.cancelDeadline(deadline);
        Http2Answer.tunnel(stream, head);
        tunnel = new TunnelSocket(worker, connection.carrier(), stream);
        relay = new Relay(worker, tunnel, backend, idleNanos, exchange.course(), this::tunnelEnded);
        exchange.course().sent(early.readableBytes());
        tunnel.write(early, early.readableBytes());
        tunnel.flush();
        if (held != null) {
            int bytes = held.readableBytes();
            exchange.course().received(bytes);
            backend.write(held, bytes);
            backend.flush();
            dropHeld();
            stream.consumed(bytes);
        }
        relay.begin(ended, backendEnded);
        if (connection.draining()) {
            drainTunnel();
        }
    }

    /** Ends a tunnel within its grace; what is no tunnel ends by itself. */
    void drainTunnel() {
        if (relay != null) {
            relay.endWithin(connection.tunnelDrainNanos());
        }
    }

    void disconnectFrom(Predicate<Endpoint> down) {
        exchange.backend().disconnectFrom(down, relay);
    }

    void captureRunning() {
        exchange.captureRunning();
    }

    long bufferedBytesSent() {
        return sender.bufferedBytesSent();
    }

    private void tunnelEnded() {
        exchange.tunnelEnded(Objects.requireNonNull(relay));
    }

    // ---- ends -----------------------------------------------------------------------------------------------------

    @Override
    public void onReset(boolean byPeer) {
        if (!byPeer) {
            connection.noteMalformed();
        }
        exchange.abandon(byPeer ? Failure.CLIENT_GONE : Failure.BAD_BODY);
        finish();
    }

    @Override
    public void onLost() {
        exchange.abandon(Failure.CLIENT_GONE);
        finish();
    }

    /** Nothing more is sent or taken. */
    private void finish() {
        answerOver = true;
        dropHeld();
        worker.cancelDeadline(deadline);
        if (tunnel != null) {
            tunnel.onStreamLost();
        }
    }

    /** The stream is over, on both sides or by a reset. */
    void over() {
        trailers = null;
        dropHeld();
        worker.cancelDeadline(deadline);
        if (tunnel != null) {
            tunnel.onStreamComplete();
        }
    }

    private void dropHeld() {
        if (held != null) {
            held.release();
            held = null;
        }
    }

    // ---- memory ---------------------------------------------------------------------------------------------------

    /** Adds this stream to {@code footprint} as a part of its own. Returns its state. */
    HolderState measure(Footprint footprint) {
        footprint.add(OBJECT_BYTES + (trailers == null ? 0 : trailers.length));
        footprint.addQueued(held);
        if (relay != null) {
            exchange.addTo(footprint);
            measured = relay.measure(footprint);
        } else {
            stream.measureUnsent(footprint);
            measured = exchange.measure(footprint);
        }
        return measured;
    }

    @Nullable
    HolderState measured() {
        return measured;
    }

    /** Sends 503 if no response has begun, and resets the stream if that does not end it. */
    void shed() {
        if (!stream.open()) {
            return;
        }
        if (relay != null) {
            relay.shed();
            return;
        }
        worker.memory().countShed(ShedKind.REQUEST);
        exchange.abandon(Failure.OUT_OF_MEMORY);
        if (!answerBegun) {
            sendError(Failure.OUT_OF_MEMORY.response());
        }
        finish();
        stream.reset(stream.localEnded() && !stream.hasUnsent() ? ErrorCode.NO_ERROR : ErrorCode.INTERNAL_ERROR);
    }

    // ---- time -----------------------------------------------------------------------------------------------------

    /** A clock that stands while the connection waits for its bandwidth group. */
    private long clientNanos() {
        return worker.coarseNanos() - connection.carrier().throttledNanos();
    }

    /** A stream that only waits for its backend is not delayed by the other streams of its connection. */
    @Override
    public boolean throttled() {
        return connection.carrier().throttled() && (!ended || stream.waitsToSend());
    }

    /** Only a stream that waits for the socket moves with it. Other traffic does not keep one with a closed window. */
    @Override
    public long sendIdleNanos() {
        return stream.waitsForSocket() ? connection.carrier().sendIdleNanos() : Long.MAX_VALUE;
    }

    private void startBodyClock() {
        if (settings.minBodyRate() > 0 && bodyClock.start(clientNanos())) {
            worker.setDeadline(deadline, settings.requestBodyNanos());
        }
    }

    /** The end of the client's time: to go on with the body of its request, or to take the answer. */
    private final class ClientDeadline extends Deadline {
        @Override
        protected void onDeadline() {
            if (!stream.open()) {
                return;
            }
            if (lingering) {
                stream.reset(ErrorCode.NO_ERROR);
            } else if (answerOver) {
                checkTaking();
            } else if (inBodyWait) {
                endBodyWait(false);
                connection.flushRequests();
            } else if (bodyClock.running() && !complete && !ended) {
                checkBodyClock();
            }
        }
    }

    private void checkTaking() {
        int unsent = stream.unsentBytes();
        if (unsent < unsentBefore || throttled() || sendIdleNanos() < settings.clientIdleNanos()) {
            unsentBefore = unsent;
            worker.setDeadline(deadline, settings.clientIdleNanos());
        } else {
            finish();
            stream.reset(ErrorCode.CANCEL);
        }
    }

    private void checkBodyClock() {
        long leftNanos = exchange.backend().exemptFromBodyRate()
                ? settings.requestBodyNanos()
                : bodyClock.leftNanos(clientNanos(), settings.requestBodyNanos(), settings.minBodyRate());
        if (leftNanos > 0) {
            worker.setDeadline(deadline, leftNanos);
        } else {
            exchange.fail(Failure.BODY_TIMEOUT);
        }
    }
}
