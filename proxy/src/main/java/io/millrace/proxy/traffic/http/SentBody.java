package io.millrace.proxy.traffic.http;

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
final class SentBody {

    static final int MOST_BYTES = 16 * 1024;

    private static final byte[] NOTHING = {};

    private byte[] bytes = NOTHING;
    private int length;
    private boolean begun;
    private boolean ended;
    private boolean whole;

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
    void add(ByteBuf source, int count) {
        begun = true;
        if (!whole) {
            return;
        }
        if (length + count > MOST_BYTES) {
            drop();
            return;
        }
        if (length + count > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.min(MOST_BYTES, Math.max(length + count, 2 * bytes.length)));
        }
        source.getBytes(source.readerIndex(), bytes, length, count);
        length += count;
    }

    /** The end is about to leave. */
    void end() {
        begun = true;
        ended = true;
    }

    /** Something leaves that is not kept. */
    void pass() {
        begun = true;
        drop();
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
