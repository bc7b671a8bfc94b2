package io.millrace.proxy.traffic.http.downstream;

import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.ShedKind;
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
import io.millrace.proxy.traffic.http.Exchange;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.FieldLines;
import io.millrace.proxy.traffic.http.HttpSettings;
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
final class MultiplexedRequest extends ServerStream<MultiplexedDownstream> implements RequestListener {

    private enum Input {
        HEAD,
        /** The headers have left the stream open, but such a request seldom has a body. Nothing is forwarded yet. */
        AWAITING_END,
        BODY,
        /** The client has sent all, but the exchange has not taken all. */
        ENDED,
        FORWARDED,
        /** Data is held until the backend switches protocols, and then relayed. */
        TUNNEL
    }

    private enum Output {
        NONE,
        BEGUN,
        /** The exchange is over, but the client has not taken the whole response. Request data is dropped. */
        QUEUED,
        /** The response is sent. A request that goes on for too long is reset with NO_ERROR. */
        LINGERING,
        CLOSED
    }

    /**
     * How much of a request is taken and dropped once its answer is out, and how long, before the stream is reset.
     * Most requests are complete by then; and there are clients (curl 7.88) that lose an answer
     * when the reset comes together with it.
     */
    private static final int LINGER_BYTES = 16 * 1024 * 1024;

    private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Some HTTP/2 clients end every request with an empty DATA frame. Only the cache waits for it. */
    private static final long HTTP2_END_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** QUIC's FIN can always come after the headers. This allows for its retransmissions on a slow link. */
    private static final long HTTP3_END_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Pieces do not shrink further with the window, so that a client that opens it by a few bytes counts as a flood. */
    private static final int MIN_PIECE_BYTES = 4096;

    /** The heap of a stream with its exchange. */
    static final int OBJECT_BYTES = 1280;

    private final ResponseStream stream;
    private final Deadline deadline = new ClientDeadline();

    private Input input = Input.HEAD;
    private Output output = Output.NONE;
    private boolean toHead;
    private boolean grpc;
    private long callNanos;
    private long lengthLeft;
    private @Nullable ByteBuf held;
    private byte @Nullable [] trailers;
    private boolean statusFollows;
    private int dropped;
    private int unsentBefore;
    private @Nullable TunnelSocket tunnel;
    private @Nullable Relay relay;
    /** Whether it is in the connection's list of streams to flush, which must not grow with every frame. */
    private boolean flushDue;
    /** Its state when it was last measured for the memory budget. */
    @Nullable
    HolderState measured;

    MultiplexedRequest(MultiplexedDownstream connection, ResponseStream stream) {
        super(connection, connection.carrier());
        this.stream = stream;
    }

    /** Makes ready for the next request. */
    void prepare(HttpSettings current) {
        settings = current;
        input = Input.HEAD;
        output = Output.NONE;
        toHead = false;
        grpc = false;
        lengthLeft = -1;
        dropped = 0;
        unsentBefore = Integer.MAX_VALUE;
        bodyClock.reset();
    }

    /** Whether it can carry another request. */
    boolean reusable() {
        return relay == null;
    }

    // ---- the request ----------------------------------------------------------------------------------------------

    @Override
    public FieldReceiver fieldReceiver() {
        HeadRules rules = settings.rules();
        if (input != Input.HEAD) {
            TrailerText text = connection.http.requestTrailers();
            text.begin(rules.maxHeadBytes(), rules.maxFields());
            return text;
        }
        RequestText text = connection.http.requestText();
        text.begin(connection.http.takeRequestHead(connection.headRules()), rules.maxHeadBytes(), rules.maxFields());
        return text;
    }

    @Override
    public void onFields(boolean endStream) {
        if (input != Input.HEAD) {
            onTrailers(endStream);
            return;
        }
        input = endStream ? Input.FORWARDED : Input.BODY;
        RequestText text = connection.http.requestText();
        grpc = text.grpc();
        callNanos = text.callNanos();
        toHead = text.head();
        RequestText.Verdict verdict = text.verdict(endStream);
        if (verdict != RequestText.Verdict.SOUND) {
            connection.http.giveBack(text.takeHead());
        }
        switch (verdict) {
            case SOUND -> onText(text, endStream);
            case TOO_LARGE -> refuse(Refusal.HEAD_TOO_LARGE);
            case CONNECT -> refuse(Refusal.CONNECT_METHOD);
            case MALFORMED -> refuseMalformed();
        }
    }

    private void onText(RequestText text, boolean endStream) {
        input = text.tunnel() ? Input.TUNNEL : input;
        text.complete(endStream, text.tunnel() ? websocketKey() : null);
        RequestHead head = text.takeHead();
        Progress progress = head.advance();
        worker.memory().noteGrowth(OBJECT_BYTES + head.heldBytes());
        lengthLeft = progress == Progress.COMPLETE ? head.contentLength() : -1;
        if (progress != Progress.COMPLETE) {
            Refusal refusal = head.refusal();
            connection.http.giveBack(head);
            refuse(refusal);
        } else if (endStream && lengthLeft > 0) {
            connection.http.giveBack(head);
            refuseMalformed();
        } else {
            begin(head);
        }
    }

    private byte[] websocketKey() {
        byte[] key = new byte[16];
        worker.random().nextBytes(key);
        return Base64.getEncoder().encode(key);
    }

    private void begin(RequestHead head) {
        boolean expectsContinue = head.expectContinue();
        flushAtTurnEnd();
        exchange.begin(head, settings, connection.trusted, connection.client);
        if (input == Input.BODY && !expectsContinue && !responseOver()) {
            startBodyClock();
        }
    }

    @Override
    public boolean tryBodyWait(RequestHead head, boolean cached) {
        Method method = head.method();
        boolean http3 = spoken() == Spoken.HTTP_3;
        boolean waits = http3
                ? method != Method.POST && method != Method.PUT && method != Method.PATCH
                : cached && (toHead || method == Method.GET);
        if (waits && head.framing() == BodyFraming.CHUNKED && !head.expectContinue()) {
            input = Input.AWAITING_END;
            arm(http3 ? HTTP3_END_NANOS : HTTP2_END_NANOS);
        }
        return input == Input.AWAITING_END;
    }

    private void endWait(boolean empty) {
        if (input != Input.AWAITING_END || responseOver()) {
            return;
        }
        input = empty ? Input.FORWARDED : Input.BODY;
        worker.cancelDeadline(deadline);
        startBodyClock();
        flushAtTurnEnd();
        exchange.endBodyWait(empty);
    }

    @Override
    public Spoken spoken() {
        return connection.spoken();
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
        connection.noteRefused(refusal, refusal.reason());
        sendError(LocalResponse.error(refusal.status(), refusal.reason()).build());
    }

    @Override
    public void onMalformed() {
        if (input != Input.HEAD) {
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
        endWait(false);
        if (lengthLeft >= 0) {
            lengthLeft -= bytes;
            if (lengthLeft < 0) {
                breakOff();
                return;
            }
        }
        if (responseOver()) {
            drop(bytes);
            return;
        }
        startBodyClock();
        bodyClock.received(bytes);
        if (held == null && input == Input.BODY && sender.wantsRequestData()) {
            flushAtTurnEnd();
            sender.requestData(in, bytes);
            stream.consumed(bytes);
        } else {
            hold(in, bytes);
        }
    }

    /** Discards request data after the response is complete. Until the client has the response, the window bounds what is dropped. */
    private void drop(int bytes) {
        dropped += bytes;
        if (output == Output.LINGERING) {
            reopenWindow(bytes);
        }
    }

    private void reopenWindow(int bytes) {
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
        TrailerText text = connection.http.requestTrailers();
        if (!endStream || !text.end() || input == Input.TUNNEL) {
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
        endWait(lines == null);
        if (tunnel != null) {
            tunnel.onStreamEnd();
        } else if (input == Input.BODY && !responseOver()) {
            input = Input.ENDED;
            trailers = lines;
            flushAtTurnEnd();
            handOn();
        }
    }

    /** Hands on what is held of the request, as far as the exchange takes it. */
    private void handOn() {
        while (held != null && input != Input.TUNNEL && sender.wantsRequestData()) {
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
        if (input == Input.ENDED && held == null && sender.takesRequestEnd()) {
            input = Input.FORWARDED;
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
        return input == Input.FORWARDED || input == Input.TUNNEL;
    }

    // ---- the answer -----------------------------------------------------------------------------------------------

    private boolean responseOver() {
        return output != Output.NONE && output != Output.BEGUN;
    }

    @Override
    public void answerInterim(ResponseHead head) {
        stream.sendHead(head.status(), head);
        if (head.status() == 100) {
            startBodyClock();
        }
        stream.flush();
    }

    @Override
    public void answerHead(ResponseHead head, BodyFraming received) {
        output = Output.BEGUN;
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
        return Math.min(super.pieceBytes(), Math.max(MIN_PIECE_BYTES, stream.sendWindowBytes()));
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
        return stream.open() && output == Output.NONE;
    }

    @Override
    public void abortAnswer(Failure failure) {
        if (!stream.open()) {
            return;
        }
        if (output == Output.BEGUN && statusFollows && failure.status() != 0) {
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
        output = responseOver() ? output : Output.QUEUED;
        dropHeld();
        stream.flush();
        if (stream.open() && stream.hasUnsent()) {
            arm(settings.clientIdleNanos());
        }
    }

    @Override
    public void onEndSent() {
        if (tunnel == null) {
            finish();
            output = Output.LINGERING;
            arm(LINGER_NANOS);
            reopenWindow(dropped);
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
        output = Output.BEGUN;
        worker.cancelDeadline(deadline);
        Http2Answer.tunnel(stream, head);
        tunnel = new TunnelSocket(worker, carrier, stream);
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
        relay.begin(stream.remoteEnded(), backendEnded);
        if (connection.draining() || tunnelClientDenied()) {
            drainTunnel();
        }
    }

    void recheckTunnel() {
        if (relay != null && tunnelClientDenied()) {
            drainTunnel();
        }
    }

    /** Ends a tunnel within its grace; what is no tunnel ends by itself. */
    void drainTunnel() {
        if (relay != null) {
            relay.endWithin(connection.tunnelDrainNanos());
        }
    }

    @Override
    @Nullable
    Relay relay() {
        return relay;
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

    /** Nothing more is sent or taken. */
    private void finish() {
        close();
        if (tunnel != null) {
            tunnel.onStreamLost();
        }
    }

    /** The stream is over, on both sides or by a reset. */
    void over() {
        close();
        if (tunnel != null) {
            tunnel.onStreamComplete();
        }
    }

    private void close() {
        output = Output.CLOSED;
        trailers = null;
        dropHeld();
        worker.cancelDeadline(deadline);
    }

    private void dropHeld() {
        if (held != null) {
            dropped += held.readableBytes();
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
        if (output == Output.NONE) {
            sendError(Failure.OUT_OF_MEMORY.response());
        }
        finish();
        stream.reset(stream.localEnded() && !stream.hasUnsent() ? ErrorCode.NO_ERROR : ErrorCode.INTERNAL_ERROR);
    }

    // ---- time -----------------------------------------------------------------------------------------------------

    /** A stream that only waits for its backend is not delayed by the other streams of its connection. */
    @Override
    public boolean throttled() {
        return carrier.throttled() && (!stream.remoteEnded() || stream.waitsToSend());
    }

    /** Only a stream that waits for the socket moves with it. Other traffic does not keep one with a closed window. */
    @Override
    public long sendIdleNanos() {
        return stream.waitsForSocket() ? carrier.sendIdleNanos() : Long.MAX_VALUE;
    }

    @Override
    void arm(long delayNanos) {
        worker.setDeadline(deadline, delayNanos);
    }

    /** The end of the client's time: to go on with the body of its request, or to take the answer. */
    private final class ClientDeadline extends Deadline {
        @Override
        protected void onDeadline() {
            if (output == Output.LINGERING) {
                stream.reset(ErrorCode.NO_ERROR);
            } else if (output == Output.QUEUED) {
                checkTaking();
            } else if (input == Input.AWAITING_END) {
                endWait(false);
                connection.flushRequests();
            } else if (input == Input.BODY && output != Output.CLOSED) {
                checkBodyClock();
            }
        }
    }

    private void checkTaking() {
        int unsent = stream.unsentBytes();
        if (unsent < unsentBefore || throttled() || sendIdleNanos() < settings.clientIdleNanos()) {
            unsentBefore = unsent;
            arm(settings.clientIdleNanos());
        } else {
            finish();
            stream.reset(ErrorCode.CANCEL);
        }
    }
}
