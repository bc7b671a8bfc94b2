package io.millrace.proxy.traffic.policy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.policy.ValueMatch;
import io.millrace.proxy.traffic.wire.Octets;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the value of a header or query parameter must be like. Immutable; only an expression allocates. */
@NullMarked
final class ValueCondition {
    private final @Nullable Texts values;
    private final @Nullable Pattern regex;
    private final boolean items;

    /** @param hasNoCase whether the protocol says that the case of this value does not matter */
    ValueCondition(ValueMatch match, boolean hasNoCase) {
        List<String> bytes = match.values().stream()
                .map(text -> new String(text.getBytes(UTF_8), ISO_8859_1))
                .toList();
        this.values = bytes.isEmpty() ? null : new Texts(bytes, match.part(), hasNoCase || match.ignoreCase());
        this.regex = match.regex();
        this.items = match.items();
    }

    boolean passes(byte[] bytes, int start, int end) {
        if (!items) {
            return passesWhole(bytes, start, end);
        }
        int from = start;
        while (from <= end) {
            int comma = Octets.indexOfUnquoted(',', bytes, from, end);
            int to = comma;
            while (from < to && isSpace(bytes[from])) {
                from++;
            }
            while (from < to && isSpace(bytes[to - 1])) {
                to--;
            }
            if (passesWhole(bytes, from, to)) {
                return true;
            }
            from = comma + 1;
        }
        return false;
    }

    private static boolean isSpace(byte octet) {
        return octet == ' ' || octet == '\t';
    }

    private boolean passesWhole(byte[] bytes, int start, int end) {
        return (values == null || values.matches(bytes, start, end))
                && (regex == null
                        || regex.matcher(new String(bytes, start, end - start, ISO_8859_1))
                                .find());
    }
}
