package io.millrace.proxy.traffic.http;

import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.RequestHead;
import org.jspecify.annotations.NullMarked;

/** Reads which scheme the original client used from the headers of a trusted proxy. Allocates nothing. */
@NullMarked
final class ForwardedProto {
    private static final byte[] HTTPS = FieldLines.ascii("https");
    private static final byte[] WSS = FieldLines.ascii("wss");
    private static final byte[] PROTO = FieldLines.ascii("proto=");

    private ForwardedProto() {}

    /** Uses X-Forwarded-Proto, or else Forwarded (RFC 7239). In a list, the first element describes the original client. */
    static boolean isSecure(RequestHead head) {
        int field = firstField(head, FieldName.X_FORWARDED_PROTO);
        if (field >= 0) {
            int start = head.valueStart(field);
            return isSecure(head.bytes(), start, next(head.bytes(), start, head.valueEnd(field), ','));
        }
        field = firstField(head, FieldName.FORWARDED);
        return field >= 0 && hasSecureProto(head.bytes(), head.valueStart(field), head.valueEnd(field));
    }

    private static int firstField(RequestHead head, FieldName name) {
        for (int field = 0; field < head.fieldCount(); field++) {
            if (head.kind(field) == name && !head.dropped(field)) {
                return field;
            }
        }
        return -1;
    }

    private static boolean hasSecureProto(byte[] bytes, int from, int to) {
        int elementEnd = next(bytes, from, to, ',');
        int at = from;
        while (at < elementEnd) {
            int start = HeadPart.afterSpaces(bytes, at, elementEnd);
            int end = next(bytes, start, elementEnd, ';');
            if (FieldLines.sameName(PROTO, bytes, start, Math.min(end, start + PROTO.length))) {
                return isSecure(bytes, start + PROTO.length, end);
            }
            at = end + 1;
        }
        return false;
    }

    private static boolean isSecure(byte[] bytes, int from, int to) {
        int start = from < to && bytes[from] == '"' ? from + 1 : from;
        int end = to;
        while (end > start && (bytes[end - 1] == '"' || bytes[end - 1] == ' ' || bytes[end - 1] == '\t')) {
            end--;
        }
        return FieldLines.sameName(HTTPS, bytes, start, end) || FieldLines.sameName(WSS, bytes, start, end);
    }

    /** The offset of the next {@code separator} outside quotes, or {@code to}. */
    private static int next(byte[] bytes, int from, int to, char separator) {
        boolean quoted = false;
        int at = from;
        while (at < to && (quoted || bytes[at] != separator)) {
            quoted ^= bytes[at] == '"';
            at += quoted && bytes[at] == '\\' ? 2 : 1;
        }
        return Math.min(at, to);
    }
}
