package io.millrace.proxy.control.client;

import java.util.function.IntFunction;
import java.util.function.IntPredicate;

/**
 * Texts from elsewhere as a terminal may show them.
 *
 * <p>Why: names and reasons come from files and people, and a terminal obeys the control characters in what it is shown.
 */
public final class Harmless {
    private Harmless() {}

    /** A text of one line; what is neither a letter, a digit nor printable ASCII is a question mark. */
    public static String line(String text) {
        return replaced(text, Harmless::isPrintable, other -> "?");
    }

    /** JSON that says the same, with control characters and all that could change the order of a line escaped. */
    public static String json(String json) {
        return replaced(
                json, character -> character == '\n' || character >= ' ' && isVisible(character), Harmless::escaped);
    }

    private static String escaped(int character) {
        StringBuilder escaped = new StringBuilder();
        for (char each : Character.toChars(character)) {
            escaped.append("\\u%04x".formatted((int) each));
        }
        return escaped.toString();
    }

    private static String replaced(String text, IntPredicate fine, IntFunction<String> other) {
        int plain = 0;
        while (plain < text.length() && text.charAt(plain) >= ' ' && text.charAt(plain) <= '~') {
            plain++;
        }
        if (plain == text.length()) {
            return text;
        }
        StringBuilder shown = new StringBuilder(text.length());
        text.codePoints().forEach(character -> {
            if (fine.test(character)) {
                shown.appendCodePoint(character);
            } else {
                shown.append(other.apply(character));
            }
        });
        return shown.toString();
    }

    private static boolean isPrintable(int character) {
        return character >= ' ' && character <= '~' || Character.isLetterOrDigit(character);
    }

    private static boolean isVisible(int character) {
        return switch (Character.getType(character)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.SURROGATE,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR -> false;
            default -> true;
        };
    }
}
