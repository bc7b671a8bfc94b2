package io.millrace.proxy.traffic.http;

import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestBodyStage;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;

/**
 * What has left of a request's body, kept while its endpoint may still say that it did not begin with the request: then all of it goes out
 * once more.
 *
 * <p>Why: over HTTP/2 the end of a connection and requests on their way there cross each other. nginx ends one after every 1000 requests, and
 * calls of gRPC always have a body.
 *
 * <p>Threading: one worker. Limits: {@value #MOST_BYTES} bytes, or an HTTP/2 stream's first window, beyond which nothing can be
 * sent to a stream that is not processed. Those longer bodies share a quarter of the worker's memory budget.
 */
final class SentBody implements RequestBodyStage {

    static final int MOST_BYTES = 16 * 1024;

    /** For endpoints that announce a huge window. */
    private static final int MAX_WINDOW_BYTES = 8 * 1024 * 1024;

    private final BackendCall call;
    private final HttpWorker http;
    private ByteBuf kept;
    private byte[] keptTrailers;
    private boolean begun;
    private boolean ended;
    private boolean whole;

    SentBody(BackendCall call, HttpWorker http) {
        this.http = http;
        this.call = call;
    }

    /** Makes ready for the next request. */
    void begin() {
        begun = false;
        ended = false;
        whole = true;
    }

    /** Whether anything has left behind the head, if only the end. */
    boolean begun() {
        return begun;
    }

    int heldBytes() {
        return (kept == null ? 0 : kept.capacity()) + (keptTrailers == null ? 0 : keptTrailers.length);
    }

    /** Whether all that has left is here. */
    boolean whole() {
        return whole;
    }

    /** The next {@code count} bytes of {@code source} are about to leave. */
    @Override
    public boolean onData(Request request, ByteBuf source, int count, long totalBytes) {
        begun = true;
        if (!whole || !call.maySendAgain() || !fits(count)) {
            drop();
            return true;
        }
        if (kept == null) {
            kept = call.worker.allocator().directBuffer(count);
        } else {
            http.keptBodyBytes -= kept.capacity();
        }
        kept.writeBytes(source, source.readerIndex(), count);
        http.keptBodyBytes += kept.capacity();
        return true;
    }

    /** The piece that fills the window is kept whole, and the buffer may double for it. */
    private boolean fits(int count) {
        int length = kept == null ? 0 : kept.readableBytes();
        return length + count <= MOST_BYTES
                || (length < Math.min(call.upstream().firstWindowBytes(), MAX_WINDOW_BYTES)
                        && http.keptBodyBytes + length + 2L * count
                                <= call.worker.memory().evenShareBytes() / 4);
    }

    /** The end is about to leave. */
    @Override
    public void onBodyEnd(byte[] trailers, int trailersLength) {
        begun = true;
        ended = true;
        keptTrailers = whole && trailers != null ? Arrays.copyOf(trailers, trailersLength) : null;
    }

    /** Something leaves that is not kept. */
    @Override
    public boolean allowSplice() {
        begun = true;
        drop();
        return true;
    }

    /** It is not needed any more. */
    void drop() {
        whole = false;
        keptTrailers = null;
        if (kept != null) {
            http.keptBodyBytes -= kept.capacity();
            kept.release();
            kept = null;
        }
    }

    /** Sends all of it over {@code upstream}. */
    void repeat(UpstreamStream upstream) {
        if (kept != null) {
            ByteBuf source = kept.copy();
            upstream.requestData(source, source.readableBytes());
            source.release();
        }
        if (ended) {
            upstream.requestEnd(keptTrailers, keptTrailers == null ? 0 : keptTrailers.length);
        }
    }
}
