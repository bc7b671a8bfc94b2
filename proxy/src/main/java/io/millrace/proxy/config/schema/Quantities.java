package io.millrace.proxy.config.schema;

import java.math.BigDecimal;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Parses whole numbers, durations and sizes. A spelling with two readings is refused with the fix in the message.
 *
 * <p>Results saturate at {@link Long#MAX_VALUE}, so a huge value fails the caller's range check.
 */
@NullMarked
public final class Quantities {

    private static final String DECIMAL = "(?:[0-9]{1,18}(?:\\.[0-9]{1,9})?|\\.[0-9]{1,9})";

    /** These three are also the patterns of the JSON Schema. */
    static final String WHOLE_FORM = "[-+]?[0-9]+(?:_[0-9]{3})*(?:\\.0+)?";

    static final String DURATION_FORM = "0|(?:" + DECIMAL + " *[A-Za-z]+ *)+";
    static final String SIZE_FORM = "(" + DECIMAL + "|[0-9]{1,3}(?:_[0-9]{3}){1,5}) *(?:([kKmMgG])[iI]?)?[bB]?";

    private static final int MAX_LENGTH = 64;
    private static final Pattern WHOLE = Pattern.compile(WHOLE_FORM);
    private static final Pattern OCTAL = Pattern.compile("[-+]?0[0-9_]+");
    private static final Pattern NUMBER = Pattern.compile(DECIMAL);
    private static final Pattern DURATION = Pattern.compile(DURATION_FORM);
    private static final Pattern DURATION_PART = Pattern.compile("(" + DECIMAL + ") *([A-Za-z]+)");
    private static final Pattern SIZE = Pattern.compile(SIZE_FORM);
    private static final BigDecimal LARGEST = BigDecimal.valueOf(Long.MAX_VALUE);
    private static final Map<String, BigDecimal> UNIT_MILLIS = unitMillis();

    private Quantities() {}

    private static Map<String, BigDecimal> unitMillis() {
        Map<String, BigDecimal> units = new HashMap<>();
        Map.of(
                        "0.001", List.of("us"),
                        "1", List.of("ms", "msec", "millis", "millisecond", "milliseconds"),
                        "1000", List.of("s", "sec", "secs", "second", "seconds"),
                        "60000", List.of("m", "min", "mins", "minute", "minutes"),
                        "3600000", List.of("h", "hr", "hrs", "hour", "hours"),
                        "86400000", List.of("d", "day", "days"),
                        "604800000", List.of("w", "week", "weeks"),
                        "31536000000", List.of("y", "year", "years"))
                .forEach((millis, names) -> names.forEach(name -> units.put(name, new BigDecimal(millis))));
        return Map.copyOf(units);
    }

    /** A number such as {@code 5}, {@code +5}, {@code 5.0} or {@code 10_000}. */
    public static long whole(String text, String expected) throws Refused {
        if (!matches(WHOLE, text)) {
            throw new Refused("not a whole number", expected);
        }
        refuseOctal(text, expected);
        return saturated(new BigDecimal(text.replace("_", "")));
    }

    /** A duration such as {@code 90s}, {@code 90 s}, {@code 1.5m} or {@code 1m30s}, in milliseconds. */
    public static long millis(String text, String expected) throws Refused {
        if (!matches(DURATION, text)) {
            // nginx reads a bare number as seconds, HAProxy as milliseconds.
            throw matches(NUMBER, text)
                    ? new Refused("no unit in duration", text + "s for seconds or " + text + "ms for milliseconds")
                    : new Refused("not a duration", expected);
        }
        BigDecimal total = BigDecimal.ZERO;
        BigDecimal previousUnit = LARGEST;
        for (Matcher part = DURATION_PART.matcher(text); part.find(); ) {
            if (part.group(2).equals("M")) {
                throw new Refused("ambiguous unit M in duration", "m for minutes, or d for days instead of months");
            }
            BigDecimal unit = UNIT_MILLIS.get(part.group(2).toLowerCase(Locale.ROOT));
            if (unit == null || unit.compareTo(previousUnit) >= 0) {
                throw new Refused("not a duration", expected);
            }
            total = total.add(new BigDecimal(part.group(1)).multiply(unit));
            previousUnit = unit;
        }
        if (total.stripTrailingZeros().scale() > 0) {
            throw new Refused("fraction of a millisecond in", expected);
        }
        return saturated(total);
    }

    /** A size such as {@code 500}, {@code 64k}, {@code 64 KiB} or {@code 1.5MB}, in bytes. All units count in 1024. */
    public static long bytes(String text, String expected) throws Refused {
        Matcher size = SIZE.matcher(text);
        if (text.length() > MAX_LENGTH || !size.matches()) {
            throw new Refused("not a size", expected);
        }
        refuseOctal(text, expected);
        BigDecimal number = new BigDecimal(size.group(1).replace("_", ""));
        if (size.group(2) == null && number.scale() > 0) {
            throw new Refused("fraction of a byte in", expected);
        }
        int power = size.group(2) == null ? 0 : 1 + "kmg".indexOf(size.group(2).toLowerCase(Locale.ROOT));
        return saturated(number.multiply(BigDecimal.valueOf(1L << (10 * power))));
    }

    /** YAML 1.1 reads {@code 010} as 8, and YAML 1.2 as 10. */
    private static void refuseOctal(String text, String expected) throws Refused {
        if (matches(OCTAL, text)) {
            throw new Refused("leading zero in", expected + ", without leading zeros");
        }
    }

    private static boolean matches(Pattern form, String text) {
        return text.length() <= MAX_LENGTH && form.matcher(text).matches();
    }

    private static long saturated(BigDecimal value) {
        return value.min(LARGEST).max(LARGEST.negate()).longValue();
    }
}
