package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Quantities;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Variables;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** A number of requests or connections in a period. */
@NullMarked
public record Rate(int count, Duration period) {
    public static final int MAX_COUNT = 1_000_000_000;
    private static final Duration MAX_PERIOD = Duration.ofDays(31);

    /** The optional r is how nginx writes a rate. */
    private static final Pattern FORM = Pattern.compile("([0-9_]+) ?r?/ ?([0-9.]*) ?([A-Za-z]+)");

    /** {@code counted} is a plural, such as "requests". */
    public static ScalarType<Rate> type(String counted) {
        String expected = counted + " for each time, such as 100/s, 10/m, 1000/h or 20/10s";
        return Scalars.text(expected, 32, FORM.pattern(), text -> parse(text, expected))
                .expanding(Variables.Scope.ANYWHERE);
    }

    private static Rate parse(String text, String expected) throws Refused {
        Matcher parts = FORM.matcher(text);
        if (!parts.matches()) {
            throw new Refused("not a rate", expected);
        }
        String period = (parts.group(2).isEmpty() ? "1" : parts.group(2)) + parts.group(3);
        long millis = Scalars.inRange(Quantities.millis(period, expected), 1, MAX_PERIOD.toMillis(), expected);
        return new Rate(Scalars.whole(parts.group(1), 1, MAX_COUNT, expected), Duration.ofMillis(millis));
    }
}
