package io.millrace.proxy.config.route;

import com.google.re2j.Pattern;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** What the text of a {@code path-regex} shows about the paths that it matches. Unusual syntax shows nothing. */
@NullMarked
public final class PathRegexes {

    private static final int MAX_EXAMPLE = 128;
    private static final String CLASS = "\\[\\^?(?:\\[:[a-z]+:]|\\\\.|[^]])++]";
    private static final String NOT_OPTIONAL = "(?![?*{])";
    private static final java.util.regex.Pattern TOKEN = java.util.regex.Pattern.compile(
            "\\(\\?[a-zU-]*\\)|\\((?:\\?(?:P?<\\w+>|[a-zU-]*:))?|" + CLASS + "|\\{[0-9]{1,3}(?:,[0-9]*)?}|\\\\.|.");
    private static final java.util.regex.Pattern STEM =
            java.util.regex.Pattern.compile("\\^((?:(?:[\\w/~%-]|\\\\[./-])" + NOT_OPTIONAL + ")++)");
    private static final java.util.regex.Pattern IMPOSSIBLE =
            java.util.regex.Pattern.compile("(?:^\\^[A-Za-z0-9]| |(?<!\\\\)\\\\\\?)" + NOT_OPTIONAL);

    private PathRegexes() {}

    /** One path that the expression matches, or none if its first alternatives do not spell one. */
    public static List<String> examples(Pattern regex) {
        String text = firstAlternatives(regex.pattern());
        return Stream.of(RouteEntry.withoutLastSlash(text), text, "/x" + text, "/" + text)
                .flatMap(path -> path.endsWith(".") ? Stream.of(path + "x") : Stream.of(path))
                .filter(path -> path.startsWith("/")
                        && path.length() <= MAX_EXAMPLE
                        && regex.matcher(path).find())
                .limit(1)
                .toList();
    }

    /** What every path that it matches begins with. */
    static String stem(Pattern regex) {
        Matcher stem = STEM.matcher(regex.pattern());
        boolean known = !regex.pattern().contains("|")
                && stem.lookingAt()
                && stem.group(1).matches("\\\\?/.*");
        return known ? stem.group(1).replace("\\", "") : "/";
    }

    /** Whether it needs what no path has: a query, a space, or a start other than a slash. */
    static boolean matchesNoPath(Pattern regex) {
        String text = regex.pattern().replaceAll("(?<!\\\\)" + CLASS, ".");
        return !text.matches(".*(?:\\||\\)[?*{]).*") && IMPOSSIBLE.matcher(text).find();
    }

    private static String firstAlternatives(String regex) {
        StringBuilder text = new StringBuilder();
        // Above 0 inside a later alternative: one more than the groups that are open in it.
        int skipping = 0;
        for (String token :
                TOKEN.matcher(regex).results().map(MatchResult::group).toList()) {
            boolean opens = token.startsWith("(") && !token.endsWith(")");
            if (skipping > 0) {
                skipping += opens ? 1 : token.equals(")") ? -1 : 0;
            } else if (token.equals("|")) {
                skipping = 1;
            } else if (token.length() > 1 && token.startsWith("{") && !text.isEmpty()) {
                int count = Integer.parseInt(token.substring(1).split("[,}]", -1)[0]);
                text.append(text.substring(text.length() - 1).repeat(Math.max(0, count - 1)));
            } else {
                text.append(character(token));
            }
        }
        return text.toString();
    }

    /** A character that the token may match; nothing for an operator. */
    private static String character(String token) {
        if (token.equals(".") || token.startsWith("[^") || token.matches("\\\\[wDS]")) {
            return "x";
        }
        if (token.startsWith("[") || token.startsWith("\\")) {
            String first = token.replaceFirst("^\\[", "");
            return first.startsWith("\\d") ? "1" : first.replaceFirst("^\\\\[bAz]$|^\\\\?(.).*", "$1");
        }
        return token.startsWith("(") || "^$)*+?".contains(token) ? "" : token;
    }
}
