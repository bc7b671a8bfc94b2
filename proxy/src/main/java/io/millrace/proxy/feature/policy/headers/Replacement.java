package io.millrace.proxy.feature.policy.headers;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.value.ValueTemplate;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * One rule under {@code replace}.
 *
 * @param to what takes the place of the first match
 */
@NullMarked
record Replacement(Pattern regex, List<Piece> to) {

    static final int NO_GROUP = -1;

    /** Text, and the number of the group that follows it. */
    record Piece(ValueTemplate text, int group) {}

    /** Splits at {@code $0} to {@code $9}. It precedes the variables, so that their values cannot name a group. */
    static List<Piece> parse(String to, ValueTemplate.Phase phase) throws Refused {
        List<Piece> pieces = new ArrayList<>();
        StringBuilder text = new StringBuilder();
        int at = 0;
        while (at < to.length()) {
            char next = to.charAt(at) == '$' && at + 1 < to.length() ? to.charAt(at + 1) : ' ';
            if (next >= '0' && next <= '9') {
                pieces.add(new Piece(ValueTemplate.parse(text.toString(), phase), next - '0'));
                text.setLength(0);
                at += 2;
            } else {
                text.append(to.charAt(at));
                at += next == '$' ? 2 : 1;
            }
        }
        pieces.add(new Piece(ValueTemplate.parse(text.toString(), phase), NO_GROUP));
        return List.copyOf(pieces);
    }
}
