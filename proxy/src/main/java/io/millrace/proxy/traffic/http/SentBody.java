package io.millrace.proxy.traffic.http;

import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestBodyStage;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.Arrays;

/**
 * What has left of a request's body, kept while its endpoint may still say that it did not begin with the request: then all of it goes out
 * once more.
 *
 * <p>Why: over HTTP/2 the end of a connection and requests on their way there cross each other. nginx ends one after every 1000 requests, and
 * calls of gRPC always have a body.
 *
 * <p>Threading: one worker. Limits: {@value #MOST_BYTES} bytes; of a longer body nothing is kept.
 */
final class SentBody implements RequestBodyStage {

    static final int MOST_BYTES = 16 * 1024;

    private static final byte[] NOTHING = {};

    private final BackendCall call;
    private byte[] bytes = NOTHING;
    private int length;
    private boolean begun;
    private boolean ended;
    private boolean whole;

    SentBody(BackendCall call) {
        this.call = call;
    }

    /** Makes ready for the next request. */
    void begin() {
        bytes = NOTHING;
        length = 0;
        begun = false;
        ended = false;
        whole = true;
    }

    /** Whether anything has left behind the head, if only the end. */
    boolean begun() {
        return begun;
    }

    int heldBytes() {
        return bytes.length;
    }

    /** Whether all that has left is here. */
    boolean whole() {
        return whole;
    }

    /** The next {@code count} bytes of {@code source} are about to leave. */
    @Override
    public boolean onData(Request request, ByteBuf source, int count, long totalBytes) {
        begun = true;
        if (!call.maySendAgain() || !whole || length + count > MOST_BYTES) {
            drop();
            return true;
        }
        if (length + count > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.min(MOST_BYTES, Math.max(length + count, 2 * bytes.length)));
        }
        source.getBytes(source.readerIndex(), bytes, length, count);
        length += count;
        return true;
    }

    /** The end is about to leave. */
    @Override
    public void onBodyEnd(byte[] trailers, int trailersLength) {
        begun = true;
        ended = trailers == null;
        if (!ended) {
            drop();
        }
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
        bytes = NOTHING;
        length = 0;
    }

    /** Sends all of it over {@code upstream}. */
    void repeat(UpstreamStream upstream, ByteBufAllocator allocator) {
        if (length > 0) {
            ByteBuf source = allocator.directBuffer(length).writeBytes(bytes, 0, length);
            upstream.requestData(source, length);
            source.release();
        }
        if (ended) {
            upstream.requestEnd(null, 0);
        }
    }
}
