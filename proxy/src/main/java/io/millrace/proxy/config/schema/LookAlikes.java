package io.millrace.proxy.config.schema;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The characters that web pages, chats and word processors put in place of spaces, quotes and hyphens. They look right,
 * but every parser takes them for text, so messages name them.
 */
@NullMarked
public final class LookAlikes {

    /** These look like a space or like nothing. */
    private static final String SPACES =
            "\\xA0\\xAD\\x{2000}-\\x{200F}\\x{202A}-\\x{202F}\\x{205F}\\x{2060}\\x{3000}\\x{FEFF}";

    private static final String QUOTES = "\\x{2018}-\\x{201F}";

    /** With the bullet, which editors make of a list item's hyphen. */
    private static final String DASHES = "\\x{2010}-\\x{2015}\\x{2022}\\x{2212}";

    private static final Pattern SPACE = Pattern.compile("[" + SPACES + "]");
    private static final Pattern DASH = Pattern.compile("[" + DASHES + "]");
    private static final Pattern PUNCTUATION = Pattern.compile("[" + QUOTES + DASHES + "]");
    private static final Pattern ANY = Pattern.compile("[" + SPACES + QUOTES + DASHES + "]");

    /**
     * At an end of the value, or within ASCII text. Prose has apostrophes, dashes between spaces, French spaces before
     * punctuation, and the spaces, joiners and dashes of other scripts.
     */
    private static final Pattern NOT_PROSE = Pattern.compile("^[" + SPACES + QUOTES + "]|[" + SPACES + "]$"
            + "|(?<=\\p{ASCII})[" + SPACES + "](?=[" + SPACES + "]*+[\\p{ASCII}&&[^:;!?]])"
            + "|(?<![ \\P{ASCII}])[" + DASHES + "]");

    /** A match of these two ends with the character, which is outside comments and quotes. */
    static final Pattern UNQUOTED_SPACE = unquoted(SPACES);

    static final Pattern UNQUOTED = unquoted(SPACES + QUOTES + DASHES);

    private LookAlikes() {}

    private static Pattern unquoted(String characters) {
        String quoted = "\"(?:[^\"\\\\\\n]++|\\\\.)*+\"|'(?:[^'\\\\\\n]++|\\\\.)*+'";
        return Pattern.compile("(?md)^(?:[^#\"'\\n" + characters + "]++|" + quoted + ")*+[" + characters + "]");
    }

    /** Names the first one in a text; "" if it has none. */
    public static String in(String text) {
        return first(ANY, text);
    }

    /** As {@link #in}, outside the comments and quotes of a file's text. */
    public static String unquotedIn(String text) {
        return first(UNQUOTED, text);
    }

    /** As {@link #in}, for quotes and dashes only. */
    static String punctuationIn(String value) {
        return first(PUNCTUATION, value);
    }

    /** As {@link #in}, for a value that may be prose. It is quick for ASCII, since every value of a file comes here. */
    static String unlikelyIn(String value) {
        for (int i = 0; i < value.length(); i++) {
            if (value.charAt(i) > 0x7f) {
                return first(NOT_PROSE, value);
            }
        }
        return "";
    }

    /** The text as it looks. */
    public static String replaced(String text) {
        return ANY.matcher(text).replaceAll(found -> meant(found.group()));
    }

    private static String meant(String character) {
        if (SPACE.matcher(character).matches()) {
            return Character.isSpaceChar(character.charAt(0)) ? " " : "";
        }
        return DASH.matcher(character).matches() ? "-" : "\"";
    }

    private static String first(Pattern pattern, String text) {
        Matcher found = pattern.matcher(text);
        return found.find() ? describe(text.charAt(found.end() - 1)) : "";
    }

    static String describe(char character) {
        String expected = switch (meant(String.valueOf(character))) {
            case " " -> "an ordinary space";
            case "-" -> "a hyphen";
            case "\"" -> "a straight quote";
            default -> "no invisible character";
        };
        return "%s U+%04X (expected: %s)"
                .formatted(Character.getName(character).toLowerCase(Locale.ROOT), (int) character, expected);
    }
}
