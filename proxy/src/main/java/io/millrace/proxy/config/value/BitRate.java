package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.snakeyaml.engine.v2.nodes.Tag;

/** Parses and formats bit rates such as {@code 500Mbit}. Prefixes count in 1000, as line rates do. */
@NullMarked
public final class BitRate {
    private static final long MIN = 8_000;
    private static final long MAX = 10_000_000_000_000L;
    private static final String EXPECTED = "a bit rate 8kbit..10Tbit such as 100kbit, 500Mbit, 1.5Gbit";
    private static final List<String> PREFIXES = List.of("", "k", "M", "G", "T");

    private static final String AMOUNT = "([0-9]{1,15}(?:\\.[0-9]{1,9})?|[0-9]{1,3}(?:_[0-9]{3}){1,4}) *([kKmMgGtT]?)";
    private static final String FORM = AMOUNT + "(?:[bB][iI][tT][sS]?(?:/s|/sec|ps)?|b(?:ps|/s|/sec))";
    private static final Pattern BITS = Pattern.compile(FORM);
    private static final Pattern BYTES = Pattern.compile(AMOUNT + "i?(?:B|[bB]ytes?)(?:/s|/sec|ps|PS)?");
    private static final Pattern NO_UNIT = Pattern.compile(AMOUNT + "b?");

    /** The configuration type. Its value is in bits per second. */
    public static final ScalarType<Long> TYPE =
            new ScalarType<>(EXPECTED, Set.of(Tag.STR), Scalars.pattern(FORM), BitRate::parse);

    private BitRate() {}

    /** The rate as a configuration file writes it, rounded to four digits: {@code 1.5Gbit}. */
    public static String format(long bitsPerSecond) {
        BigDecimal value = BigDecimal.valueOf(bitsPerSecond).round(new MathContext(4));
        int power = Math.min((value.precision() - value.scale() - 1) / 3, PREFIXES.size() - 1);
        return value.movePointLeft(3 * power).stripTrailingZeros().toPlainString() + PREFIXES.get(power) + "bit";
    }

    private static Long parse(String text) throws Refused {
        Matcher bits = BITS.matcher(text);
        if (bits.matches()) {
            return Scalars.inRange(amount(bits), MIN, MAX, EXPECTED);
        }
        Matcher bytes = BYTES.matcher(text);
        if (bytes.matches()) {
            throw new Refused("bytes instead of bits in rate", readings(amount(bytes)));
        }
        Matcher bare = NO_UNIT.matcher(text);
        if (bare.matches()) {
            throw new Refused("ambiguous unit in rate", readings(amount(bare)));
        }
        throw new Refused("not a bit rate", EXPECTED);
    }

    private static String readings(long amount) {
        return amount < MIN || amount > MAX
                ? EXPECTED
                : format(amount) + " if it is bits per second, or " + format(8 * amount) + " if it is bytes";
    }

    /** Saturates just above the largest rate. */
    private static long amount(Matcher match) {
        String prefix = match.group(2).toLowerCase(Locale.ROOT);
        return new BigDecimal(match.group(1).replace("_", ""))
                .movePointRight(prefix.isEmpty() ? 0 : 3 + 3 * "kmgt".indexOf(prefix))
                .min(BigDecimal.valueOf(MAX + 1))
                .longValue();
    }
}
