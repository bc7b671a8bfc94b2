package io.millrace.proxy.traffic.wire;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The text of HTTP dates (RFC 9110 section 5.6.7). */
@NullMarked
public final class DateText {

    private static final List<String> DAYS = List.of("Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun");
    private static final List<String> MONTHS =
            List.of("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec");

    private static final String TIME = "(?<hour>\\d\\d):(?<minute>\\d\\d):(?<second>\\d\\d)";
    private static final Pattern RFC_850 =
            Pattern.compile("[A-Z][a-z]{2,5}day, (?<day>\\d\\d)-(?<month>\\w{3})-(?<year>\\d\\d) " + TIME + " GMT");
    private static final Pattern ASCTIME =
            Pattern.compile("[A-Z][a-z]{2} (?<month>\\w{3}) {1,2}(?<day>\\d\\d?) " + TIME + " (?<year>\\d{4})");

    private DateText() {}

    /** The preferred format. The JDK's formatter would load locale data, which stalls a worker. */
    public static String format(long epochSecond) {
        LocalDateTime time = LocalDateTime.ofEpochSecond(epochSecond, 0, ZoneOffset.UTC);
        return DAYS.get(time.getDayOfWeek().getValue() - 1) + ", " + twoDigits(time.getDayOfMonth()) + " "
                + MONTHS.get(time.getMonthValue() - 1) + " " + time.getYear() + " " + twoDigits(time.getHour()) + ":"
                + twoDigits(time.getMinute()) + ":" + twoDigits(time.getSecond()) + " GMT";
    }

    private static String twoDigits(int number) {
        return (number < 10 ? "0" : "") + number;
    }

    /** Reads any of the three formats; null if the text is invalid. {@code now} decides the century of a short year. */
    public static @Nullable Instant parse(String text, Instant now) {
        try {
            Matcher date = RFC_850.matcher(text);
            if (date.matches()) {
                LocalDateTime latest =
                        LocalDateTime.ofInstant(now, ZoneOffset.UTC).plusYears(50);
                int year = latest.getYear() - Math.floorMod(latest.getYear() - number(date, "year"), 100);
                Instant result = instant(date, year);
                return result.isAfter(latest.toInstant(ZoneOffset.UTC)) ? instant(date, year - 100) : result;
            }
            return date.usePattern(ASCTIME).matches()
                    ? instant(date, number(date, "year"))
                    : DateTimeFormatter.RFC_1123_DATE_TIME.parse(text, Instant::from);
        } catch (DateTimeException invalid) {
            return null;
        }
    }

    private static Instant instant(Matcher date, int year) {
        int month = MONTHS.indexOf(date.group("month")) + 1;
        return LocalDateTime.of(
                        year,
                        month,
                        number(date, "day"),
                        number(date, "hour"),
                        number(date, "minute"),
                        number(date, "second"))
                .toInstant(ZoneOffset.UTC);
    }

    private static int number(Matcher date, String group) {
        return Integer.parseInt(date.group(group));
    }
}
