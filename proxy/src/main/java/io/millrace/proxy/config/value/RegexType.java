package io.millrace.proxy.config.value;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import java.util.regex.Matcher;
import org.jspecify.annotations.NullMarked;

/**
 * A regular expression in RE2 syntax that is small enough to run on an event loop.
 *
 * <p>RE2/J takes time proportional to the input times the size of the compiled program, so that size is limited.
 */
@NullMarked
public final class RegexType {
    private static final int MAX_LENGTH = 1024;
    private static final int MAX_INSTRUCTIONS = 1000;
    private static final int MAX_EXPANDED_LENGTH = 200_000;

    private static final java.util.regex.Pattern COUNTED_REPEAT =
            java.util.regex.Pattern.compile("(.)\\{([0-9]{1,9})(?:,([0-9]{1,9})?)?(?=})");

    private RegexType() {}

    public static ScalarType<Pattern> of(String expected) {
        return Scalars.text(expected, MAX_LENGTH, "[\\x20-\\x7e]+", text -> compile(text, expected));
    }

    public static Pattern ignoringCase(Pattern regex) {
        return Pattern.compile("(?i)" + regex.pattern());
    }

    private static Pattern compile(String text, String expected) throws Refused {
        // RE2/J loops forever when it folds the case of some code points.
        if (text.contains("\\x{")) {
            throw new Refused("Unicode escape in", "\\xNN for a byte; paths are matched in percent-encoded form");
        }
        try {
            if (copies(text) * text.length() <= MAX_EXPANDED_LENGTH) {
                Pattern pattern = Pattern.compile(text);
                if (pattern.programSize() <= MAX_INSTRUCTIONS) {
                    return pattern;
                }
            }
        } catch (PatternSyntaxException invalid) {
            throw new Refused(
                    invalid.getDescription() + " in", expected + "; RE2 syntax has no lookaround or backreferences");
        }
        throw new Refused(
                "regular expression too large",
                "at most " + MAX_INSTRUCTIONS + " instructions; use + or * instead of large counts such as {1,500}");
    }

    /**
     * An upper bound of how often counted repeats copy any part of the pattern. RE2/J would run out of memory while it
     * compiles nested ones, so this is checked first. Only a repeat after a group or another repeat can be nested.
     */
    private static double copies(String text) {
        double single = 1;
        double nested = 1;
        for (Matcher repeat = COUNTED_REPEAT.matcher(text); repeat.find(); ) {
            int count = Math.max(1, Integer.parseInt(repeat.group(repeat.group(3) == null ? 2 : 3)));
            // E is the end of \Q\E, which may be empty.
            if (")}*+?E".contains(repeat.group(1))) {
                nested *= count;
            } else {
                single = Math.max(single, count);
            }
        }
        return single * nested;
    }
}
