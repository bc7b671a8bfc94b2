package io.millrace.proxy.feature.kubernetes.ingress;

import com.google.re2j.PatternSyntaxException;
import io.millrace.proxy.config.foreign.Pcre;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** What is known of a path before any request arrives: its start, or all of it. */
@NullMarked
record KnownPath(String start, boolean isWhole) {

    /** Group 1 is syntax. Every other token consumes one character. */
    private static final Pattern TOKEN =
            Pattern.compile("(\\(\\?P<\\w+>|\\(\\?[\\w-]*[:)]|\\{(?:0|[1-9]\\d*)(?:,(?:0|[1-9]\\d*)?)?}|[()|*+?^$])"
                    + "|\\\\.|\\[\\^?]?(?:\\[:\\^?\\w+:]|\\\\.|[^]])*+]|.");

    /** An escape that is not one token for one character. */
    private static final Pattern RARE_ESCAPE = Pattern.compile("\\\\[\\w&&[^dDsSwW]]");

    private static final Pattern UNCERTAIN_REST = Pattern.compile("(?s)(?:[^\\w/.~-]|(?<=/)/).*");

    /** It ends at the first variable, or where a path can have several spellings. */
    static KnownPath of(String text, boolean isWhole) {
        String start = UNCERTAIN_REST.matcher(text).replaceFirst("");
        return new KnownPath(start, isWhole && start.equals(text));
    }

    /** A quick test that compiles nothing: true only if the expression cannot match. */
    boolean excludes(String regex) {
        String head = RARE_ESCAPE.matcher(regex).find() || regex.contains("[:") ? "" : Pcre.head(regex);
        return !start.startsWith(head) && (isWhole || !head.startsWith(start));
    }

    /** False only if no such path matches. */
    boolean mayMatch(String regex) {
        if (excludes(regex)) {
            return false;
        } else if (isWhole) {
            return finds(regex, regex, true);
        }
        // Each character of the expression may also lie beyond the known start.
        String partial = TOKEN.matcher(regex).replaceAll(token -> token.group(1) != null ? "$0" : "(?:$0|\\$)");
        return RARE_ESCAPE.matcher(regex).find() || finds(regex, partial, true);
    }

    /** True only if every such path matches. */
    boolean mustMatch(String regex) {
        // Where the known start ends, the path need not.
        String open = TOKEN.matcher(regex).replaceAll(token -> token.group().equals("$") ? "\\\\n" : "$0");
        return (isWhole || !RARE_ESCAPE.matcher(regex).find()) && finds(regex, isWhole ? regex : open, false);
    }

    /** The original is checked first, because that bounds the size of the derived expression. */
    private boolean finds(String original, String derived, boolean ifInvalid) {
        try {
            return Pcre.compile(original) == null
                    ? ifInvalid
                    : com.google.re2j.Pattern.compile(derived).matcher(start).find();
        } catch (PatternSyntaxException e) {
            return ifInvalid;
        }
    }
}
