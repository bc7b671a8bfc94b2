package io.millrace.proxy.traffic.route;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.StringJoiner;
import org.jspecify.annotations.NullMarked;

/** Recognizes hosts that a backend may take for another host. Case, the port and one final dot are no such spellings. */
@NullMarked
final class HostSpelling {
    private static final int IPV6_GROUPS = 8;

    private HostSpelling() {}

    /**
     * Whether {@code bytes[start, end)} is empty, a name of non-empty labels, or four decimal numbers. Other hosts that
     * end in a number, such as {@code 127.1} or {@code 0x7f000001}, are IPv4 addresses to URL parsers.
     */
    static boolean isRegular(byte[] bytes, int start, int end) {
        int last = end > start && bytes[end - 1] == '.' ? end - 1 : end;
        int labels = 0;
        int decimals = 0;
        boolean endsInNumber = false;
        for (int from = start, to = start; from <= last && start < end; from = ++to) {
            boolean digits = true;
            for (; to < last && bytes[to] != '.'; to++) {
                if (!NormalPath.isUnreserved(bytes[to])) {
                    return false;
                }
                digits &= bytes[to] >= '0' && bytes[to] <= '9';
            }
            if (to == from) {
                return false;
            }
            boolean leadingZero = bytes[from] == '0' && to - from > 1;
            labels++;
            decimals += digits && !leadingZero ? 1 : 0;
            endsInNumber = digits || (leadingZero && (bytes[from + 1] | 0x20) == 'x');
        }
        return !endsInNumber || (labels == 4 && decimals == 4);
    }

    /** The one spelling, with eight groups, of a valid IPv6 literal in brackets. */
    static String ipv6(String literal) {
        String[] halves = literal.substring(1, literal.length() - 1).split("::", -1);
        List<Integer> groups = groups(halves[0]);
        if (halves.length > 1) {
            List<Integer> tail = groups(halves[1]);
            groups.addAll(Collections.nCopies(Math.max(0, IPV6_GROUPS - groups.size() - tail.size()), 0));
            groups.addAll(tail);
        }
        StringJoiner text = new StringJoiner(":", "[", "]");
        groups.forEach(group -> text.add(Integer.toHexString(group)));
        return text.toString();
    }

    static byte[] ipv6(byte[] bytes, int start, int end) {
        return ipv6(new String(bytes, start, end - start, ISO_8859_1)).getBytes(ISO_8859_1);
    }

    private static List<Integer> groups(String text) {
        List<Integer> groups = new ArrayList<>();
        for (String group : text.split(":", -1)) {
            String[] octets = group.split("\\.", -1);
            if (octets.length > 1) {
                groups.add(Integer.parseInt(octets[0]) << 8 | Integer.parseInt(octets[1]));
                groups.add(Integer.parseInt(octets[2]) << 8 | Integer.parseInt(octets[3]));
            } else if (!group.isEmpty()) {
                groups.add(Integer.parseInt(group, 16));
            }
        }
        return groups;
    }
}
