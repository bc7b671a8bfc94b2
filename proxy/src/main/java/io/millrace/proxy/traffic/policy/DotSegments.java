package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.traffic.wire.Octets;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** Finds and resolves {@code .} and {@code ..} in a path that starts with a slash, and keeps all its escapes. */
@NullMarked
public final class DotSegments {

    private DotSegments() {}

    /** Whether the path has a dot segment (RFC 3986 section 5.2.4), also one written with {@code %2e}. */
    static boolean occur(byte[] path, int from, int to) {
        for (int at = from; at < to; at++) {
            if (path[at] == '/' && dots(path, at + 1, Octets.indexOf('/', path, at + 1, to)) > 0) {
                return true;
            }
        }
        return false;
    }

    /** The path without dot segments. {@code ..} at the root stays there. */
    public static byte[] remove(byte[] path, int from, int to) {
        byte[] out = new byte[to - from];
        int length = 0;
        int at = from;
        while (at < to) {
            int end = Octets.indexOf('/', path, at + 1, to);
            int dots = dots(path, at + 1, end);
            if (dots == 0) {
                System.arraycopy(path, at, out, length, end - at);
                length += end - at;
            } else {
                while (dots == 2 && length > 0) {
                    length--;
                    if (out[length] == '/') {
                        break;
                    }
                }
                if (end == to) {
                    out[length++] = '/';
                }
            }
            at = end;
        }
        return Arrays.copyOf(out, length);
    }

    /**
     * Whether any backend could read a segment as {@code ..}: one that takes {@code %2F}, a backslash or {@code %5C} for
     * a slash, or that ignores parameters after a semicolon.
     */
    public static boolean mayClimb(byte[] path, int from, int to) {
        // The dots at the start of the segment; -1 once it has anything else.
        int dots = 0;
        for (int at = from; at < to; at += width(path, at, to)) {
            int octet = octet(path, at, to);
            boolean separator = octet == '/' || octet == '\\';
            if (dots == 2 && (separator || octet == ';' || octet == 0)) {
                return true;
            }
            dots = separator ? 0 : octet == '.' && dots >= 0 ? dots + 1 : -1;
        }
        return dots == 2;
    }

    /** 1 for {@code .}, 2 for {@code ..}, else 0. */
    private static int dots(byte[] path, int from, int to) {
        int dots = 0;
        for (int at = from; at < to; at += width(path, at, to)) {
            if (octet(path, at, to) != '.' || ++dots > 2) {
                return 0;
            }
        }
        return dots;
    }

    /** The length of the character or escape at this offset. */
    public static int width(byte[] path, int at, int to) {
        return path[at] == '%' && to - at > 2 ? 3 : 1;
    }

    /** The character at this offset, decoded if it is an escape. */
    public static int octet(byte[] path, int at, int to) {
        return width(path, at, to) == 1
                ? path[at]
                : Character.digit(path[at + 1], 16) << 4 | Character.digit(path[at + 2], 16);
    }
}
