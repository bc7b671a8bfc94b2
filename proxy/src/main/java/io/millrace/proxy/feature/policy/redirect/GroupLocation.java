package io.millrace.proxy.feature.policy.redirect;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.millrace.proxy.config.value.LogPart;
import io.millrace.proxy.config.value.ValueTemplate;
import io.millrace.proxy.traffic.policy.Escaping;
import io.millrace.proxy.traffic.policy.PathChange;
import io.millrace.proxy.traffic.policy.PathGroups;
import io.millrace.proxy.traffic.policy.TextBuffer;
import io.millrace.proxy.traffic.route.PathView;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * A location whose variables are filled in, and that still needs the groups of {@code redirect.regex}. They are empty if
 * the expression is not found.
 *
 * @param url has a control character for each group. No variable can bring one, since URLs escape them
 */
@NullMarked
record GroupLocation(String url, Pattern regex, PathView form) implements PathChange {
    private static final char GROUP_0 = 0x10;
    private static final Pattern REFERENCE = Pattern.compile("[$]([0-9$])");
    private static final Pattern ORIGIN = Pattern.compile("^(?:[A-Za-z][A-Za-z0-9+.-]*:)?//[^/?#\\x10-\\x19]+");

    /** The location with its references marked. */
    static ValueTemplate marked(ValueTemplate location) {
        return new ValueTemplate(
                location.text(),
                location.parts().stream()
                        .map(part -> part instanceof LogPart.Literal text ? marked(text) : part)
                        .toList());
    }

    private static LogPart marked(LogPart.Literal literal) {
        StringBuilder text = new StringBuilder();
        int end = 0;
        for (Matcher reference = REFERENCE.matcher(literal.text()); reference.find(); end = reference.end()) {
            char name = Objects.requireNonNull(reference.group(1)).charAt(0);
            text.append(literal.text(), end, reference.start())
                    .append(name == '$' ? name : (char) (GROUP_0 + name - '0'));
        }
        return new LogPart.Literal(text + literal.text().substring(end));
    }

    /** The highest group that a location names; -1 for none. */
    static int highestGroup(ValueTemplate location) {
        return marked(location).parts().stream()
                .filter(LogPart.Literal.class::isInstance)
                .flatMapToInt(part -> ((LogPart.Literal) part).text().chars())
                .filter(character -> character < ' ')
                .map(character -> character - GROUP_0)
                .max()
                .orElse(-1);
    }

    @Override
    public boolean write(byte[] path, int from, int to, TextBuffer out) {
        PathGroups groups = PathGroups.find(regex, form, path, from, to);
        Matcher origin = ORIGIN.matcher(url);
        int originEnd = origin.find() ? origin.end() : 0;
        TextBuffer rest = new TextBuffer();
        boolean inQuery = false;
        for (int i = originEnd; i < url.length(); i++) {
            char character = url.charAt(i);
            inQuery |= character == '?';
            if (character >= ' ') {
                rest.add(character);
            } else if (groups != null) {
                int group = character - GROUP_0;
                (inQuery ? Escaping.PATH_IN_QUERY : Escaping.NONE)
                        .write(path, groups.start(group), groups.end(group), rest);
            }
        }
        out.add(url.substring(0, originEnd));
        // A group must not extend the host.
        if (originEnd > 0 && rest.length() > 0 && "/?#".indexOf(rest.bytes()[0]) < 0) {
            out.add('/');
        }
        Escaping.URL.write(rest.bytes(), 0, rest.length(), out);
        return true;
    }
}
