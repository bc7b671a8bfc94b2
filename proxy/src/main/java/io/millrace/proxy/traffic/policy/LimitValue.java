package io.millrace.proxy.traffic.policy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.traffic.policy.LimitKey.By;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Octets;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The header, cookie or query parameter that a limit counts by, as a hash. Immutable.
 *
 * <p>Spellings that backends read as the same value have the same hash. A request with no value, an empty one or
 * several has no key: backends disagree on which of several counts.
 */
@NullMarked
final class LimitValue {
    static final long NONE = 0;

    private static final HeaderName COOKIE = HeaderName.of("Cookie");

    private final By by;
    private final String name;
    private final byte[] nameBytes;
    private final HeaderName header;

    LimitValue(By by, String name) {
        this.by = by;
        this.nameBytes = name.getBytes(ISO_8859_1);
        this.name = QueryParameters.decode(nameBytes, 0, nameBytes.length);
        this.header = by == By.HEADER ? HeaderName.of(name) : COOKIE;
    }

    long of(RequestHead head) {
        if (by == By.QUERY) {
            List<String> values = QueryParameters.values(head, name);
            return values.size() == 1 ? hash(values.get(0)) : NONE;
        }
        byte[] bytes = head.bytes();
        long key = NONE;
        int count = 0;
        for (int field = 0; field < head.fieldCount(); field++) {
            if (head.dropped(field) || !header.matchesAlias(head, field)) {
                continue;
            }
            int fieldEnd = head.valueEnd(field);
            if (by == By.HEADER) {
                // An alias such as X.Key is the header for some backends only.
                count += header.matches(head, field) ? 1 : 2;
                key = hash(bytes, head.valueStart(field), fieldEnd);
                continue;
            }
            for (int start = head.valueStart(field); start < fieldEnd; ) {
                int end = Octets.indexOf(';', bytes, start, fieldEnd);
                int equals = Octets.indexOf('=', bytes, start, end);
                int nameStart = skipPadding(bytes, start, equals);
                if (Arrays.equals(
                        bytes, nameStart, trimPadding(bytes, nameStart, equals), nameBytes, 0, nameBytes.length)) {
                    count++;
                    key = cookieHash(bytes, Math.min(equals + 1, end), end);
                }
                start = end + 1;
            }
        }
        return count == 1 ? key : NONE;
    }

    static long ofClaim(@Nullable String value) {
        return value == null ? NONE : hash(value);
    }

    private static long cookieHash(byte[] bytes, int from, int to) {
        int start = skipPadding(bytes, from, to);
        int end = trimPadding(bytes, start, to);
        boolean encoded = Octets.indexOf('%', bytes, start, end) < end || Octets.indexOf('+', bytes, start, end) < end;
        // Backends disagree on whether + is a space here.
        return encoded ? hash(QueryParameters.decode(bytes, start, end).replace('+', ' ')) : hash(bytes, start, end);
    }

    private static int skipPadding(byte[] bytes, int from, int to) {
        int at = from;
        while (at < to && isPadding(bytes[at])) {
            at++;
        }
        return at;
    }

    private static int trimPadding(byte[] bytes, int from, int to) {
        int at = to;
        while (at > from && isPadding(bytes[at - 1])) {
            at--;
        }
        return at;
    }

    private static boolean isPadding(byte octet) {
        return octet == ' ' || octet == '\t' || octet == '"';
    }

    private static long hash(String value) {
        return value.isEmpty() ? NONE : HashKey.of(value);
    }

    private static long hash(byte[] bytes, int start, int end) {
        return start == end ? NONE : HashKey.of(bytes, start, end);
    }
}
