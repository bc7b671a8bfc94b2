package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Split;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A value such as {@code $request_method:$http_accept}, by which a map tests two things at once.
 *
 * @param left the method or a word, and so without a colon
 */
@NullMarked
record JoinedText(NginxText left, NginxText right) {

    /** An anchored expression that cannot match a colon. */
    private static final String WORDS = "\\^(?:\\(\\?:|[\\w()|-])*+";

    /** Null unless the text has this form. */
    static @Nullable JoinedText of(NginxText text) {
        List<NginxText> parts = text.cut(':');
        NginxText left = parts.get(0);
        return parts.size() == 2
                        && text.constant() == null
                        && (left.variable().equals("request_method")
                                || Objects.requireNonNullElse(left.constant(), "?")
                                        .matches("\\w*"))
                ? new JoinedText(left, parts.get(1))
                : null;
    }

    /** Null if the pattern cannot be divided at the colon. */
    @Nullable
    Split split(RequestFlow flow, TextPattern pattern, Directive directive) {
        if (pattern.kind() == TextPattern.Kind.EQUALS) {
            Split others = new Split();
            others.yes().add(flow);
            for (String value : pattern.values()) {
                List<String> halves = List.of(value.split(":", 2));
                if (halves.size() == 2) {
                    others = others.and(each -> both(
                                    each,
                                    TextPattern.oneOf(halves.subList(0, 1), pattern.ignoreCase()),
                                    TextPattern.oneOf(halves.subList(1, 2), pattern.ignoreCase()),
                                    directive)
                            .negated());
                }
            }
            return others.negated();
        }
        String regex = Pcre.withoutFlag(pattern.value());
        String rest = regex.replaceFirst("^" + WORDS, "");
        if (rest.equals(regex) || Pcre.hasAlternatives(regex) || !rest.matches("|\\.\\*:?|:(?![?*+{]).*")) {
            return null;
        }
        boolean ignoreCase = Pcre.ignoresCase(pattern.value());
        boolean hasRight = rest.startsWith(":");
        TextPattern first = TextPattern.regex(
                regex.substring(0, regex.length() - rest.length()) + (hasRight ? "$" : ""), ignoreCase);
        TextPattern second = TextPattern.regex("^" + (hasRight ? rest.substring(1) : ""), ignoreCase);
        return first == null || second == null ? null : both(flow, first, second, directive);
    }

    private Split both(RequestFlow flow, TextPattern first, TextPattern second, Directive directive) {
        Split split = first.acceptsAllFrom("")
                ? flow.split(List.of(), List.of())
                : TextTests.split(flow, left, first, directive);
        return second.acceptsAllFrom("") ? split : split.and(each -> TextTests.split(each, right, second, directive));
    }
}
