package io.millrace.proxy.traffic.http.downstream;

import io.millrace.proxy.traffic.h2.FieldEncoder;
import io.millrace.proxy.traffic.h2.Http2Stream;
import io.millrace.proxy.traffic.h2.ResponseStream;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.FieldLines;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;

/**
 * The head of an answer as an HTTP/2 client gets it.
 *
 * <p>Threading: the connection's worker. Spec: RFC 9113 section 8.3.2; for gRPC, its "HTTP/2 transport mapping" and "HTTP to gRPC status code
 * mapping".
 */
final class Http2Answer {

    private static final byte[] WEBSOCKET_ACCEPT = FieldLines.ascii("sec-websocket-accept");
    private static final int OWN_FIELDS_BYTES = 256;

    private Http2Answer() {}

    private static int bound(ResponseHead head) {
        return head.length() + (head.fieldCount() + 1) * FieldEncoder.FIELD_OVERHEAD_BYTES + OWN_FIELDS_BYTES;
    }

    /** Sends the head of an answer, interim or final, as it came from the backend but for what concerned its connection. */
    static void head(Http2Stream stream, int status, ResponseHead head) {
        ByteBuf out = stream.beginFields(bound(head));
        FieldEncoder.status(out, status);
        FieldEncoder.fields(out, head);
        stream.endFields(false);
    }

    /** Says that the tunnel stands, to which a backend has switched. Spec: RFC 8441 section 5. */
    static void tunnel(ResponseStream stream, ResponseHead head) {
        for (int field = 0; field < head.fieldCount(); field++) {
            if (FieldLines.isNamed(WEBSOCKET_ACCEPT, head, field)) {
                head.drop(field);
            }
        }
        stream.sendHead(200, head);
    }

    /**
     * Ends an answer to a gRPC client that its backend has not ended, behind all that has come of it. A message may be cut by that, but no
     * client takes one for complete with such a status.
     */
    static void grpcEnd(ResponseStream stream, int status, String text) {
        byte[] lines =
                FieldLines.ascii("grpc-status: " + Failure.grpcStatus(status) + "\r\ngrpc-message: " + text + "\r\n");
        stream.sendEnd(lines, lines.length);
    }
}
