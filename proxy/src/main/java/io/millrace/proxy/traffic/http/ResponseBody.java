package io.millrace.proxy.traffic.http;

import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.ResponseHead;
import org.jspecify.annotations.NullMarked;

/** What a response's head says about the end of its body. */
@NullMarked
enum ResponseBody {
    SIZED,
    UNSIZED,
    /** Declared as a stream, such as server-sent events, so it may be quiet for any time. */
    STREAM;

    private static final HeaderName ACCEL_BUFFERING = HeaderName.of("X-Accel-Buffering");
    private static final HeaderName CONTENT_TYPE = HeaderName.of("Content-Type");
    private static final byte[] NO = FieldLines.ascii("no");

    /** The starts of the content types whose sender has to notice a slow client. */
    private static final byte[][] STREAMS = {
        FieldLines.ascii("text/event-stream"),
        FieldLines.ascii("application/grpc"),
        FieldLines.ascii("multipart/x-mixed-replace")
    };

    static ResponseBody of(ResponseHead head, BodyFraming framing) {
        return switch (framing) {
            case NONE, LENGTH -> SIZED;
            case CHUNKED, UNTIL_CLOSE -> isStream(head) ? STREAM : UNSIZED;
        };
    }

    static boolean isStream(ResponseHead head) {
        int type = head.find(CONTENT_TYPE);
        for (byte[] stream : STREAMS) {
            if (FieldLines.valueStartsWith(head, type, stream)) {
                return true;
            }
        }
        return FieldLines.valueStartsWith(head, head.find(ACCEL_BUFFERING), NO);
    }
}
