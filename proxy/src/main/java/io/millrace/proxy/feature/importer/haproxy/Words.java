package io.millrace.proxy.feature.importer.haproxy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads HAProxy's values, and writes text so that Millrace takes it as text. */
@NullMarked
final class Words {

    /** The longest timeout that Millrace accepts. */
    static final Duration DAY = Duration.ofDays(1);

    private static final Pattern TIME = Pattern.compile("([0-9]{1,10})(us|ms|s|m|h|d|)(?:(?<=[smhd])[a-z]+)?");

    private Words() {}

    static Set<String> setOf(String words) {
        return Set.of(words.strip().split("\\s+", -1));
    }

    static String lower(String text) {
        return text.toLowerCase(Locale.ROOT);
    }

    static int number(String word) {
        if (!word.matches("[0-9]{1,9}")) {
            throw new Untranslatable("a number is missing or not valid; correct it");
        }
        return Integer.parseInt(word);
    }

    /** A limit on connections, where 0 stands for none. */
    static Object limit(String word) {
        return number(word) == 0 ? "auto" : Math.min(number(word), 10_000_000);
    }

    /** The statuses of 200..599 that pass a test, as ranges. */
    static List<String> statusRanges(IntPredicate test) {
        List<String> ranges = new ArrayList<>();
        int first = 0;
        for (int status = 200; status <= 600; status++) {
            if (status < 600 && test.test(status)) {
                first = first == 0 ? status : first;
            } else if (first > 0) {
                ranges.add(first == status - 1 ? String.valueOf(first) : first + "-" + (status - 1));
                first = 0;
            }
        }
        return ranges;
    }

    /** A number without a unit is in milliseconds. Old versions skip letters after the unit, as in 15min. */
    static Duration time(String word) {
        Matcher time = TIME.matcher(word);
        if (!time.matches()) {
            throw new Untranslatable("a time is missing or not valid; write it like 500ms or 30s");
        }
        long amount = Long.parseLong(time.group(1));
        return switch (time.group(2)) {
            case "us" -> Duration.ofMillis((amount + 999) / 1000);
            case "s" -> Duration.ofSeconds(amount);
            case "m" -> Duration.ofMinutes(amount);
            case "h" -> Duration.ofHours(amount);
            case "d" -> Duration.ofDays(amount);
            default -> Duration.ofMillis(amount);
        };
    }

    static Duration between(Duration least, Duration time, Duration most) {
        return time.compareTo(least) < 0 ? least : time.compareTo(most) > 0 ? most : time;
    }

    /** The word after a keyword; null if the keyword is missing. */
    static @Nullable String after(List<String> words, String keyword) {
        int at = words.indexOf(keyword);
        return at < 0 || at + 1 == words.size() ? null : words.get(at + 1);
    }

    static List<String> from(List<String> words, int index) {
        return words.subList(Math.min(index, words.size()), words.size());
    }

    /** Text for a value that takes %{...} variables. */
    static String literal(String text) {
        return text.replaceAll("%(?=[%{]|$)", "%%");
    }

    /** For a value in which Millrace expands environment variables. Those that had no value are left to it. */
    static String expandable(String text) {
        if (text.contains("${")) {
            throw new Untranslatable("Millrace would read ${ as a variable; put the value into one and name that");
        }
        return text.replace(HaproxyLexer.UNSET, '$');
    }

    /** Text for a regular expression. */
    static String quoted(String text) {
        return text.replaceAll("[\\\\.+*?()|\\[\\]{}^$]", "\\\\$0");
    }

    /** An expression that matches any of these. */
    static String anyOf(List<String> expressions) {
        return expressions.size() == 1 ? expressions.get(0) : "(?:" + String.join("|", expressions) + ")";
    }
}
