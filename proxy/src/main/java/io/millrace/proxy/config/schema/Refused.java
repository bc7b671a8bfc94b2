package io.millrace.proxy.config.schema;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** The reason why a text is not a value of its type: what is wrong with it and what was expected. */
public final class Refused extends Exception {
    private static final int SHOWN_CHARACTERS = 60;
    private static final int SHOWN_WORDS = 12;
    private static final Pattern QUOTED = Pattern.compile("(?s)(unknown key |did you mean )?\".*?(?:(?<!\\\\)\"|$)");

    private final boolean shown;
    private final String problem;
    private final String expected;
    private final transient Collection<String> known;

    public Refused(String problem, String expected) {
        this(problem, expected, List.of(), true);
    }

    private Refused(String problem, String expected, Collection<String> known, boolean shown) {
        super(problem, null, false, false);
        this.shown = shown;
        this.problem = problem;
        this.expected = expected;
        this.known = known;
    }

    /** A word that is not among the known ones; the nearest of them is part of the message. */
    public static Refused unknown(String what, Collection<String> known) {
        return new Refused("unknown " + what, listed(known), known, true);
    }

    /** Of a text that may hold a secret, so that the message must not. */
    public static Refused unseen(String problem, String expected) {
        return new Refused(problem, expected, List.of(), false);
    }

    /** The message for a user who wrote {@code value}. */
    public String message(String value) {
        if (!shown) {
            return problem + " (expected: " + expected + ")";
        }
        String nearest = known.isEmpty() ? null : Nearest.of(value.toLowerCase(Locale.ROOT), known);
        String hint = nearest == null ? "" : "; did you mean \"" + nearest + "\"?";
        return problem + " " + quoted(value) + " (expected: " + expected + hint + ")";
    }

    /** The message for {@code value} at a path of the file. Advice for a known habit replaces the nearest word. */
    String messageAt(String path, String value) {
        // A duplicate is a valid word.
        String advice = shown && !problem.startsWith("duplicate") ? adviceOrNull(path, value) : null;
        return advice == null ? message(value) : new Refused(problem, expected).message(value) + "; " + advice;
    }

    private String adviceOrNull(String path, String value) {
        String lookAlike = LookAlikes.punctuationIn(value);
        if (!lookAlike.isEmpty()) {
            return lookAlike;
        }
        if (problem.equals("unknown key") && value.matches("[0-9]+[A-Za-z%]{0,3}")) {
            return "inside { }, a comma ends a value, so write numbers as 1000 and 1.5";
        }
        return ForeignHabits.advice(path, value, expected);
    }

    /** A user's text in quotes, shortened and printable. */
    public static String quoted(String value) {
        boolean shortened = value.codePointCount(0, value.length()) > SHOWN_CHARACTERS;
        String shown = shortened ? value.substring(0, value.offsetByCodePoints(0, SHOWN_CHARACTERS)) + "…" : value;
        return "\"" + printable(shown.replace("\"", "\\\"")) + "\"";
    }

    /** Messages without their {@link #quoted} values, since one may be a secret in the wrong place. Keys stay. */
    public static List<String> masked(List<String> messages) {
        return messages.stream()
                .map(message -> QUOTED.matcher(message).replaceAll(found -> found.group(1) == null ? "\"***\"" : "$0"))
                .toList();
    }

    /** A text with everything that a terminal could act on, or that looks like nothing, escaped. */
    public static String printable(String text) {
        StringBuilder printable = new StringBuilder();
        text.codePoints().forEach(c -> {
            boolean plain = c < 0x80 ? c >= ' ' && c != 0x7f : Character.isLetterOrDigit(c) || c == '…';
            printable.append(plain ? Character.toString(c) : String.format(Locale.ROOT, "\\u%04x", c));
        });
        return printable.toString();
    }

    private static String listed(Collection<String> known) {
        String list = String.join(", ", known.stream().limit(SHOWN_WORDS).toList());
        return known.size() > SHOWN_WORDS ? list + " and " + (known.size() - SHOWN_WORDS) + " more" : list;
    }
}
