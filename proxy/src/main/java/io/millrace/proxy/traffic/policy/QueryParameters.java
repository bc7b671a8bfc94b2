package io.millrace.proxy.traffic.policy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.traffic.wire.Octets;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Reads the query of a request as backends do: names and values are percent-decoded, and + is a space. */
@NullMarked
public final class QueryParameters {

    private QueryParameters() {}

    /** The values of all parameters with this name, one character for each byte. Without {@code =} the value is empty. */
    public static List<String> values(RequestHead head, String name) {
        byte[] bytes = head.bytes();
        List<String> values = new ArrayList<>();
        int queryEnd = head.targetEnd();
        for (int start = head.pathEnd() + 1; start < queryEnd; ) {
            int end = Octets.indexOf('&', bytes, start, queryEnd);
            int equals = Octets.indexOf('=', bytes, start, end);
            if (equals - start >= name.length() && decode(bytes, start, equals).equals(name)) {
                values.add(decode(bytes, Math.min(equals + 1, end), end));
            }
            start = end + 1;
        }
        return values;
    }

    /** A malformed escape stays as it is. */
    public static String decode(byte[] bytes, int start, int end) {
        byte[] decoded = new byte[end - start];
        int length = 0;
        int at = start;
        while (at < end) {
            int octet = bytes[at] == '%' && end - at > 2
                    ? Character.digit(bytes[at + 1], 16) << 4 | Character.digit(bytes[at + 2], 16)
                    : -1;
            if (octet >= 0) {
                decoded[length++] = (byte) octet;
                at += 3;
            } else {
                decoded[length++] = bytes[at] == '+' ? (byte) ' ' : bytes[at];
                at++;
            }
        }
        return new String(decoded, 0, length, ISO_8859_1);
    }
}
