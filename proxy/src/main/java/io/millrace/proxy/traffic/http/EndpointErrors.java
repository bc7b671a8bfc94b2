package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.traffic.wire.Octets;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import org.jspecify.annotations.NullMarked;

/**
 * Reads the request's path and the gRPC status, by which an {@link Attempt} is judged.
 *
 * <p>Threading: any; nothing is allocated.
 */
@NullMarked
final class EndpointErrors {

    private static final byte[] GRPC_STATUS = FieldLines.ascii("grpc-status");

    /** UNKNOWN, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE and DATA_LOSS, one bit each. */
    private static final int GRPC_SERVER_ERRORS = 1 << 2 | 1 << 4 | 1 << 8 | 1 << 12 | 1 << 13 | 1 << 14 | 1 << 15;

    private EndpointErrors() {}

    /** A hash of the path without its query and without parameters such as {@code ;jsessionid=}. */
    static int pathHash(RequestHead head) {
        int end = Octets.indexOf(';', head.bytes(), head.pathStart(), head.pathEnd());
        return (int) HashKey.of(head.bytes(), head.pathStart(), end);
    }

    /** The gRPC status among the headers; -1 for none. */
    static int grpcStatus(ResponseHead response) {
        if (!response.mayHaveNameOfLength(GRPC_STATUS.length)) {
            return -1;
        }
        for (int field = 0; field < response.fieldCount(); field++) {
            if (FieldLines.isNamed(GRPC_STATUS, response, field)) {
                return parseCode(response.bytes(), response.valueStart(field), response.valueEnd(field));
            }
        }
        return -1;
    }

    /** The gRPC status among the header lines in {@code trailers[0, length)}; -1 for none. */
    static int grpcStatus(byte[] trailers, int length) {
        int line = 0;
        while (line < length) {
            int end = Octets.indexOf('\n', trailers, line, length);
            int colon = Octets.indexOf(':', trailers, line, end);
            if (FieldLines.sameName(GRPC_STATUS, trailers, line, colon)) {
                return parseCode(trailers, colon + 1, end);
            }
            line = end + 1;
        }
        return -1;
    }

    /** The class of a gRPC error: 503 for RESOURCE_EXHAUSTED, 500 for the server's others, 400 for the client's. */
    static int httpStatus(int grpcError) {
        return ((GRPC_SERVER_ERRORS >> grpcError) & 1) == 0 ? 400 : grpcError == 8 ? 503 : 500;
    }

    private static int parseCode(byte[] bytes, int from, int to) {
        int code = 0;
        for (int at = from; at < to; at++) {
            if (bytes[at] >= '0' && bytes[at] <= '9') {
                code = Math.min(code * 10 + bytes[at] - '0', Integer.SIZE - 1);
            }
        }
        return code;
    }
}
