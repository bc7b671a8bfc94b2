package io.millrace.proxy.traffic.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class DateTextTest {
    private static final Instant NOW = Instant.parse("2030-06-15T00:00:00Z");

    @Test
    void agreesWithTheJdkOnAllThreeFormats() {
        List<DateTimeFormatter> formats = Stream.of(
                        "EEE, dd MMM yyyy HH:mm:ss 'GMT'",
                        "EEEE, dd-MMM-yy HH:mm:ss 'GMT'",
                        "EEE MMM ppd HH:mm:ss yyyy")
                .map(pattern -> DateTimeFormatter.ofPattern(pattern, Locale.US).withZone(ZoneOffset.UTC))
                .toList();
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 500; i++) {
            Instant time = NOW.plusSeconds(random.nextLong(-1_500_000_000, 1_500_000_000));
            assertThat(DateText.format(time.getEpochSecond()))
                    .isEqualTo(formats.get(0).format(time));
            for (DateTimeFormatter format : formats) {
                String text = format.format(time);
                assertThat(DateText.parse(text, NOW)).as(text).isEqualTo(time);
                char[] damaged = text.toCharArray();
                damaged[random.nextInt(damaged.length)] = '?';
                assertThat(DateText.parse(new String(damaged), NOW))
                        .as(new String(damaged))
                        .isNull();
            }
        }
    }

    @Test
    void aShortYearIsAtMostFiftyYearsAhead() {
        assertThat(DateText.parse("Friday, 14-Jun-80 00:00:00 GMT", NOW)).hasToString("2080-06-14T00:00:00Z");
        assertThat(DateText.parse("Monday, 16-Jun-80 00:00:00 GMT", NOW)).hasToString("1980-06-16T00:00:00Z");
    }

    @Test
    void aDateThatDoesNotExistIsInvalid() {
        assertThat(DateText.parse("Mon Feb 30 00:00:00 2020", NOW)).isNull();
        assertThat(DateText.parse("Monday, 01-Foo-20 00:00:00 GMT", NOW)).isNull();
    }
}
