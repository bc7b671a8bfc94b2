package io.millrace.proxy.config.foreign;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.value.RegexType;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Converts nginx's regular expressions to RE2, and recognises their simple forms. */
@NullMarked
public final class Pcre {

    /** One character that stands for itself. */
    public static final String LITERAL = "(?:[^\\\\^$.|?*+()\\[\\]{}]|\\\\[^A-Za-z0-9])";

    private static final String IGNORE_CASE = "(?i)";
    private static final java.util.regex.Pattern HEAD =
            java.util.regex.Pattern.compile("\\^(?:" + LITERAL + "(?![?*+{]))*+");
    private static final java.util.regex.Pattern SUFFIXES =
            java.util.regex.Pattern.compile("(?:\\^?\\.\\*)?\\\\\\.(?:(\\w+)|\\((?:\\?:)?((?:\\w\\??|\\|)++)\\))\\$");

    private static final java.util.regex.Pattern TOKEN =
            java.util.regex.Pattern.compile("\\\\.|\\[\\^?]?(?:\\[:\\w+:]|\\\\.|[^]])*+]|.");

    private Pcre() {}

    /** The expression in RE2 syntax; null if Millrace would refuse it. */
    public static @Nullable String convert(String pcre, boolean ignoreCase) {
        String regex = (ignoreCase ? IGNORE_CASE : "")
                + pcre.replaceAll("(?<!\\\\)\\(\\?[<']([A-Za-z_]\\w*)[>']", "(?P<$1>")
                        .replaceAll("(?<!\\\\)\\\\Z", "\\$")
                        .replaceAll("(?<!\\\\)\\\\([/_])", "$1");
        // To PCRE, \v is any vertical white space.
        return regex.contains("\\v") || compile(regex) == null ? null : regex;
    }

    public static @Nullable Pattern compile(String regex) {
        try {
            return regex.matches("[ -~]{1,1024}") && !regex.contains("${")
                    ? RegexType.of("").ofText(regex)
                    : null;
        } catch (IllegalArgumentException refused) {
            return null;
        }
    }

    public static String quote(String text) {
        return text.replaceAll("[\\\\^$.|?*+()\\[\\]{}]", "\\\\$0");
    }

    /** An expression that matches at the start of every text but these. */
    public static String noneOf(List<String> texts) {
        Map<String, List<String>> rests = new LinkedHashMap<>();
        texts.stream()
                .filter(text -> !text.isEmpty())
                .forEach(text -> rests.computeIfAbsent(
                                quote(text.substring(0, 1)).replace("-", "\\-"), first -> new ArrayList<>())
                        .add(text.substring(1)));
        List<String> choices = new ArrayList<>(texts.contains("") ? List.of() : List.of("$"));
        choices.add(rests.isEmpty() ? "." : "[^" + String.join("", rests.keySet()) + "]");
        rests.forEach((first, rest) -> choices.add(first + noneOf(rest)));
        return "(?:" + String.join("|", choices) + ")";
    }

    /** The escapes, character classes and other characters of an expression. */
    public static List<String> tokens(String regex) {
        return TOKEN.matcher(regex).results().map(MatchResult::group).toList();
    }

    public static String unquote(String literals) {
        return literals.replaceAll("\\\\(.)", "$1");
    }

    /** The text that every match of an anchored expression starts with. */
    public static String head(String regex) {
        int end = headEnd(regex);
        return end == 0 ? "" : unquote(regex.substring(1, end));
    }

    /** What follows the {@link #head}; the whole expression if it is not anchored. */
    public static String tail(String regex) {
        return regex.substring(headEnd(regex));
    }

    public static boolean isAnchored(String regex) {
        return headEnd(withoutFlag(regex)) > 0;
    }

    public static boolean ignoresCase(String regex) {
        return regex.startsWith(IGNORE_CASE);
    }

    /** The file name extensions that are all that the expression looks for, with their dots; otherwise none. */
    public static List<String> suffixes(String regex) {
        Matcher form = SUFFIXES.matcher(withoutFlag(regex));
        if (!form.matches()) {
            return List.of();
        }
        List<String> suffixes = new ArrayList<>();
        for (String item :
                Objects.requireNonNullElse(form.group(1), form.group(2)).split("\\|", -1)) {
            if (item.indexOf('?') != item.lastIndexOf('?')) {
                return List.of();
            }
            suffixes.add("." + item.replaceFirst(".\\?", ""));
            suffixes.add("." + item.replace("?", ""));
        }
        return suffixes.stream().distinct().toList();
    }

    /** Whether a text that matches still does with anything appended. */
    public static boolean ignoresRest(String regex) {
        return !regex.replaceFirst("(?<!\\\\)\\.[*+]\\)?\\$$", "").matches(".*(?:\\$|\\\\[bBz]).*");
    }

    /** The expression extended to the whole path, because nginx replaces all of it and Millrace only the match. */
    public static String spanning(String regex) {
        String body = withoutFlag(regex);
        boolean open = !body.matches(".*(?<!\\\\)(?:\\$|\\.[*+]\\)?)");
        String whole = hasAlternatives(body)
                ? "^.*?(?:" + body + ").*"
                : (body.matches("\\^.*|\\(?\\.[*+].*") ? "" : "^.*?") + body + (open ? ".*" : "");
        return (ignoresCase(regex) ? IGNORE_CASE : "") + whole;
    }

    public static String withoutFlag(String regex) {
        return ignoresCase(regex) ? regex.substring(IGNORE_CASE.length()) : regex;
    }

    private static int headEnd(String regex) {
        Matcher head = HEAD.matcher(regex);
        return head.lookingAt() && !hasAlternatives(regex) ? head.end() : 0;
    }

    /** Whether the expression has a | outside all groups. */
    public static boolean hasAlternatives(String regex) {
        int depth = 0;
        for (char next : regex.replaceAll("\\\\.", "x")
                .replaceAll("\\[\\^?]?[^]]*]", "x")
                .toCharArray()) {
            depth += next == '(' ? 1 : next == ')' ? -1 : 0;
            if (next == '|' && depth <= 0) {
                return true;
            }
        }
        return false;
    }
}
