package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import org.jspecify.annotations.NullMarked;

/**
 * Reads from HTTP messages what balancing and ejection need to know about errors: the request's path, and whether a response
 * below 500 is an error all the same.
 *
 * <p>Client errors count too, because a server with an empty document root returns 404 as fast as another one returns 500. Error
 * rates are only compared between endpoints, so errors that clients cause cancel out. That is not so in a pool that hashes, where
 * one client's requests all reach the same endpoint.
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
        int end = indexOf(';', head.bytes(), head.pathStart(), head.pathEnd());
        return (int) HashKey.of(head.bytes(), head.pathStart(), end);
    }

    /** Whether the status, or a gRPC status among the headers, is an error. */
    static boolean isError(ResponseHead response, boolean countClientErrors) {
        if (response.status() >= 400) {
            return countClientErrors || response.status() >= 500;
        }
        if (!response.mayHaveNameOfLength(GRPC_STATUS.length)) {
            return false;
        }
        for (int field = 0; field < response.fieldCount(); field++) {
            if (FieldLines.isNamed(GRPC_STATUS, response, field)) {
                return isGrpcError(
                        response.bytes(), response.valueStart(field), response.valueEnd(field), countClientErrors);
            }
        }
        return false;
    }

    /** Whether the header lines in {@code trailers[0, length)} hold a gRPC status that is an error. */
    static boolean isError(byte[] trailers, int length, boolean countClientErrors) {
        int line = 0;
        while (line < length) {
            int end = indexOf('\n', trailers, line, length);
            int colon = indexOf(':', trailers, line, end);
            if (FieldLines.sameName(GRPC_STATUS, trailers, line, colon)) {
                return isGrpcError(trailers, colon + 1, end, countClientErrors);
            }
            line = end + 1;
        }
        return false;
    }

    private static boolean isGrpcError(byte[] bytes, int from, int to, boolean countClientErrors) {
        int code = 0;
        for (int at = from; at < to; at++) {
            if (bytes[at] >= '0' && bytes[at] <= '9') {
                code = Math.min(code * 10 + bytes[at] - '0', Integer.SIZE - 1);
            }
        }
        return countClientErrors ? code != 0 : ((GRPC_SERVER_ERRORS >> code) & 1) != 0;
    }

    /** The first position of {@code wanted}, or {@code to} if there is none. */
    private static int indexOf(char wanted, byte[] bytes, int from, int to) {
        int at = from;
        while (at < to && bytes[at] != wanted) {
            at++;
        }
        return at;
    }
}
