package io.millrace.proxy.config.route;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Splits a valid RE2 expression into flags, parentheses, classes, escapes, operators and single characters. */
@NullMarked
public final class RegexTokens {

    static final String CLASS = "\\[\\^?+]?+(?:\\[:\\^?[a-z]+:]|\\\\.|[^]])*+]";

    private static final String FLAGS = "\\(\\?[a-zU-]*\\)";
    private static final String GROUP = "\\((?:\\?(?:P?<\\w+>|[a-zU-]*:))?";
    private static final String COUNT = "\\{(?:0|[1-9][0-9]{0,3})(?:,(?:0|[1-9][0-9]{0,3})?)?}";
    private static final String ESCAPE = "\\\\(?:Q.*?(?:\\\\E|$)|[pP]\\{[^}]*}|[pP].|x..|[0-7]{1,3}|.)";
    private static final Pattern TOKEN = Pattern.compile(String.join("|", FLAGS, GROUP, CLASS, COUNT, ESCAPE, "."));

    private RegexTokens() {}

    public static List<String> of(String regex) {
        return TOKEN.matcher(regex).results().map(MatchResult::group).toList();
    }

    /** Such as {@code (?i)}. */
    public static boolean isFlags(String token) {
        return token.startsWith("(") && token.endsWith(")");
    }

    public static boolean opensGroup(String token) {
        return token.startsWith("(") && !token.endsWith(")");
    }

    /** Such as <code>{2,5}</code>. */
    public static boolean isCount(String token) {
        return token.length() > 1 && token.startsWith("{");
    }
}
