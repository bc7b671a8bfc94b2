package io.millrace.proxy.config.schema;

import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Expands environment variables in one scalar, with the syntax of the shell and Docker Compose: {@code ${VAR}},
 * {@code ${VAR:-default}}, {@code ${VAR-default}}, {@code ${VAR:?message}} and {@code ${VAR?message}}.
 *
 * <p>A default may contain variables. The value of a variable is never expanded again or parsed as YAML, and it never
 * appears in an error, because it may be a secret. Whitespace around it, such as a final line break, is dropped.
 *
 * <p>Limits: {@value #MAX_LENGTH} characters before and after expansion, and {@value #MAX_DEPTH} nested defaults.
 */
@NullMarked
public final class Variables {

    /** Where in a value variables are expanded. */
    public enum Scope {
        /** Commands, patterns and other free text. */
        NOWHERE,
        /** File paths. */
        START,
        /** Addresses, names, numbers, durations, URLs and keywords. */
        ANYWHERE,
        /** As {@link #ANYWHERE}, for text to send, whose leading and trailing whitespace stays. */
        PAYLOAD
    }

    public static final String NOT_EXPANDED = "environment variables are not expanded here";
    /** The error for free text that is nothing but a variable without quotes. */
    public static final String NEEDS_QUOTES =
            NOT_EXPANDED + " (expected: the value itself; quotes keep ${...} as text)";

    private static final String OPEN = "${";
    private static final int MAX_LENGTH = 4096;
    private static final int MAX_DEPTH = 8;
    private static final String SYNTAX = "${NAME} or ${NAME:-default}";
    private static final Pattern REFERENCE =
            Pattern.compile("([A-Za-z_][A-Za-z0-9_]*)(?:(:?)([-?])(.*))?", Pattern.DOTALL);

    private final Map<String, String> environment;

    Variables(Map<String, String> environment) {
        this.environment = environment;
    }

    /** Whether the text refers to a variable. Text above the length limit does not; no type accepts it. */
    public static boolean occurIn(String text) {
        return text.length() <= MAX_LENGTH && text.contains(OPEN);
    }

    /** Whether a variable follows the part of the text that {@link Scope#START} expands. */
    public static boolean occurAfterStart(String text) {
        return text.indexOf(OPEN, text.startsWith(OPEN) ? closingBrace(text, 0) + 1 : 0) >= 0;
    }

    /** The text with the variables in {@code scope} replaced. */
    String expand(String text, Scope scope) throws Refused {
        if (text.length() > MAX_LENGTH) {
            return text;
        }
        return switch (scope) {
            case NOWHERE -> text;
            case START -> {
                int end = text.startsWith(OPEN) ? end(text, 0) : 0;
                yield expandAll(text.substring(0, end), 0) + text.substring(end);
            }
            case ANYWHERE -> expandAll(text, 0).strip();
            case PAYLOAD -> expandAll(text, 0);
        };
    }

    private String expandAll(String text, int depth) throws Refused {
        if (!text.contains(OPEN)) {
            return text;
        }
        StringBuilder expanded = new StringBuilder();
        int done = 0;
        for (int start = text.indexOf(OPEN); start >= 0; start = text.indexOf(OPEN, done)) {
            expanded.append(text, done, start);
            done = end(text, start);
            expanded.append(valueOf(text.substring(start + OPEN.length(), done - 1), depth));
            if (expanded.length() > MAX_LENGTH) {
                throw Refused.unseen("too long once variables are expanded", "at most " + MAX_LENGTH + " characters");
            }
        }
        return expanded.append(text, done, text.length()).toString();
    }

    private String valueOf(String reference, int depth) throws Refused {
        Matcher parts = REFERENCE.matcher(reference);
        if (!parts.matches()) {
            throw Refused.unseen("malformed variable", SYNTAX);
        }
        if (depth > MAX_DEPTH) {
            throw Refused.unseen("variables nested too deeply", "at most " + MAX_DEPTH + " levels of defaults");
        }
        String name = parts.group(1);
        String value = environment.get(name);
        if (value != null && !(value.isEmpty() && ":".equals(parts.group(2)))) {
            return value.strip();
        }
        if ("-".equals(parts.group(3))) {
            return expandAll(parts.group(4), depth + 1);
        }
        String message =
                parts.group(4) == null || parts.group(4).isEmpty() ? "" : ": " + Refused.quoted(parts.group(4));
        throw Refused.unseen(
                "environment variable " + name + (value == null ? " is not set" : " is empty") + message,
                "a value in the environment, or a default: ${" + name + ":-default}");
    }

    /** The index after the reference that begins at {@code start}. */
    private static int end(String text, int start) throws Refused {
        int brace = closingBrace(text, start);
        if (brace < 0) {
            throw Refused.unseen("variable without a closing brace", SYNTAX);
        }
        return brace + 1;
    }

    private static int closingBrace(String text, int start) {
        int open = 0;
        for (int i = start; i < text.length(); i++) {
            if (text.startsWith(OPEN, i)) {
                open++;
            } else if (text.charAt(i) == '}' && --open == 0) {
                return i;
            }
        }
        return -1;
    }
}
