package io.millrace.proxy.config.schema;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.nodes.Tag;

/** The scalar types of a configuration: whole numbers, durations, sizes, words, switches. Ranges include both ends. */
public final class Scalars {
    private static final int MAX_NAME_LENGTH = 64;
    private static final List<String> BOOLEANS = List.of("true", "false");

    private Scalars() {}

    public static ScalarType<Integer> whole(int min, int max) {
        String expected = "a whole number " + min + ".." + max;
        return new ScalarType<>(
                expected, Set.of(Tag.INT), wholeSchema(min, max), text -> whole(text, min, max, expected));
    }

    /** A whole number, or the word {@code auto}, which is 0. */
    public static ScalarType<Integer> autoOrWhole(int min, int max) {
        return wordOrWhole("auto", 0, min, max);
    }

    /** A whole number, or a word that stands for one. */
    public static ScalarType<Integer> wordOrWhole(String word, int meaning, int min, int max) {
        String expected = word + " or a whole number " + min + ".." + max;
        Map<String, Object> schema = wordOr(word, wholeSchema(min, max));
        return new ScalarType<>(
                expected,
                Set.of(Tag.INT, Tag.STR),
                schema,
                text -> Keywords.is(text, word) ? Integer.valueOf(meaning) : whole(text, min, max, expected));
    }

    /** A whole number of percent, with or without the sign: {@code 20} or {@code 20%}. */
    public static ScalarType<Integer> withOptionalPercentSign(ScalarType<Integer> number) {
        return new ScalarType<>(
                number.expected(),
                number.tags(),
                ConfigSchema.anyOf(number.form(), pattern("[0-9]+ ?%")),
                text -> number.parse()
                        .value(
                                text.endsWith("%")
                                        ? text.substring(0, text.length() - 1).strip()
                                        : text));
    }

    public static int whole(String text, long min, long max, String expected) throws Refused {
        return (int) inRange(Quantities.whole(text, expected), min, max, expected);
    }

    /** A duration such as {@code 500ms}, {@code 2s}, {@code 1m}, {@code 1h}; the bounds are written the same way. */
    public static ScalarType<Duration> duration(String min, String max) {
        String expected = "a duration " + min + ".." + max + " such as 500ms, 2s, 1m, 1h";
        return new ScalarType<>(
                expected, Set.of(Tag.STR), durationSchema(), text -> duration(text, min, max, expected));
    }

    /** A duration, or the word {@code off}, which must also be the default. */
    public static ScalarType<Duration> offOrDuration(String min, String max) {
        String expected = "off or a duration " + min + ".." + max + " such as 500ms, 2s, 1m, 1h";
        return new ScalarType<>(
                expected,
                Set.of(Tag.STR),
                wordOr("off", durationSchema()),
                text -> Keywords.is(text, "off") ? null : duration(text, min, max, expected));
    }

    /** As {@link #offOrDuration}, where on stands for the duration {@code on}. */
    public static ScalarType<Duration> onOffOrDuration(String on, String min, String max) {
        ScalarType<Duration> type = offOrDuration(min, max);
        ScalarType.Parse<Duration> parse = text -> type.parse().value(Keywords.is(text, "on") ? on : text);
        return new ScalarType<>("on, " + type.expected(), type.tags(), wordOr("on", type.form()), parse);
    }

    private static Duration duration(String text, String min, String max, String expected) throws Refused {
        long millis = Quantities.millis(text, expected);
        return Duration.ofMillis(
                inRange(millis, Quantities.millis(min, expected), Quantities.millis(max, expected), expected));
    }

    private static Map<String, Object> durationSchema() {
        return ConfigSchema.anyOf(pattern(Quantities.DURATION_FORM), Map.of("const", 0));
    }

    /** Bytes as {@code 500}, {@code 64KiB}, {@code 1MiB}; the bounds are written the same way. */
    public static ScalarType<Integer> size(String min, String max) {
        String expected = "a size " + min + ".." + max + " such as 500, 64KiB, 1MiB";
        Map<String, Object> schema =
                ConfigSchema.anyOf(integerSchema(bytes(min), bytes(max)), pattern(Quantities.SIZE_FORM));
        return new ScalarType<>(expected, Set.of(Tag.INT, Tag.STR), schema, text -> size(text, min, max, expected));
    }

    /** A size that may exceed 2 GiB, or the word {@code auto}, which is 0. */
    public static ScalarType<Long> autoOrSize(String min, String max) {
        ScalarType<Integer> size = size(min, max);
        String expected = "auto or a size " + min + ".." + max + " such as 64MiB, 2GiB";
        return new ScalarType<>(
                expected,
                size.tags(),
                wordOr("auto", size.form()),
                text -> Keywords.is(text, "auto")
                        ? 0
                        : inRange(Quantities.bytes(text, expected), bytes(min), bytes(max), expected));
    }

    public static int size(String text, String min, String max, String expected) throws Refused {
        return (int) inRange(Quantities.bytes(text, expected), bytes(min), bytes(max), expected);
    }

    private static long bytes(String bound) {
        try {
            return Quantities.bytes(bound, "a bound of a size");
        } catch (Refused refused) {
            throw new IllegalArgumentException(refused.message(bound), refused);
        }
    }

    public static ScalarType<Boolean> bool() {
        String expected = "true or false";
        Map<String, Object> schema = ConfigSchema.anyOf(Map.of("type", "boolean"), Keywords.schema(BOOLEANS));
        return new ScalarType<>(expected, Set.of(Tag.BOOL), schema, text -> {
            String word = Keywords.find(text, BOOLEANS);
            if (word == null) {
                throw new Refused("unknown value", expected);
            }
            return Boolean.valueOf(word);
        });
    }

    /** One of the constants of an enum, each written as {@code word} says. */
    public static <E extends Enum<E>> ScalarType<E> oneOf(Class<E> type, Function<E, String> word) {
        return oneOf(List.of(type.getEnumConstants()), word);
    }

    private static <E> ScalarType<E> oneOf(List<E> constants, Function<E, String> word) {
        Map<String, E> byWord = new LinkedHashMap<>();
        for (E constant : constants) {
            byWord.put(word.apply(constant), constant);
        }
        List<String> known = List.copyOf(byWord.keySet());
        return new ScalarType<>(String.join(", ", known), Set.of(Tag.STR), Keywords.schema(known), text -> {
            E constant = byWord.get(Keywords.find(text, known));
            if (constant == null) {
                throw Refused.unknown("value", known);
            }
            return constant;
        });
    }

    /** One of the constants of an enum, written in lower case with {@code -} for {@code _}. */
    public static <E extends Enum<E>> ScalarType<E> oneOf(Class<E> type) {
        return oneOf(List.of(type.getEnumConstants()));
    }

    /** The same for some of the constants. */
    public static <E extends Enum<E>> ScalarType<E> oneOf(List<E> constants) {
        return oneOf(
                constants, constant -> constant.name().toLowerCase(Locale.ROOT).replace('_', '-'));
    }

    /** The name of a listener, pool, zone or node. */
    public static ScalarType<String> name(String what) {
        String expected = "the name of " + what + ": letters, digits, '.', '_', '-', at most " + MAX_NAME_LENGTH;
        return text(expected, MAX_NAME_LENGTH, "[A-Za-z0-9][A-Za-z0-9._-]*", text -> text)
                .expanding(Variables.Scope.ANYWHERE);
    }

    /**
     * Text of a regular form, with a step that makes it a value and may still refuse it. Environment variables are
     * not expanded unless {@link ScalarType#expanding} says so.
     *
     * <p>Limits: longer text is refused before it is matched, since matching takes stack by length.
     */
    public static <T> ScalarType<T> text(String expected, int maxLength, String regex, ScalarType.Parse<T> parse) {
        Pattern form = Pattern.compile(regex);
        Map<String, Object> schema = new LinkedHashMap<>(pattern(regex));
        schema.put("type", List.of("string", "number", "boolean"));
        schema.put("maxLength", maxLength);
        return new ScalarType<>(
                expected,
                Set.of(Tag.STR),
                schema,
                text -> {
                    if (text.length() > maxLength) {
                        throw new Refused("longer than " + maxLength + " characters", expected);
                    }
                    if (!form.matcher(text).matches()) {
                        throw new Refused("not valid", expected);
                    }
                    return parse.value(text);
                },
                Variables.Scope.NOWHERE);
    }

    public static long inRange(long value, long min, long max, String expected) throws Refused {
        if (value < min || value > max) {
            throw new Refused("out of range", expected);
        }
        return value;
    }

    /** The schema of a keyword or another value. */
    public static Map<String, Object> wordOr(String word, Map<String, Object> other) {
        return ConfigSchema.anyOf(Keywords.schema(List.of(word)), other);
    }

    public static Map<String, Object> wholeSchema(long min, long max) {
        return ConfigSchema.anyOf(integerSchema(min, max), pattern(Quantities.WHOLE_FORM));
    }

    private static Map<String, Object> integerSchema(long min, long max) {
        return Map.of("type", "integer", "minimum", min, "maximum", max);
    }

    public static Map<String, Object> pattern(String regex) {
        return Map.of("type", "string", "pattern", "^(?:" + regex + ")$");
    }
}
