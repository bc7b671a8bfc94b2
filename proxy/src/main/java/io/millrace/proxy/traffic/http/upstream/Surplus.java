package io.millrace.proxy.traffic.http.upstream;

import io.millrace.proxy.traffic.http.BodyReader;
import io.millrace.proxy.traffic.http.FieldLines;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;

/**
 * Inspects bytes that a backend sends beyond the end of a response. Most are harmless. But a second response on a reused
 * connection means that the first may belong to an earlier request, and so to another client.
 */
@NullMarked
final class Surplus {

    private static final byte[] RESPONSE_START = FieldLines.ascii("HTTP/");

    private Surplus() {}

    static boolean beginsWithLineBreak(ByteBuf in) {
        if (!in.isReadable()) {
            return false;
        }
        byte first = in.getByte(in.readerIndex());
        return first == '\r' || first == '\n';
    }

    static boolean beginsWithResponse(ByteBuf in) {
        if (in.readableBytes() < RESPONSE_START.length) {
            return false;
        }
        for (int i = 0; i < RESPONSE_START.length; i++) {
            if (in.getByte(in.readerIndex() + i) != RESPONSE_START[i]) {
                return false;
            }
        }
        return true;
    }

    /**
     * Whether {@code in} holds the whole body of {@code head} and then another response. Consumes nothing, so that it can be
     * asked before any of the response is forwarded.
     *
     * @param scratch is left in an undefined state
     */
    static boolean responseFollows(ResponseHead head, BodyFraming framing, BodyReader scratch, ByteBuf in) {
        if (framing == BodyFraming.LENGTH && in.readableBytes() <= head.contentLength()) {
            return false;
        }
        int start = in.readerIndex();
        scratch.begin(framing, head.contentLength(), HttpWorker.responseRules());
        for (int bytes = scratch.nextBytes(in); bytes > 0; bytes = scratch.nextBytes(in)) {
            in.skipBytes(bytes);
            scratch.taken(bytes);
        }
        boolean follows = scratch.complete() && beginsWithResponse(in);
        in.readerIndex(start);
        return follows;
    }
}
