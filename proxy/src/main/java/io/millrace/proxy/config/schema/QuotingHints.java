package io.millrace.proxy.config.schema;

import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Explains the YAML syntax errors that come from a value without the quotes or the space that it needs. */
@NullMarked
final class QuotingHints {

    private record Hint(Pattern line, String text) {
        Hint(String regex, String text) {
            this(Pattern.compile(regex), text);
        }
    }

    private static final int MAX_LINE = 4096;
    private static final List<Hint> HINTS = List.of(
            new Hint("^\\s*```", "delete this line, which is Markdown"),
            new Hint("(^|[\\s,\\[])\\[[0-9A-Fa-f]*:[0-9A-Fa-f:.]*]:", "an IPv6 address needs quotes: \"[::1]:8080\""),
            new Hint(
                    "[\\s,\\[]\\*([:.\\s,]|$)", "a value that starts with * needs quotes: \"*:80\", \"*.example.com\""),
            new Hint("[\\s,\\[][^\\s\"',\\[]*\\$\\{", "a variable inside [ ] or { } needs quotes: \"${PORT}\""),
            new Hint("([\\s,]|\\s\\[):[0-9:]", "a value that starts with : needs quotes: \":80\", \"::1\""),
            new Hint("\\[[^\"'{]*[./*]\\{", "a pattern with { } inside [ ] needs quotes: \"sites/*.{yaml,yml}\""),
            new Hint("regex: [^\\s\"']*\\[", "an expression with [ ] needs quotes: '[.]css$'"),
            new Hint(":\\s+%", "a value that starts with % needs quotes: '%{client}'"),
            new Hint("^[\\s-]*+[a-z-]++:[^\\s]", "a key needs a space after its colon"));

    private QuotingHints() {}

    /** The hint for a line, in parentheses after a space; empty if none applies. */
    static String forLine(String line) {
        String start = line.substring(0, Math.min(line.length(), MAX_LINE));
        return HINTS.stream()
                .filter(hint -> hint.line().matcher(start).find())
                .map(hint -> " (" + hint.text() + ")")
                .findFirst()
                .orElse("");
    }
}
