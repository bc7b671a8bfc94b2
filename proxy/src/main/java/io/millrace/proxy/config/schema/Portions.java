package io.millrace.proxy.config.schema;

import io.millrace.healthcheck.tier.TierPolicy.MinAvailable;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.nodes.Tag;

/** The scalar types of shares, counts and factors that may be off. Ranges include both ends. */
public final class Portions {
    private static final Pattern PERCENT = Pattern.compile("(0|[1-9][0-9]{0,2}) ?%");
    private static final Pattern DECIMAL = Pattern.compile("(?:0|[1-9][0-9]{0,5})(?:\\.[0-9]{1,6})?");
    private static final Pattern FINE_PERCENT = Pattern.compile("((?:0|[1-9][0-9]?)(?:\\.[0-9]{1,4})?|100) ?%");
    private static final String OFF = "off";

    private Portions() {}

    /** A share such as {@code 10%}, as 10. */
    public static ScalarType<Integer> percent(int min, int max) {
        String expected = "a share " + min + "%.." + max + "% such as 10%";
        return new ScalarType<>(
                expected,
                Set.of(Tag.STR),
                Scalars.pattern(PERCENT.pattern()),
                text -> percent(text, min, max, expected));
    }

    /** A share with up to four decimals such as {@code 0.1%}, as 0.001. */
    public static ScalarType<Double> finePercent() {
        String expected = "a share 0%..100% such as 0.1%";
        return new ScalarType<>(expected, Set.of(Tag.STR), Scalars.pattern(FINE_PERCENT.pattern()), text -> {
            Matcher matcher = FINE_PERCENT.matcher(text);
            if (!matcher.matches()) {
                throw new Refused("not a share", expected);
            }
            return Double.parseDouble(matcher.group(1)) / 100;
        });
    }

    /** The same as {@link #finePercent}, for a key whose name makes the sign optional. */
    public static ScalarType<Double> percentNumber() {
        String expected = "a number 0..100 such as 10 or 0.5";
        return new ScalarType<>(
                expected,
                Set.of(Tag.INT, Tag.FLOAT, Tag.STR),
                ConfigSchema.anyOf(
                        Map.of("type", "number", "minimum", 0, "maximum", 100),
                        Scalars.pattern(DECIMAL.pattern() + " ?%?")),
                text -> factor(text.replaceFirst(" ?%$", ""), 0, 100, expected) / 100);
    }

    /** A share, or the word {@code off}, which is 0. */
    public static ScalarType<Integer> offOrPercent(int min, int max) {
        String expected = "off or a share " + min + "%.." + max + "% such as 10%";
        return new ScalarType<>(
                expected,
                Set.of(Tag.STR),
                Scalars.wordOr(OFF, Scalars.pattern(PERCENT.pattern())),
                text -> Keywords.is(text, OFF) ? Integer.valueOf(0) : percent(text, min, max, expected));
    }

    private static int percent(String text, int min, int max, String expected) throws Refused {
        Matcher matcher = PERCENT.matcher(text);
        if (!matcher.matches()) {
            throw new Refused(FINE_PERCENT.matcher(text).matches() ? "decimals in" : "not a share", expected);
        }
        return (int) Scalars.inRange(Integer.parseInt(matcher.group(1)), min, max, expected);
    }

    /** A number of endpoints, or a share in percent. */
    public static ScalarType<MinAvailable> countOrPercent(int max) {
        String expected = "a whole number 0.." + max + " or a share 0%..100% such as 10%";
        Map<String, Object> schema =
                ConfigSchema.anyOf(Scalars.wholeSchema(0, max), Scalars.pattern(PERCENT.pattern()));
        return new ScalarType<>(
                expected,
                Set.of(Tag.INT, Tag.STR),
                schema,
                text -> text.endsWith("%")
                        ? new MinAvailable(percent(text, 0, 100, expected), true)
                        : new MinAvailable(Scalars.whole(text, 0, max, expected), false));
    }

    /** A whole number, or the word {@code off}, which is 0. */
    public static ScalarType<Integer> offOrWhole(int min, int max) {
        return Scalars.wordOrWhole(OFF, 0, min, max);
    }

    /** A size in bytes, or the word {@code off}, which is 0; the bounds are written the same way. */
    public static ScalarType<Integer> offOrSize(String min, String max) {
        ScalarType<Integer> size = Scalars.size(min, max);
        String expected = "off or " + size.expected();
        return new ScalarType<>(
                expected,
                size.tags(),
                Scalars.wordOr(OFF, size.form()),
                text -> Keywords.is(text, OFF) ? Integer.valueOf(0) : Scalars.size(text, min, max, expected));
    }

    /** A factor such as {@code 1.4}, or the word {@code off}, which is 0; the bounds are written the same way. */
    public static ScalarType<Double> offOrFactor(String min, String max) {
        String expected = "off or a number " + min + ".." + max + " such as 1.4";
        double lowest = Double.parseDouble(min);
        double highest = Double.parseDouble(max);
        Map<String, Object> number = Map.of("type", "number", "minimum", lowest, "maximum", highest);
        return new ScalarType<>(
                expected,
                Set.of(Tag.INT, Tag.FLOAT, Tag.STR),
                Scalars.wordOr(OFF, ConfigSchema.anyOf(number, Scalars.pattern(DECIMAL.pattern()))),
                text -> Keywords.is(text, OFF) ? Double.valueOf(0) : factor(text, lowest, highest, expected));
    }

    private static double factor(String text, double min, double max, String expected) throws Refused {
        if (!DECIMAL.matcher(text).matches()) {
            throw new Refused("not a number", expected);
        }
        double value = Double.parseDouble(text);
        if (value < min || value > max) {
            throw new Refused("out of range", expected);
        }
        return value;
    }
}
