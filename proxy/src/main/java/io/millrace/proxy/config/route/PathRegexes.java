package io.millrace.proxy.config.route;

import com.google.re2j.Pattern;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.regex.Matcher;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** What the text of a {@code path-regex} shows about the paths that it matches. Unusual syntax shows nothing. */
@NullMarked
public final class PathRegexes {

    private static final int MAX_EXAMPLE = 128;
    private static final int MAX_SAMPLES = 64;
    private static final String NOT_OPTIONAL = "(?![?*{])";
    private static final java.util.regex.Pattern STEM =
            java.util.regex.Pattern.compile("\\^((?:(?:[\\w/~%-]|\\\\[./-])" + NOT_OPTIONAL + ")++)");
    private static final java.util.regex.Pattern IMPOSSIBLE =
            java.util.regex.Pattern.compile("(?:^\\^[A-Za-z0-9]| |(?<!\\\\)\\\\\\?)" + NOT_OPTIONAL);

    private PathRegexes() {}

    /** One path that the expression matches, or none if its first alternatives do not spell one. */
    public static List<String> examples(Pattern regex) {
        return example(regex, 0);
    }

    /** Paths that it matches, from each of its alternatives and with different characters where it has a choice. */
    public static List<String> samples(Pattern regex) {
        long alternatives = 1 + regex.pattern().chars().filter(c -> c == '|').count();
        return IntStream.rangeClosed(0, (int) Math.min(alternatives, MAX_SAMPLES))
                .boxed()
                .flatMap(choice -> example(regex, choice).stream())
                .distinct()
                .toList();
    }

    private static List<String> example(Pattern regex, int choice) {
        String text = text(new ArrayDeque<>(RegexTokens.of(regex.pattern())), choice);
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
        String text = regex.pattern().replaceAll("(?<!\\\\)" + RegexTokens.CLASS, ".");
        return !text.matches(".*(?:\\||\\)[?*{]).*") && IMPOSSIBLE.matcher(text).find();
    }

    /** Takes the tokens up to the end of the group. Of its alternatives, it spells the chosen one or the last. */
    private static String text(Deque<String> tokens, int choice) {
        List<String> alternatives = new ArrayList<>();
        StringBuilder text = new StringBuilder();
        for (String token = tokens.poll(); token != null && !token.equals(")"); token = tokens.poll()) {
            if (token.equals("|")) {
                alternatives.add(text.toString());
                text.setLength(0);
            } else if (RegexTokens.opensGroup(token)) {
                text.append(text(tokens, choice));
            } else if (RegexTokens.isCount(token) && !text.isEmpty()) {
                int count = Integer.parseInt(token.substring(1).split("[,}]", -1)[0]);
                text.append(text.substring(text.length() - 1).repeat(Math.max(0, count - 1)));
            } else {
                text.append(character(token, choice == 0));
            }
        }
        return choice < alternatives.size() ? alternatives.get(choice) : text.toString();
    }

    /** One of two characters that the token may match; nothing for an operator. */
    private static String character(String token, boolean first) {
        if (token.equals(".") || token.startsWith("[^") || token.matches("\\\\[wDS]")) {
            return first ? "x" : "y";
        }
        if (token.startsWith("[") || token.startsWith("\\")) {
            String start = token.replaceFirst(first ? "^\\[" : "^\\[(?:\\w-(?=\\w))?", "");
            return start.startsWith("\\d") ? first ? "1" : "2" : start.replaceFirst("^\\\\[bAz]$|^\\\\?(.).*", "$1");
        }
        return token.startsWith("(") || "^$*+?".contains(token) ? "" : token;
    }
}
