package io.millrace.bench.compare;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A configuration file with words between @ that are filled in. */
final class Template {
    private static final Pattern WORD = Pattern.compile("@([A-Z0-9_]+)@");

    private static final Pattern BLOCK = Pattern.compile("@EACH@\n(.*?)@END@\n", Pattern.DOTALL);

    private Template() {}

    /** Repeats the lines between {@code @EACH@} and {@code @END@} for each item, with that item's words filled in. */
    static String repeated(String text, List<Map<String, String>> items) {
        return BLOCK.matcher(text)
                .replaceAll(block -> Matcher.quoteReplacement(items.stream()
                        .map(item -> WORD.matcher(block.group(1))
                                .replaceAll(word ->
                                        Matcher.quoteReplacement(item.getOrDefault(word.group(1), word.group()))))
                        .collect(Collectors.joining())));
    }

    /** The value of a word at the start of a line: it turns the line into a comment unless {@code wanted}. */
    static String onlyIf(boolean wanted) {
        return wanted ? "" : "#";
    }

    /** The text with every word filled in. Errors: {@link CannotCompare} names a word without a value. */
    static String filled(String text, Map<String, String> values) {
        return WORD.matcher(text).replaceAll(word -> {
            String value = values.get(word.group(1));
            if (value == null) {
                throw new CannotCompare(
                        "@" + word.group(1) + "@ has no value (expected: one of " + values.keySet() + ")");
            }
            return Matcher.quoteReplacement(value);
        });
    }

    /** Writes the filled file to another place, which it returns. */
    static Path fill(Path template, Map<String, String> values, List<Map<String, String>> items, Path filled) {
        try {
            return Files.writeString(filled, filled(repeated(Files.readString(template), items), values));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
