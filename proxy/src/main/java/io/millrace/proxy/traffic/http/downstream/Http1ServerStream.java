package io.millrace.proxy.traffic.http.downstream;

import static java.util.Objects.requireNonNull;

import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.http.BodyReader;
import io.millrace.proxy.traffic.http.BodyWriter;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.http.Outgoing;
import io.millrace.proxy.traffic.http.ResponseHeadWriter;
import io.millrace.proxy.traffic.http.ResponseHeadWriter.Persistence;
import io.millrace.proxy.traffic.l4.Relay;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.millrace.proxy.traffic.wire.TrailerRule;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The current request of an {@link Http1Downstream}: reads its body and writes its response. Reused for each request.
 *
 * <p>Threading: the connection's worker.
 */
@NullMarked
final class Http1ServerStream extends ServerStream<Http1Downstream> {

    /** The most of a request body that is read and dropped after a local response, to keep the connection open. */
    private static final int MAX_DISCARDED_BYTES = 256 * 1024;

    final BodyReader body = new BodyReader(TrailerRule.OF_REQUEST);
    final Outgoing out;

    private final TcpSocket socket;
    private final BodyWriter answer;

    private Spoken spoken = Spoken.HTTP_1_1;
    private Persistence persistence = Persistence.CLOSING;
    private boolean clientEnds;
    private boolean expectsContinue;
    private int discardedBytes;
    private boolean answerHeadWritten;
    private int writesBeforeAnswer;

    Http1ServerStream(Http1Downstream connection) {
        super(connection, connection.socket);
        this.socket = connection.socket;
        this.out = new Outgoing(socket, worker.spareBuffers());
        this.answer = new BodyWriter(out);
    }

    /** Ownership: takes {@code head}. */
    void begin(RequestHead head) {
        settings = connection.settings;
        boolean keepAlive = head.keepAlive();
        boolean http11 = head.minorVersion() > 0;
        persistence = !keepAlive ? Persistence.CLOSING : http11 ? Persistence.KEPT : Persistence.KEPT_SAID;
        expectsContinue = head.expectContinue();
        discardedBytes = 0;
        answerHeadWritten = false;
        body.begin(head.framing(), head.contentLength(), settings.rules());
        clientEnds = !keepAlive && body.complete();
        bodyClock.reset();
        if (!expectsContinue) {
            startBodyClock();
        }
        spoken = http11 ? Spoken.HTTP_1_1 : Spoken.HTTP_1_0;
        exchange.begin(head, settings, connection.trusted, connection.client);
    }

    /** Whether nothing follows the request: it says so, and has no body, after which old clients send a CRLF. */
    boolean clientEnds() {
        return clientEnds;
    }

    boolean answerHeadWritten() {
        return answerHeadWritten;
    }

    @Override
    public Spoken spoken() {
        return spoken;
    }

    @Override
    public long arrivedNanos(long nowNanos) {
        return connection.takeArrivedNanos(nowNanos);
    }

    @Override
    public boolean requestComplete() {
        return body.complete();
    }

    @Override
    public void resumeRequest() {
        connection.pump();
    }

    // ---- the request body

    /** Lets the rest of a large body pass inside the kernel once it comes faster than it is read. */
    void spliceBody() {
        boolean large = connection.inExchange() && body.remaining() >= HttpWorker.SPLICED_BYTES;
        if (large && socket.moreMayFollow()) {
            sender.spliceRequest(socket, body.remaining());
        }
    }

    /** Hands on body data as far as the exchange takes it; returns whether the loop may go on. */
    boolean readBody(ByteBuf in) {
        if (body.complete()) {
            return false;
        }
        if (!sender.wantsRequestData()) {
            bodyClock.block(clientNanos());
            return false;
        }
        bodyClock.unblock(clientNanos());
        int bytes = body.nextBytes(in);
        if (bytes > 0) {
            startBodyClock();
            bodyClock.received(bytes);
            sender.requestData(in, bytes);
            body.taken(bytes);
            if (!connection.inExchange()) {
                return true;
            }
        }
        if (body.refusal() != null) {
            requireNonNull(connection.counters.refusals().get(body.refusal())).increment();
            exchange.fail(Failure.BAD_BODY);
            return false;
        }
        if (body.complete()) {
            sender.requestEnd(body.trailersOrNull(), body.trailersLength());
        }
        return true;
    }

    /** Drops body data that nobody needs; returns whether the loop may go on. */
    boolean discardBody(ByteBuf in) {
        int before = in.readableBytes();
        int bytes = body.nextBytes(in);
        if (bytes > 0) {
            in.skipBytes(bytes);
            body.taken(bytes);
        }
        discardedBytes += before - in.readableBytes();
        if (body.refusal() != null || discardedBytes > MAX_DISCARDED_BYTES) {
            connection.closeAfterAnswer();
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

    void onSpliced(long bytes) {
        bodyClock.unblock(clientNanos());
        bodyClock.received(bytes);
        body.passed(bytes);
        sender.requestSpliced(bytes);
        if (body.complete()) {
            sender.requestEnd(null, 0);
        }
    }

    void onTurnEnd() {
        sender.flushRequest();
        if (socket.splicing() && sender.requestBlocked()) {
            bodyClock.block(clientNanos());
        }
    }

    /** Whether reading has to stop, because the backend takes no more of the body. The body's clock stops then. */
    boolean tryBlock() {
        boolean inBody = connection.inExchange() && !body.complete() && !socket.splicing();
        if (inBody && sender.requestBlocked() && !sender.wantsRequestData()) {
            bodyClock.block(clientNanos());
            return true;
        }
        return false;
    }

    void unblock() {
        bodyClock.unblock(clientNanos());
    }

    // ---- the response

    @Override
    public void answerInterim(ResponseHead interim) {
        ResponseHeadWriter.writeInterim(out.room(ResponseHeadWriter.bound(interim)), interim);
        if (interim.status() == 100) {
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
                || (!body.complete() && !canDiscardBody())
                || connection.draining()
                || (connection.endsKeepAlive() && !response.challengesConnection())) {
            persistence = Persistence.CLOSING;
        }
        boolean sayEmpty = received == BodyFraming.NONE && response.framing(exchange.toHead()) != BodyFraming.NONE;
        ResponseHeadWriter.write(
                out.room(ResponseHeadWriter.bound(response)), response, framing, sayEmpty, persistence);
        answer.begin(framing);
    }

    private BodyFraming framingFor(BodyFraming received) {
        return switch (received) {
            case NONE, LENGTH -> received;
            case CHUNKED, UNTIL_CLOSE -> spoken == Spoken.HTTP_1_1 ? BodyFraming.CHUNKED : BodyFraming.UNTIL_CLOSE;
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
    public @Nullable Outgoing fileOutputOrNull() {
        return answer.framing() == BodyFraming.LENGTH && socket.canSendFile() ? out : null;
    }

    @Override
    public void answerEnd(byte @Nullable [] trailers, int trailersLength) {
        answer.end(trailers, trailersLength);
        if (clientEnds) {
            out.flushBeforeEnd();
        } else {
            out.flush();
        }
        connection.answered(persistence != Persistence.CLOSING);
    }

    @Override
    public void flushAnswer() {
        out.flush();
    }

    @Override
    public boolean backlogged() {
        return socket.unsentBytes() > 0 || !writable();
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
    public long sendIdleNanos() {
        return socket.sendIdleNanos();
    }

    @Override
    public boolean prepareError(Failure failure) {
        if (answerHeadWritten) {
            if (out.writes() != writesBeforeAnswer) {
                return false;
            }
            out.discard();
        }
        boolean timedOut = failure.status() == 408;
        connection.setEvicted(timedOut);
        if (!body.complete() || timedOut) {
            persistence = Persistence.CLOSING;
        }
        return true;
    }

    @Override
    public void abortAnswer(Failure failure) {
        cut();
    }

    /** Ends a response that has begun so that the client cannot take it for complete. */
    void cut() {
        out.discard();
        if (answer.framing() == BodyFraming.UNTIL_CLOSE) {
            socket.reset();
        } else {
            connection.close();
        }
    }

    /** Sends an error outside an exchange, as the last response. */
    void closeWithError(int status, String text, boolean toHead) {
        persistence = Persistence.CLOSING;
        LocalResponse error = LocalResponse.error(status, text).build();
        exchange.refuse(
                error, connection.takeRefusedId(), toHead, connection.settings, connection.trusted, connection.client);
    }

    @Override
    public void answerSwitched(
            ResponseHead response, TcpSocket backend, boolean backendEnded, ByteBuf early, long idleNanos) {
        out.flush();
        ResponseHeadWriter.writeInterim(out.room(ResponseHeadWriter.bound(response)), response);
        out.flush();
        connection.becomeTunnel(backend, backendEnded, early, idleNanos);
    }

    @Override
    @Nullable
    Relay relay() {
        return connection.tunnelOrNull();
    }

    @Override
    void arm(long delayNanos) {
        connection.arm(delayNanos);
    }
}
