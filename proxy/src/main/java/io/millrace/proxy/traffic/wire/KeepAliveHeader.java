package io.millrace.proxy.traffic.wire;

import org.jspecify.annotations.NullMarked;

/**
 * Reads the {@code timeout} and {@code max} parameters of a response's Keep-Alive headers, without allocating.
 *
 * <p>The header is only a hint, so any letter case, separator and quoting is accepted, and what follows the digits (a
 * fraction, a unit) is ignored. Of several values the smallest counts.
 */
@NullMarked
public final class KeepAliveHeader {

    /** The value of a parameter that is missing or has no digits. */
    public static final int UNLIMITED = Integer.MAX_VALUE;

    private static final byte[] TIMEOUT = Octets.ascii("timeout");
    private static final byte[] MAX = Octets.ascii("max");

    private KeepAliveHeader() {}

    /** How long the backend keeps an idle connection open. */
    public static int timeoutSeconds(ResponseHead head) {
        return smallest(head, TIMEOUT);
    }

    /** How many requests the backend accepts on the connection. */
    public static int maxRequests(ResponseHead head) {
        return smallest(head, MAX);
    }

    private static int smallest(Head head, byte[] name) {
        int smallest = UNLIMITED;
        for (int field = 0; field < head.fieldCount(); field++) {
            if (head.kind(field) == FieldName.KEEP_ALIVE) {
                smallest =
                        Math.min(smallest, smallest(head.bytes(), head.valueStart(field), head.valueEnd(field), name));
            }
        }
        return smallest;
    }

    private static int smallest(byte[] b, int from, int to, byte[] name) {
        int smallest = UNLIMITED;
        for (int p = from; p < to; p++) {
            boolean startsWord = p == from || !Octets.token(b[p - 1]);
            if (startsWord && Octets.startsAnyCase(name, b, p, to)) {
                smallest = Math.min(smallest, value(b, p + name.length, to));
            }
        }
        return smallest;
    }

    private static int value(byte[] b, int from, int to) {
        int p = from;
        while (p < to && (b[p] == '=' || b[p] == '"' || Octets.space(b[p]))) {
            p++;
        }
        int digitsStart = p;
        long value = 0;
        while (p < to && Octets.digit(b[p])) {
            value = Math.min(UNLIMITED, value * 10 + b[p++] - '0');
        }
        return p == digitsStart ? UNLIMITED : (int) value;
    }
}
