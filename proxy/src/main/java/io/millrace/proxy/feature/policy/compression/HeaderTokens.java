package io.millrace.proxy.feature.policy.compression;

import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.HeaderName;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Tests of header values that ignore case and allocate nothing. What is looked for must be in lower case. */
@NullMarked
final class HeaderTokens {

    private HeaderTokens() {}

    /** Whether any header with this name has {@code token} in its comma-separated list. */
    static boolean contains(Head head, HeaderName name, String token) {
        byte[] bytes = head.bytes();
        for (int field = 0; field < head.fieldCount(); field++) {
            if (head.dropped(field) || !name.matches(head, field)) {
                continue;
            }
            int end = head.valueEnd(field);
            int from = head.valueStart(field);
            while (from < end) {
                int to = tokenEnd(bytes, from, end, ',');
                if (to - from == token.length() && startsWith(bytes, from, token, 0, token.length())) {
                    return true;
                }
                from = to + 1;
            }
        }
        return false;
    }

    /** Whether the media type in header number {@code field} matches a pattern, which may have one {@code *}. */
    static boolean matchesType(Head head, int field, List<String> patterns) {
        byte[] bytes = head.bytes();
        int from = head.valueStart(field);
        int to = tokenEnd(bytes, from, head.valueEnd(field), ';');
        for (int i = 0; i < patterns.size(); i++) {
            if (matches(bytes, from, to, patterns.get(i))) {
                return true;
            }
        }
        return false;
    }

    private static boolean matches(byte[] bytes, int from, int to, String pattern) {
        int star = pattern.indexOf('*');
        if (star < 0) {
            return to - from == pattern.length() && startsWith(bytes, from, pattern, 0, pattern.length());
        }
        int suffix = pattern.length() - star - 1;
        return star == 0
                || (to - from >= star + suffix
                        && startsWith(bytes, from, pattern, 0, star)
                        && startsWith(bytes, to - suffix, pattern, star + 1, suffix));
    }

    private static int tokenEnd(byte[] bytes, int from, int end, char separator) {
        int at = from;
        while (at < end && bytes[at] != separator && bytes[at] != ' ' && bytes[at] != '\t') {
            at++;
        }
        return at;
    }

    private static boolean startsWith(byte[] bytes, int from, String text, int textFrom, int length) {
        for (int i = 0; i < length; i++) {
            if (Character.toLowerCase((char) bytes[from + i]) != text.charAt(textFrom + i)) {
                return false;
            }
        }
        return true;
    }
}
