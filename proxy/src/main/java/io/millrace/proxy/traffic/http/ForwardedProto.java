package io.millrace.proxy.traffic.http;

import io.millrace.proxy.config.policy.Scheme;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.Octets;
import io.millrace.proxy.traffic.wire.RequestHead;
import org.jspecify.annotations.NullMarked;

/** Reads which scheme the original client used from the headers of a trusted proxy. Allocates nothing. */
@NullMarked
public final class ForwardedProto {
    private static final byte[] HTTPS = FieldLines.ascii("https");
    private static final byte[] WSS = FieldLines.ascii("wss");
    private static final byte[] PROTO = FieldLines.ascii("proto=");

    private ForwardedProto() {}

    /** Uses X-Forwarded-Proto, or else Forwarded (RFC 7239). In a list, the first element describes the original client. */
    static boolean isSecure(RequestHead head) {
        return isSecure(head, false, false);
    }

    /** The scheme that the headers named when they were received, or else {@code own}. */
    public static Scheme reported(RequestHead head, Scheme own) {
        return Scheme.of(isSecure(head, true, own == Scheme.HTTPS));
    }

    private static boolean isSecure(RequestHead head, boolean asReceived, boolean otherwise) {
        int field = firstField(head, FieldName.X_FORWARDED_PROTO, asReceived);
        if (field >= 0) {
            int start = head.valueStart(field);
            return isSecure(
                    head.bytes(), start, Octets.indexOfUnquoted(',', head.bytes(), start, head.valueEnd(field)));
        }
        field = firstField(head, FieldName.FORWARDED, asReceived);
        return field < 0
                ? otherwise
                : hasSecureProto(head.bytes(), head.valueStart(field), head.valueEnd(field), otherwise);
    }

    private static int firstField(RequestHead head, FieldName name, boolean asReceived) {
        for (int field = 0; field < head.fieldCount(); field++) {
            if (head.kind(field) == name && (asReceived ? head.received(field) : !head.dropped(field))) {
                return field;
            }
        }
        return -1;
    }

    private static boolean hasSecureProto(byte[] bytes, int from, int to, boolean otherwise) {
        int elementEnd = Octets.indexOfUnquoted(',', bytes, from, to);
        int at = from;
        while (at < elementEnd) {
            int start = HeadPart.afterSpaces(bytes, at, elementEnd);
            int end = Octets.indexOfUnquoted(';', bytes, start, elementEnd);
            if (FieldLines.sameName(PROTO, bytes, start, Math.min(end, start + PROTO.length))) {
                return isSecure(bytes, start + PROTO.length, end);
            }
            at = end + 1;
        }
        return otherwise;
    }

    private static boolean isSecure(byte[] bytes, int from, int to) {
        int start = from < to && bytes[from] == '"' ? from + 1 : from;
        int end = to;
        while (end > start && (bytes[end - 1] == '"' || bytes[end - 1] == ' ' || bytes[end - 1] == '\t')) {
            end--;
        }
        return FieldLines.sameName(HTTPS, bytes, start, end) || FieldLines.sameName(WSS, bytes, start, end);
    }
}
