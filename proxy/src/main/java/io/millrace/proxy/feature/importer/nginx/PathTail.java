package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.feature.importer.nginx.NginxText.Group;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A rewritten path that ends as the client's does, so that a test of it can be put to the client's path.
 *
 * @param start the fixed text before the tail
 * @param before an anchored expression for what precedes the tail in the client's path. It can end in only one place
 * @param groups how many groups that expression has
 */
@NullMarked
record PathTail(String start, String before, int groups) {

    private static final Pattern FORM = Pattern.compile("(\\^.*)\\((?:\\?P<\\w+>)?(/?)\\.[*+]\\)\\$?");
    private static final Pattern LAST_SEGMENT = Pattern.compile(".*/" + Pcre.LITERAL + "*+");

    /** Null unless the text has this form. */
    static @Nullable PathTail of(NginxText text) {
        String prefix = text.replacedPrefix();
        if (prefix != null) {
            return prefix.isEmpty()
                    ? new PathTail(text.start() + "/", "^/", 0)
                    : new PathTail(text.start(), "^" + Pcre.quote(prefix), 0);
        }
        if (text.afterStart().size() != 1 || !(text.afterStart().get(0) instanceof Group group)) {
            return null;
        }
        Matcher form = FORM.matcher(group.regex());
        if (!form.matches()) {
            return null;
        }
        String before = form.group(1) + form.group(2);
        var compiled = Pcre.compile(before);
        return compiled != null && compiled.groupCount() + 1 == group.number() && endsInOnePlace(before)
                ? new PathTail(text.start() + form.group(2), before, compiled.groupCount())
                : null;
    }

    /** True if every match has the same number of slashes, and fixed text after the last. */
    private static boolean endsInOnePlace(String regex) {
        int depth = 0;
        String previous = "";
        for (String token : Pcre.tokens(regex)) {
            depth += token.equals("(") ? 1 : token.equals(")") ? -1 : 0;
            boolean isSet = token.length() > 1 || token.equals(".");
            var set = isSet ? Pcre.compile(token) : null;
            if ((isSet && (set == null || set.matches("/")))
                    || token.equals(depth > 0 ? "/" : "|")
                    || (previous.equals("/") && "?*+{".contains(token))) {
                return false;
            }
            previous = token;
        }
        return LAST_SEGMENT.matcher(regex).matches();
    }

    /** What follows a prefix that the rewritten path is known to have. */
    NginxText after(String prefix) {
        return NginxText.of(new Group(before + Pcre.quote(prefix.substring(start.length())) + "(.*)", groups + 1));
    }

    /** The same test for the client's path, with its groups after {@link #groups} others; null if there is none. */
    @Nullable
    TextPattern onClientPath(TextPattern pattern) {
        if (pattern.isFinite()) {
            return TextPattern.regex(
                    before
                            + pattern.values().stream()
                                    .filter(value -> value.startsWith(start))
                                    .map(value -> Pcre.quote(value.substring(start.length())))
                                    .collect(Collectors.joining("|", "(?:", ")$")),
                    false);
        }
        if (pattern.kind() != TextPattern.Kind.PREFIX && pattern.kind() != TextPattern.Kind.REGEX) {
            return null;
        }
        String regex = pattern.kind() == TextPattern.Kind.PREFIX ? "^" + Pcre.quote(pattern.value()) : pattern.value();
        String body = Pcre.withoutFlag(regex);
        String rest = !body.startsWith("^")
                ? anywhere(body)
                : Pcre.head(body).startsWith(start)
                        ? Pcre.quote(Pcre.head(body).substring(start.length())) + Pcre.tail(body)
                        : null;
        return rest == null || Pcre.hasAlternatives(body)
                ? null
                : TextPattern.regex(before + (Pcre.ignoresCase(regex) ? "(?i:" + rest + ")" : rest), false);
    }

    /** For an expression without an anchor; null if a match could begin in the start, other than at its last slash. */
    private @Nullable String anywhere(String body) {
        String head = Pcre.head("^" + body);
        for (int i = 0; i < start.length() - 1; i++) {
            if (start.regionMatches(true, i, head, 0, Math.min(head.length(), start.length() - i))) {
                return null;
            }
        }
        if (head.isEmpty() || !start.endsWith("/")) {
            return null;
        }
        return head.startsWith("/") ? "(?s:.*?/)??" + body.substring(1) : "(?s:.*?)" + body;
    }
}
