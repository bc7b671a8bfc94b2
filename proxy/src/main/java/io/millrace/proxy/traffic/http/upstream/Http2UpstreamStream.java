package io.millrace.proxy.traffic.http.upstream;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.h2.ErrorCode;
import io.millrace.proxy.traffic.h2.FieldReceiver;
import io.millrace.proxy.traffic.h2.Http2Stream;
import io.millrace.proxy.traffic.h2.ResponseText;
import io.millrace.proxy.traffic.h2.TrailerText;
import io.millrace.proxy.traffic.h2.TunnelSocket;
import io.millrace.proxy.traffic.http.BackendCall;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.http.PrivateUpstream;
import io.millrace.proxy.traffic.http.UpstreamStream;
import io.millrace.proxy.traffic.http.WebSocketHandshake;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.Refusal;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One request to an endpoint over HTTP/2 with its answer. Used for one exchange after the other.
 *
 * <p>Threading: the connection's worker. Limits: of an answer that the client does not take, no more than the stream's window is received;
 * it is handed on at once and its room given back when the client's side has room again.
 */
final class Http2UpstreamStream extends Http2Stream implements UpstreamStream {

    /*
     *   HEAD ──1xx──> HEAD ──final head──> BODY ──END_STREAM, with or without trailers──> the exchange has all
     *
     * The agreement to a WebSocket makes a tunnel of the stream, whose events are the socket's from then on.
     *
     * What breaks the rules in HEAD or BODY ends the exchange as a bad answer and the stream with PROTOCOL_ERROR. After every call to
     * the exchange it may have let go: `exchange` is null then.
     */
    private static final Logger LOG = LoggerFactory.getLogger(Http2UpstreamStream.class);

    private static final int SWITCHING = 101;
    private static final int OBJECT_BYTES = 256;

    private final HttpWorker http;
    private final Http2Upstream connection;

    private BackendCall exchange;
    private ResponseHead incoming;
    private boolean toHead;
    private boolean headComplete;
    private boolean answerBegun;
    private boolean bodiless;
    private long lengthLeft;
    private int heldBytes;
    private boolean toldThisTurn;
    private boolean resetByPeer;
    private boolean answeredBefore;
    private ErrorCode ending;
    private long begunNanos;

    /** What the answer to the opening of a WebSocket is to say; null for every other request. */
    private byte[] websocketAccept;

    private TunnelSocket tunnel;

    Http2UpstreamStream(HttpWorker http, Http2Upstream connection) {
        this.http = http;
        this.connection = connection;
    }

    /** Whether it can carry another exchange: a tunnel may still be told to its socket. */
    boolean reusable() {
        return tunnel == null;
    }

    /** Whether the end of this turn is still to be told to it. */
    boolean toldThisTurn() {
        return toldThisTurn;
    }

    // ---- the request

    @Override
    public void begin(BackendCall carried) {
        RequestHead head = carried.head();
        exchange = carried;
        toHead = carried.toHead();
        headComplete = false;
        answerBegun = false;
        bodiless = false;
        lengthLeft = -1;
        heldBytes = 0;
        resetByPeer = false;
        answeredBefore = connection.answeredBefore();
        ending = ErrorCode.CANCEL;
        begunNanos = http.worker().coarseNanos();
        connection.onRequest(carried, head);
        websocketAccept = connection.tunnels() ? WebSocketHandshake.acceptOrNull(head) : null;
        connection.requests.write(this, carried, connection, websocketAccept != null);
    }

    @Override
    public Endpoint endpoint() {
        return connection.endpoint();
    }

    @Override
    public PrivateUpstream ownershipOrNull() {
        return connection.ownershipOrNull();
    }

    /** A stream that the endpoint has reset is its own doing, whatever went over the connection before. */
    @Override
    public boolean reused() {
        return answeredBefore && !resetByPeer;
    }

    /** The endpoint has said its SETTINGS at least: it is no unreachable one. */
    @Override
    public boolean broken() {
        return false;
    }

    @Override
    public boolean endedForClients() {
        return connection.endedForClients();
    }

    @Override
    public boolean multiplexed() {
        return true;
    }

    @Override
    public int firstWindowBytes() {
        return connection.peerWindowBytes();
    }

    @Override
    public void requestData(ByteBuf source, int bytes) {
        if (open()) {
            sendData(source, bytes);
        } else {
            source.skipBytes(bytes);
        }
    }

    @Override
    public void spliceRequest(TcpSocket source, long bytes) {
        // Frames go between the bytes.
    }

    @Override
    public boolean blocked() {
        return unsentBytes() > 0;
    }

    @Override
    public void requestEnd(byte[] trailers, int trailersLength) {
        if (open()) {
            sendEnd(trailers, trailersLength);
        }
    }

    // ---- the answer

    @Override
    protected FieldReceiver fieldReceiver() {
        HeadRules rules = HttpWorker.responseRules();
        if (headComplete) {
            TrailerText text = http.answerTrailers();
            text.begin(rules.maxHeadBytes(), rules.maxFields());
            return text;
        }
        incoming = http.takeResponseHead();
        ResponseText text = http.responseText();
        text.begin(incoming, rules.maxHeadBytes(), websocketAccept);
        return text;
    }

    @Override
    protected void onFields(boolean endStream) {
        if (headComplete) {
            onTrailers(endStream);
            return;
        }
        ResponseHead head = incoming;
        incoming = null;
        try {
            if (exchange != null) {
                answerBegun = true;
                onHead(head, endStream);
            }
        } finally {
            http.giveBack(head);
        }
    }

    private void onHead(ResponseHead head, boolean endStream) {
        Refusal refusal = http.responseText().end();
        if (refusal == null && head.advance() != Progress.COMPLETE) {
            refusal = head.refusal();
        }
        boolean interim = head.status() < 200;
        if (refusal == null && head.status() == SWITCHING) {
            connection.noteAnswered();
            exchange.receiver.onResponseHead(
                    head, BodyFraming.NONE, http.worker().allocator().heapBuffer(0, 0));
            return;
        }
        if (refusal == null && interim && endStream) {
            refusal = Refusal.MALFORMED_HTTP2;
        }
        if (refusal != null) {
            refuse(refusal);
            return;
        }
        noteTold();
        if (interim) {
            exchange.receiver.onResponseHead(head, BodyFraming.NONE, null);
        } else {
            onFinalHead(head, endStream);
        }
    }

    private void onFinalHead(ResponseHead head, boolean endStream) {
        headComplete = true;
        connection.noteAnswered();
        if (ownershipOrNull() != null) {
            ownershipOrNull().onFinalResponse(head);
        }
        bodiless = head.framing(toHead) == BodyFraming.NONE;
        lengthLeft = bodiless ? -1 : head.contentLength();
        if (endStream && lengthLeft > 0) {
            refuse(Refusal.WRONG_BODY_LENGTH);
            return;
        }
        if (exchange.receiver.onResponseHead(head, framing(endStream), null) && endStream) {
            finish(null, 0);
        }
    }

    private BodyFraming framing(boolean endStream) {
        if (lengthLeft >= 0) {
            return BodyFraming.LENGTH;
        }
        return bodiless || endStream ? BodyFraming.NONE : BodyFraming.CHUNKED;
    }

    @Override
    protected void onData(ByteBuf in, int bytes) {
        if (tunnel != null) {
            tunnel.onStreamData(in, bytes);
            return;
        }
        if (exchange == null) {
            return;
        }
        if (!headComplete) {
            refuse(Refusal.MALFORMED_HTTP2);
            return;
        }
        if (bodiless) {
            // A body after HEAD, 204 or 304: the response is complete without it.
            complete(null, 0);
            if (open()) {
                reset(ErrorCode.CANCEL);
            }
            return;
        }
        if (lengthLeft >= 0 && (lengthLeft -= bytes) < 0) {
            refuse(Refusal.WRONG_BODY_LENGTH);
            return;
        }
        noteTold();
        exchange.receiver.onResponseData(in, bytes);
        if (exchange == null) {
            return;
        }
        heldBytes += bytes;
        if (!exchange.receiver.downstreamFull()) {
            giveBackHeld();
        }
    }

    private void giveBackHeld() {
        int bytes = heldBytes;
        heldBytes = 0;
        if (bytes > 0) {
            consumed(bytes);
        }
    }

    @Override
    public void resume() {
        giveBackHeld();
    }

    private void onTrailers(boolean endStream) {
        if (tunnel != null) {
            tunnel.onStreamLost();
            reset(ErrorCode.PROTOCOL_ERROR);
            return;
        }
        if (exchange == null) {
            return;
        }
        TrailerText text = http.answerTrailers();
        if (!endStream || !text.end()) {
            refuse(Refusal.MALFORMED_HTTP2);
        } else {
            complete(text.linesOrNull(), text.length());
        }
    }

    @Override
    protected void onEnd() {
        if (tunnel != null) {
            tunnel.onStreamEnd();
            return;
        }
        if (exchange == null) {
            return;
        }
        if (headComplete) {
            complete(null, 0);
        } else {
            refuse(Refusal.MALFORMED_HTTP2);
        }
    }

    private void complete(byte[] trailers, int length) {
        if (lengthLeft > 0) {
            refuse(Refusal.WRONG_BODY_LENGTH);
        } else {
            noteTold();
            finish(trailers, length);
        }
    }

    private void finish(byte[] trailers, int length) {
        if (exchange != null) {
            exchange.receiver.onResponseEnd(trailers, length, true);
        }
    }

    private void refuse(Refusal refusal) {
        ending = ErrorCode.PROTOCOL_ERROR;
        exchange.receiver.onResponseRefused(refusal);
    }

    private void noteTold() {
        if (!toldThisTurn) {
            toldThisTurn = true;
            connection.told(this);
        }
    }

    /** The connection has read all that has come. */
    void onTurnEnd() {
        toldThisTurn = false;
        if (exchange != null) {
            exchange.receiver.onResponseReadComplete();
        }
    }

    @Override
    protected void onWritable() {
        if (tunnel != null) {
            tunnel.onStreamWritable();
        } else if (exchange != null) {
            exchange.onUpstreamWritable();
        }
    }

    @Override
    protected void onEndSent() {
        // The answer is awaited.
    }

    // ---- ends

    @Override
    protected void onReset(ErrorCode code, boolean byPeer) {
        if (tunnel != null) {
            tunnel.onStreamLost();
        }
        if (exchange == null) {
            return;
        }
        resetByPeer = true;
        if (!byPeer) {
            exchange.receiver.onResponseRefused(Refusal.MALFORMED_HTTP2);
        } else if (connection.headRefused() && !answerBegun) {
            exchange.fail(Failure.HEAD_TOO_LONG);
        } else if (code == ErrorCode.REFUSED_STREAM && !answerBegun) {
            endpoint().sharedCounters().refused().increment();
            exchange.repeats.onUpstreamRefused();
        } else if (code == ErrorCode.HTTP_1_1_REQUIRED && !answerBegun) {
            endpoint().sharedCounters().http1Required().increment();
            exchange.repeats.onHttp1Required();
        } else {
            exchange.repeats.onUpstreamLost(answerBegun);
        }
    }

    @Override
    protected void onLost() {
        if (tunnel != null) {
            tunnel.onStreamLost();
        }
        if (exchange == null) {
            return;
        }
        if (connection.headRefused() && !answerBegun) {
            exchange.fail(Failure.HEAD_TOO_LONG);
        } else {
            exchange.repeats.onUpstreamLost(answerBegun);
        }
    }

    /** The stream has ended on both sides, or by a reset. */
    void over() {
        if (tunnel != null) {
            tunnel.onStreamComplete();
        }
    }

    /** Its connection is closed to keep the node within its memory budget. */
    void failForMemory() {
        if (exchange != null) {
            exchange.fail(Failure.OUT_OF_MEMORY);
        }
    }

    void onEndpointDown() {
        if (exchange != null && !answerBegun) {
            exchange.repeats.onEndpointDown();
        }
    }

    void onConnectionDead() {
        if (exchange != null && !answerBegun) {
            exchange.repeats.onConnectionDead();
        }
    }

    void onLinkDown() {
        if (exchange != null) {
            exchange.repeats.onLinkDown(answerBegun);
        }
    }

    /** The answer is complete. If the request is not on its way as a whole, its rest is not wanted any more. */
    @Override
    public void release(Pool pool) {
        exchange = null;
        if (open() && !requestSent()) {
            reset(ErrorCode.CANCEL);
        }
    }

    private boolean requestSent() {
        return localEnded() && !hasUnsent();
    }

    @Override
    public void cancel() {
        exchange = null;
        if (open()) {
            if (!answerBegun) {
                connection.liveness.onGivenUp(begunNanos);
            }
            if (!remoteEnded() || !requestSent()) {
                reset(ending);
            }
        }
    }

    @Override
    public TcpSocket detach() {
        exchange = null;
        headComplete = true;
        tunnel = new TunnelSocket(http.worker(), connection.socket(), this);
        return tunnel;
    }

    @Override
    public boolean inputHasEnded() {
        return remoteEnded();
    }

    @Override
    public void measure(Footprint footprint) {
        footprint.add(OBJECT_BYTES);
        measureUnsent(footprint);
    }

    @Override
    public void logRefused(Refusal refusal) {
        LOG.warn("endpoint {}: answer not passed on: {}", endpoint(), refusal.reason());
    }
}
