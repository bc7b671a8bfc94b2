package io.millrace.proxy.traffic.http;

import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.Octets;
import io.millrace.proxy.traffic.wire.RequestHead;

/**
 * Parts of heads by which clients, or what they ask for, are told apart: the values of headers, cookies and query parameters.
 *
 * <p>Values are taken as they are written: neither decoded nor unquoted. One without a value is none, and so is a header
 * that is not passed on; of several with one name the first counts.
 *
 * <p>Threading: any; nothing is allocated: a part is its two offsets in one number, or {@link #MISSING}.
 * <br>Limits: one pass over the head.
 */
final class HeadPart {

    static final long MISSING = -1;

    private static final byte[] COOKIE = FieldLines.ascii("cookie");
    private static final byte[] SET_COOKIE = FieldLines.ascii("set-cookie");

    private HeadPart() {}

    /** Where a part begins. */
    static int start(long part) {
        return (int) (part >>> 32);
    }

    /** Where it ends, exclusive. */
    static int end(long part) {
        return (int) part;
    }

    static long range(int start, int end) {
        return start < end ? (long) start << 32 | end : MISSING;
    }

    static long header(Head head, byte[] lowerCaseName) {
        for (int field = 0; field < head.fieldCount(); field++) {
            if (passedOn(head, field, lowerCaseName) && head.valueStart(field) < head.valueEnd(field)) {
                return range(head.valueStart(field), head.valueEnd(field));
            }
        }
        return MISSING;
    }

    private static boolean passedOn(Head head, int field, byte[] lowerCaseName) {
        return !head.dropped(field) && FieldLines.isNamed(lowerCaseName, head, field);
    }

    /** A client may send several Cookie fields, as over HTTP/2. */
    static long cookie(RequestHead head, byte[] name) {
        for (int field = 0; field < head.fieldCount(); field++) {
            if (passedOn(head, field, COOKIE)) {
                long found = pair(head.bytes(), head.valueStart(field), head.valueEnd(field), name, (byte) ';');
                if (found != MISSING) {
                    return found;
                }
            }
        }
        return MISSING;
    }

    static long query(RequestHead head, byte[] name) {
        int mark = head.pathEnd();
        int end = head.requestTargetEnd();
        return mark < end ? pair(head.bytes(), mark + 1, end, name, (byte) '&') : MISSING;
    }

    /** The value that the field at {@code field} of an answer gives to the cookie {@code name}, as clients send it back. */
    static long givenCookie(Head answer, int field, byte[] name) {
        if (!passedOn(answer, field, SET_COOKIE)) {
            return MISSING;
        }
        byte[] bytes = answer.bytes();
        int end = Octets.indexOf(';', bytes, answer.valueStart(field), answer.valueEnd(field));
        int equals = Octets.indexOf('=', bytes, answer.valueStart(field), end);
        int nameEnd = beforeSpaces(bytes, answer.valueStart(field), equals);
        int nameStart = nameEnd - name.length;
        boolean same = equals < end && nameStart == answer.valueStart(field) && begins(bytes, nameStart, name);
        return same ? range(afterSpaces(bytes, equals + 1, end), beforeSpaces(bytes, equals + 1, end)) : MISSING;
    }

    /** Where the value of the first pair with {@code name} stands; spaces before a name are no part of it. */
    private static long pair(byte[] bytes, int start, int end, byte[] name, byte separator) {
        int at = start;
        while (at < end) {
            at = afterSpaces(bytes, at, end);
            int next = Octets.indexOf(separator, bytes, at, end);
            int valueStart = at + name.length + 1;
            if (valueStart < next && bytes[valueStart - 1] == '=' && begins(bytes, at, name)) {
                return range(valueStart, next);
            }
            at = next + 1;
        }
        return MISSING;
    }

    /** The first offset from {@code from} on that holds no space, at most {@code end}. */
    static int afterSpaces(byte[] bytes, int from, int end) {
        int at = from;
        while (at < end && bytes[at] == ' ') {
            at++;
        }
        return at;
    }

    private static int beforeSpaces(byte[] bytes, int from, int end) {
        int at = end;
        while (at > from && bytes[at - 1] == ' ') {
            at--;
        }
        return at;
    }

    /** Whether {@code name} stands at {@code at}, before the end of the array. */
    static boolean begins(byte[] bytes, int at, byte[] name) {
        for (int i = 0; i < name.length; i++) {
            if (bytes[at + i] != name[i]) {
                return false;
            }
        }
        return true;
    }
}
