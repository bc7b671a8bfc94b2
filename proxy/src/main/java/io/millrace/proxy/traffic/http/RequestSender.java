package io.millrace.proxy.traffic.http;

import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.policy.Buffering;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestBodyStage;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Passes the body of a {@link BackendCall}'s request through its {@link RequestBodyStage}s to the backend.
 *
 * <p>Threading: the worker of the client's connection.
 */
@NullMarked
public final class RequestSender {

    private static final RequestBodyStage[] NONE = {};

    private final BackendCall call;
    private final Exchange exchange;
    private final Request request;
    private final ExchangeRecorder recorder;

    /** The route's stages. {@link SentBody} comes after them, and is called directly because every request has it. */
    private RequestBodyStage[] stages = NONE;

    private int stageCount;

    /** Null unless a part of the body is buffered, or will be. */
    private @Nullable RequestBuffer buffer;

    RequestSender(BackendCall call, Exchange exchange) {
        this.call = call;
        this.exchange = exchange;
        this.request = exchange.request;
        this.recorder = exchange.recorder;
    }

    void openBuffer(BufferingPhase phase, Buffering policy) {
        buffer = new RequestBuffer(call, exchange, phase, policy);
    }

    @Nullable
    RequestBuffer buffer() {
        return buffer;
    }

    void sendBuffered() {
        if (buffer != null) {
            buffer.send();
        }
    }

    /** How much of a buffered body the current attempt has sent; 0 without one. */
    public long bufferedBytesSent() {
        return buffer == null ? 0 : buffer.sentBytes();
    }

    void closeBuffer() {
        if (buffer != null) {
            buffer.close();
            buffer = null;
        }
    }

    /** Whether nothing of the request is left to send to the current endpoint. */
    boolean sentAll() {
        return buffer == null ? exchange.downstream.requestComplete() : buffer.sent();
    }

    void openStages() {
        List<RequestBodyStage.Factory> factories = request.plan().forwarding().bodyStages();
        for (int i = 0; i < factories.size(); i++) {
            RequestBodyStage stage = factories.get(i).open(request, call.pool(), !sentAll());
            if (stage != null) {
                if (stageCount == stages.length) {
                    stages = Arrays.copyOf(stages, factories.size());
                }
                stages[stageCount++] = stage;
            }
        }
    }

    /** Whether {@link #requestData} may be called now; if not, the downstream's {@code resumeRequest} follows. */
    public boolean wantsRequestData() {
        UpstreamStream upstream = call.upstreamOrNull();
        return buffer != null ? !buffer.full() : upstream != null && upstream.writable();
    }

    /** Whether {@link #requestEnd} may be called now: the end needs a connection, but no room on it. */
    public boolean takesRequestEnd() {
        return buffer != null || call.upstreamOrNull() != null;
    }

    /** The next {@code bytes} of the request's body in {@code source}, which remains the caller's. */
    public void requestData(ByteBuf source, int bytes) {
        exchange.moved();
        recorder.received(bytes, call.buffering());
        long totalBytes = recorder.course().bytesIn();
        if (buffer == null) {
            forward(source, bytes, totalBytes);
        } else if (request.plan().forwarding().rejectsBody(request, totalBytes)) {
            reject(source, bytes);
        } else {
            buffer.onData(source, bytes);
        }
    }

    /** Passes bytes through the stages to the backend. They bring the body to {@code totalBytes}. */
    void forward(ByteBuf source, int bytes, long totalBytes) {
        boolean accepted = true;
        for (int i = 0; accepted && i < stageCount; i++) {
            accepted = stages[i].onData(request, source, bytes, totalBytes);
        }
        if (accepted && (bufferKeepsBody() || call.sentBody.onData(request, source, bytes, totalBytes))) {
            call.upstream().requestData(source, bytes);
        } else {
            reject(source, bytes);
        }
    }

    private void reject(ByteBuf source, int bytes) {
        source.skipBytes(bytes);
        call.fail(Failure.BODY_TOO_LARGE);
    }

    private boolean bufferKeepsBody() {
        return buffer != null && buffer.keepsBody();
    }

    /** Lets the next {@code bytes} of the request's body come straight from {@code source}, where that is possible. */
    public void spliceRequest(TcpSocket source, long bytes) {
        boolean allowed = buffer == null && call.upstreamOrNull() != null;
        for (int i = 0; allowed && i < stageCount; i++) {
            allowed = stages[i].allowSplice();
        }
        if (allowed && call.sentBody.allowSplice()) {
            call.upstream().spliceRequest(source, bytes);
        }
    }

    /** The buffer's own memory for reading some of the next {@code bytes} of the body; null if they are to be copied. */
    public @Nullable ByteBuf readBuffer(long bytes) {
        return buffer != null && call.buffering() && bytes > 0 ? buffer.room(bytes) : null;
    }

    /** Counts body bytes that the kernel has spliced. */
    public void requestSpliced(long bytes) {
        exchange.moved();
        recorder.received(bytes, false);
    }

    /** Whether bytes of the request wait for the backend to take them. */
    public boolean requestBlocked() {
        UpstreamStream upstream = call.upstreamOrNull();
        return buffer != null ? buffer.full() : upstream != null && upstream.blocked();
    }

    /** The request is complete. */
    public void requestEnd(byte @Nullable [] trailers, int trailersLength) {
        LoginHeaders logins = exchange.settings().forwarded().logins();
        if (trailers == null || logins.isEmpty()) {
            end(trailers, trailersLength);
        } else {
            byte[] kept = logins.filterTrailers(trailers, trailersLength, request.plan());
            end(kept, kept == null ? 0 : kept.length);
        }
    }

    private void end(byte @Nullable [] trailers, int trailersLength) {
        if (buffer != null) {
            buffer.onEnd(trailers, trailersLength);
        } else {
            endStages(trailers, trailersLength);
            forwardEnd(trailers, trailersLength);
        }
    }

    void endStages(byte @Nullable [] trailers, int trailersLength) {
        for (int i = 0; i < stageCount; i++) {
            stages[i].onBodyEnd(trailers, trailersLength);
        }
        if (!bufferKeepsBody()) {
            call.sentBody.onBodyEnd(trailers, trailersLength);
        }
    }

    void forwardEnd(byte @Nullable [] trailers, int trailersLength) {
        call.upstream().requestEnd(trailers, trailersLength);
        call.attempt.sent(call.worker.nowNanos());
        exchange.armIdle();
    }

    public void flushRequest() {
        if (call.upstreamOrNull() != null) {
            call.upstream().flush();
        }
        for (int i = 0; i < stageCount; i++) {
            stages[i].flush();
        }
    }

    void closeStages() {
        int status = recorder.course().status();
        while (stageCount > 0) {
            RequestBodyStage stage = stages[--stageCount];
            stages[stageCount] = null;
            stage.close(status);
        }
    }
}
