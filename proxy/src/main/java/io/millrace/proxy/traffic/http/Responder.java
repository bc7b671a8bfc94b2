package io.millrace.proxy.traffic.http;

import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.policy.BodySource;
import io.millrace.proxy.traffic.policy.BodyTransform;
import io.millrace.proxy.traffic.policy.Buffering;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.InternalRedirect;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.Response;
import io.millrace.proxy.traffic.policy.ResponseFilter;
import io.millrace.proxy.traffic.policy.ResponseRate;
import io.millrace.proxy.traffic.policy.ResponseReview;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The path of every response to the client, whether a backend or Millrace made it: the plan's response filters, the
 * affinity cookie, and the body with its transforms.
 *
 * <p>It never ends a response, because that may start the next request; its {@link Exchange} does so last.
 *
 * <p>Threading: the worker of the client's connection.
 */
@NullMarked
final class Responder implements BodyTransform.Output {

    private static final HeaderName SET_COOKIE = HeaderName.of("Set-Cookie");
    private static final HeaderName REQUEST_ID = HeaderName.of("X-Request-Id");
    private static final byte[] CONTINUE = FieldLines.ascii("HTTP/1.1 100 Continue\r\n\r\n");
    private static final int TRANSFORMED_PIECE_BYTES = 16 * 1024;

    private final HttpWorker http;
    private final DownstreamStream downstream;
    private final Request request;
    private final ExchangeRecorder recorder;
    private final Exchange exchange;

    private @Nullable BodyTransform transform;
    private @Nullable StreamedBody streamed;
    private boolean sourcePaused;
    private boolean toHead;

    /** Null until a response has a rate. */
    private @Nullable ResponsePacer pacer;

    /** Null until a response is buffered. It lies between the transform and the pacer. */
    private @Nullable ResponseBuffer buffer;

    /** Null unless the response waits for a review. It lies before the pacer. */
    private @Nullable HeldResponse held;

    /** Set from a backend's internal redirect until the local response. Meanwhile the backend's body is dropped. */
    private InternalRedirect.@Nullable Target redirect;

    private byte @Nullable [] redirectCookie;

    Responder(Exchange exchange) {
        this.http = exchange.http;
        this.exchange = exchange;
        this.downstream = exchange.downstream;
        this.request = exchange.request;
        this.recorder = exchange.recorder;
    }

    /** Starts the next request; {@code isHead} is whether its method is HEAD. */
    void begin(boolean isHead) {
        sourcePaused = false;
        toHead = isHead;
    }

    boolean toHead() {
        return toHead;
    }

    void sendInterim(ResponseHead head) {
        hideRedirect(head);
        downstream.answerInterim(head);
    }

    void sendContinue() {
        ResponseHead head = http.takeResponseHead();
        head.feed(CONTINUE, 0, CONTINUE.length);
        head.advance();
        downstream.answerInterim(head);
        http.giveBack(head);
        downstream.flushAnswer();
    }

    /** Applies the route's buffering to a body that a backend is sending. Call it before the head is edited. */
    void buffer(ResponseHead head) {
        Buffering policy = request.plan().forwarding().buffering();
        if (policy != null && policy.responseBytes() > 0) {
            if (buffer == null) {
                buffer = new ResponseBuffer(exchange);
            }
            buffer.begin(policy, head);
        }
    }

    boolean buffers() {
        return buffer != null && buffer.active();
    }

    /** Sends stored bytes, as far as the client has room. */
    void drain() {
        if (buffer != null && buffer.active()) {
            buffer.drain();
        }
    }

    private void closeBuffer() {
        if (buffer != null) {
            buffer.close();
        }
    }

    private void hideRedirect(ResponseHead head) {
        if (request.plan().forwarding().internalRedirect() != null) {
            for (int field = head.find(InternalRedirect.HEADER);
                    field >= 0;
                    field = head.find(InternalRedirect.HEADER)) {
                head.drop(field);
            }
        }
    }

    /** Returns whether a backend's final head is an internal redirect that the route obeys. If so, it is not sent. */
    boolean takeRedirect(ResponseHead head, byte @Nullable [] cookie) {
        InternalRedirect policy = request.plan().forwarding().internalRedirect();
        if (policy == null || head.find(InternalRedirect.HEADER) < 0) {
            return false;
        }
        closeBuffer();
        redirect = policy.target(head);
        redirectCookie = cookie;
        return true;
    }

    boolean redirects() {
        return redirect != null;
    }

    Decision followRedirect() {
        return Objects.requireNonNull(redirect).apply(request);
    }

    /** Sends a backend's final head. Returns false if a filter replaced the response, all of which is then written. */
    boolean sendHead(ResponseHead head, BodyFraming framing, byte @Nullable [] cookie) {
        LocalResponse replacement = filter(head, null, framing, cookie);
        if (replacement != null) {
            writeLocal(head, replacement);
            return false;
        }
        reviewHead(head, framing);
        return true;
    }

    private void reviewHead(ResponseHead head, BodyFraming received) {
        BodyFraming framing = transform == null ? received : BodyFraming.CHUNKED;
        Deque<ResponseReview> reviews = request.takeReviews();
        if (reviews == null) {
            sendReviewedHead(head, framing);
        } else {
            held = new HeldResponse(exchange, head, framing, reviews);
            held.start();
        }
    }

    void sendReviewedHead(ResponseHead head, BodyFraming framing) {
        held = null;
        exchange.tap.sending(head);
        downstream.answerHead(head, framing);
    }

    /** Whether the response waits for a review. If so, {@link Exchange#onResponseReviewed} or a failure follows. */
    boolean inReview() {
        return held != null;
    }

    /** Edits the head of a 101, which the client's side sends when it becomes a tunnel. */
    void editUpgrade(ResponseHead head, byte @Nullable [] cookie) {
        hideRedirect(head);
        filter(head, null, BodyFraming.NONE, cookie);
        exchange.tap.sending(head);
    }

    /**
     * Sends any local response. Returns true if all of it is written, and false if its body is streamed and {@code
     * listener} will be told of the end.
     */
    boolean send(LocalResponse response, StreamedBody.Listener listener) {
        String error = response.errorText();
        LocalResponse sent = error != null && downstream.speaksGrpc()
                ? LocalResponse.grpc(Failure.grpcStatus(response.status()), error)
                : response;
        BodySource source = response.source();
        ByteBuf shared = response.shared();
        ResponseHead head = http.takeResponseHead();
        try {
            sent.writeTo(head);
            if (source != null || (shared != null && shared.readableBytes() > downstream.pieceBytes())) {
                streamed = new StreamedBody(http.worker(), this, source, head.contentLength(), listener);
            }
            HttpDate.addTo(head);
            if (redirect != null) {
                redirect.addHeaders(head);
            }
            boolean failed = response.status() >= 400 || response.failure() != null;
            if (failed) {
                recorder.addRequestId(request, head, REQUEST_ID);
            }
            LocalResponse filtered = filter(head, sent, localFraming(head, sent), redirectCookie);
            if (failed) {
                keepLastRequestId(head);
            }
            forgetRedirect();
            return !writeLocal(head, Objects.requireNonNull(filtered));
        } finally {
            http.giveBack(head);
            if (shared != null) {
                shared.release();
            }
        }
    }

    /** An authentication service or a header edit may have added one too. */
    private static void keepLastRequestId(ResponseHead head) {
        int earlier = -1;
        for (int field = 0; field < head.fieldCount(); field++) {
            if (!head.dropped(field) && REQUEST_ID.matches(head, field)) {
                if (earlier >= 0) {
                    head.drop(earlier);
                }
                earlier = field;
            }
        }
    }

    private BodyFraming localFraming(ResponseHead head, LocalResponse local) {
        return head.contentLength() < 0 && local.source() == null ? BodyFraming.NONE : head.framing(toHead);
    }

    /** Returns the local response to send, which a filter may have replaced; null for the backend's. */
    private @Nullable LocalResponse filter(
            ResponseHead head, @Nullable LocalResponse local, BodyFraming framing, byte @Nullable [] cookie) {
        LocalResponse result = local;
        ResponseFilter cookieFilter = null;
        if (request.plan().filtersResponses()) {
            Response response = http.response();
            response.begin(head, local, redirect != null, toHead, framing != BodyFraming.NONE);
            boolean bodyFollows = false;
            try {
                request.plan().filter(request, response);
                bodyFollows = response.hasBody();
            } finally {
                transform = response.transform();
                if (!bodyFollows) {
                    closeTransform();
                }
            }
            result = response.local();
            cookieFilter = response.cookieFilter();
            limitRate(response.rate());
        }
        List<String> policyCookies = request.responseCookies();
        if (policyCookies != null) {
            policyCookies.forEach(value -> head.add(SET_COOKIE, value));
        }
        if (cookie != null) {
            head.add(SET_COOKIE, cookie, 0, cookie.length);
        }
        if (cookieFilter != null) {
            cookieFilter.apply(request, http.response());
        }
        return result;
    }

    private void limitRate(@Nullable ResponseRate rate) {
        if (rate != null) {
            if (pacer == null) {
                pacer = new ResponsePacer(http.worker(), downstream, recorder, exchange::onRateTurn);
            }
            pacer.begin(rate);
        }
    }

    /** Returns whether a streamed body follows. */
    private boolean writeLocal(ResponseHead head, LocalResponse local) {
        BodyFraming framing = localFraming(head, local);
        reviewHead(head, framing);
        if (framing == BodyFraming.NONE || head.contentLength() == 0) {
            return false;
        }
        ByteBuf shared = local.shared();
        if (streamed != null && (shared != null || local.source() != null)) {
            return !streamed.begin(shared);
        }
        byte[] body = local.body();
        ByteBuf data = shared != null
                ? shared.retainedDuplicate()
                : http.worker().allocator().directBuffer(body.length).writeBytes(body);
        try {
            data(data, data.readableBytes());
        } finally {
            data.release();
        }
        return false;
    }

    /** Sends the next {@code bytes} of the body in {@code source}, which remains the caller's. */
    void data(ByteBuf source, int bytes) {
        if (redirect != null) {
            source.skipBytes(bytes);
        } else if (transform == null) {
            writeBody(source, bytes);
        } else {
            transform.write(source, bytes, this);
        }
    }

    @Override
    public void write(ByteBuf transformed) {
        int bytes = transformed.readableBytes();
        if (bytes > 0) {
            writeBody(transformed, bytes);
        }
    }

    private void writeBody(ByteBuf source, int bytes) {
        if (buffer == null || !buffer.tryStore(source, bytes)) {
            writeToClient(source, bytes);
        }
    }

    void writeToClient(ByteBuf source, int bytes) {
        if (held != null) {
            held.append(source, bytes);
        } else if (pacer != null && pacer.active()) {
            pacer.write(source, bytes);
        } else {
            recorder.sent(bytes);
            downstream.answerData(source, bytes);
        }
    }

    /** Lets the next {@code bytes} of the body come straight from {@code source}, if nothing has to see them. */
    void splice(TcpSocket source, long bytes) {
        if (transform == null && redirect == null && held == null && !buffers() && (pacer == null || !pacer.active())) {
            downstream.spliceAnswer(source, bytes);
        }
    }

    /** Where the body can be sent straight from a file; null if it must pass through memory. */
    @Nullable
    Outgoing fileOutput() {
        return transform == null ? downstream.fileOutputOrNull() : null;
    }

    /** How much may be sent to {@link #fileOutput} now; not 0 unless it is {@link #full}. */
    int fileBytes() {
        return pacer != null && pacer.active() ? pacer.available() : Integer.MAX_VALUE;
    }

    /** Counts bytes that were sent to {@link #fileOutput}. */
    void sentFromFile(int bytes) {
        recorder.sent(bytes);
        if (pacer != null && pacer.active()) {
            pacer.spend(bytes);
        }
    }

    /** Whether the response's rate allows nothing more for now. If so, {@link Exchange#onRateTurn} follows. */
    boolean rateExhausted() {
        return pacer != null && pacer.full();
    }

    /** Whether a review, a bandwidth group or the response's rate causes the wait, which then counts against no timeout. */
    boolean throttled() {
        return held != null || downstream.throttled() || (pacer != null && pacer.waiting());
    }

    /** Whether a part of the response still waits for a review, for its rate, or in its buffer. */
    boolean holdsData() {
        return held != null || (pacer != null && pacer.holdsData()) || (buffer != null && buffer.holdsData());
    }

    /** Whether the source of the body has to stop. */
    boolean full() {
        sourcePaused = held != null || ((buffer != null && buffer.active()) ? buffer.full() : clientFull());
        return sourcePaused;
    }

    /** Whether only the source holds up the body. Unlike {@link #full}, it stays valid once a stream is reset. */
    boolean awaitsSource() {
        return !sourcePaused && !holdsData() && !throttled();
    }

    /** A splice pauses without asking {@link #full}. */
    void onSpliceTurnEnd() {
        sourcePaused = downstream.backlogged();
    }

    /** Whether the client's side has no room for more of the body, or its rate allows no more. */
    boolean clientFull() {
        if (rateExhausted()) {
            downstream.flushAnswer();
            return true;
        }
        if (downstream.writable()) {
            return false;
        }
        downstream.flushAnswer();
        return !downstream.writable();
    }

    /** How much of a local body to pass to {@link #data} at once. A transform takes time, so it gets less. */
    int pieceBytes() {
        return Math.min(downstream.pieceBytes(), transform == null ? Integer.MAX_VALUE : TRANSFORMED_PIECE_BYTES);
    }

    /** No more of the body is available for now. */
    void flush() {
        if (transform != null) {
            transform.flush(this);
        }
        downstream.flushAnswer();
    }

    /** Continues a streamed body, now that the client has room. */
    void resume() {
        sourcePaused = false;
        if (streamed != null) {
            streamed.resume();
        }
    }

    /** The body is complete: writes what a transform has held back. */
    void finish() {
        if (transform != null) {
            transform.finish(this);
        }
    }

    /** Frees what the response holds. Harmless if there is nothing. */
    void close() {
        if (held != null) {
            held.close();
            held = null;
        }
        closeBuffer();
        forgetRedirect();
        if (pacer != null) {
            pacer.close();
        }
        closeSource();
    }

    /** Frees what has made the body. */
    void closeSource() {
        closeTransform();
        StreamedBody body = streamed;
        if (body != null) {
            streamed = null;
            body.close();
        }
    }

    private void forgetRedirect() {
        redirect = null;
        redirectCookie = null;
    }

    private void closeTransform() {
        BodyTransform closed = transform;
        if (closed != null) {
            transform = null;
            closed.close();
        }
    }

    int heldBytes() {
        return (transform == null ? 0 : transform.heldBytes())
                + (streamed == null ? 0 : streamed.heldBytes())
                + (held == null ? 0 : held.heldBytes())
                + (pacer == null ? 0 : pacer.heldBytes())
                + (buffer == null ? 0 : buffer.heldBytes());
    }
}
