package io.millrace.proxy.traffic.http;

import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.policy.Forwarding;
import io.millrace.proxy.traffic.policy.Request;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Passes the body of a {@link BackendCall}'s request to the backend, and keeps it if a retry may need it.
 *
 * <p>Threading: the worker of the client's connection.
 */
@NullMarked
final class RequestSender {

    final SentBody sentBody = new SentBody();

    /** The copy that a mirror gets; null for none. */
    @Nullable
    MirroredRequest copy;

    private final BackendCall call;
    private final Exchange exchange;
    private final Request request;
    private final ExchangeRecorder recorder;

    RequestSender(BackendCall call, Exchange exchange, Request request, ExchangeRecorder recorder) {
        this.call = call;
        this.exchange = exchange;
        this.request = request;
        this.recorder = recorder;
    }

    /** Whether {@link #requestData} may be called now; if not, the downstream's {@code resumeRequest} follows. */
    boolean wantsRequestData() {
        UpstreamStream upstream = call.upstreamOrNull();
        return upstream != null && upstream.writable();
    }

    /** Whether {@link #requestEnd} may be called now: the end needs a connection, but no room on it. */
    boolean takesRequestEnd() {
        return call.upstreamOrNull() != null;
    }

    /** The next {@code bytes} of the request's body in {@code source}, which remains the caller's. */
    void requestData(ByteBuf source, int bytes) {
        exchange.moved();
        recorder.received(bytes);
        Forwarding policies = request.plan().forwarding();
        if (policies.bodyLimit() != null
                && policies.bodyLimit().rejects(request, recorder.course().bytesIn())) {
            source.skipBytes(bytes);
            call.fail(Failure.BODY_TOO_LARGE);
            return;
        }
        if (copy != null) {
            copy.onData(source, bytes);
        }
        if (call.upstream().multiplexed() || keepsBodyForRetries()) {
            sentBody.add(source, bytes);
        } else {
            sentBody.pass();
        }
        call.upstream().requestData(source, bytes);
    }

    /** Lets the next {@code bytes} of the request's body come straight from {@code source}, where that is possible. */
    void spliceRequest(TcpSocket source, long bytes) {
        if (call.upstreamOrNull() != null && (copy == null || !copy.wantsBody())) {
            sentBody.pass();
            call.upstream().spliceRequest(source, bytes);
        }
    }

    /** Counts body bytes that the kernel has spliced. */
    void requestSpliced(long bytes) {
        exchange.moved();
        recorder.received(bytes);
    }

    /** Whether bytes of the request wait for the backend to take them. */
    boolean requestBlocked() {
        UpstreamStream upstream = call.upstreamOrNull();
        return upstream != null && upstream.blocked();
    }

    /** The request is complete. */
    void requestEnd(byte @Nullable [] trailers, int trailersLength) {
        if (copy != null) {
            copy.onBodyEnd(trailers, trailersLength);
        }
        if (trailers == null) {
            sentBody.end();
        } else {
            sentBody.pass();
        }
        call.upstream().requestEnd(trailers, trailersLength);
        call.passage.sent(call.worker.nowNanos());
        exchange.armIdle();
    }

    void flushRequest() {
        if (call.upstreamOrNull() != null) {
            call.upstream().flush();
        }
        if (copy != null) {
            copy.flush();
        }
    }

    /** The call has ended. Its copy may go on alone. */
    void endCopy() {
        MirroredRequest ended = copy;
        if (ended != null) {
            copy = null;
            ended.onOriginalEnd(recorder.course().status());
        }
    }

    boolean keepsBodyForRetries() {
        return request.plan().forwarding().retries() != null
                && request.hasHead()
                && request.head().method().idempotent();
    }
}
