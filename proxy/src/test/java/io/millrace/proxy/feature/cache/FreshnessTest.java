package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The headers that decide how long a response is used. */
final class FreshnessTest {

    private static final Instant NOW = Instant.parse("2020-01-01T00:01:00Z");

    private static Freshness of(String lines) {
        String text = lines.replace("~", "\r\n").replace("AT ", "Wed, 01 Jan 2020 ") + "\r\n";
        return Freshness.of(HeaderLines.parse(text.getBytes(StandardCharsets.ISO_8859_1)), NOW, 2);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            ETag: "1"                                                | -1         | 0
            Cache-Control: MAX-AGE="60", max-age=5                   | 60         | 2
            Cache-Control: max-age=60~Cache-Control: s-maxage=7      | 7          | 2
            Cache-Control: max-age=60, no-cache="a"                  | 0          | 2
            Cache-Control: max-age=-1                                | 0          | 2
            Cache-Control: max-age=99999999999999999999              | 2147483648 | 2
            Cache-Control: max-age=60~Age: 10~Date: AT 00:00:55 GMT  | 60         | 12
            Cache-Control: max-age=60~Age: 10~Date: AT 00:00:30 GMT  | 60         | 30
            Cache-Control: max-age=60~Age: 1.5                       | 60         | 2
            Cache-Control: max-age=60~Age: abc                       | 60         | 2
            Cache-Control: max-age=60~Age: -5                        | 60         | 2
            Cache-Control: max-age=60~Age: 0, 0                      | 60         | 2
            Cache-Control: max-age=60~Age: 0~Age: 7200               | 60         | 2
            Cache-Control: max-age=60~Age: 7200, 0                   | 60         | 7202
            Cache-Control: public; max-age=60                        | 0          | 2
            Cache-Control: a="max-age=1; no-cache", max-age=60       | 60         | 2
            Expires: AT 00:02:00 GMT~Date: AT 00:00:30 GMT           | 90         | 30
            Expires: 0                                               | 0          | 2
            """)
    void findsLifetimeAndAge(String lines, long lifetime, long age) {
        assertThat(of(lines)).extracting(Freshness::lifetime, Freshness::age).containsExactly(lifetime, age);
    }

    @Test
    void readsDirectivesHoweverTheyAreWritten() {
        for (long seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            Map<String, String> expected = new HashMap<>();
            StringBuilder header = new StringBuilder();
            for (int i = random.nextInt(6); i > 0; i--) {
                String name = text(random, "abC-", 1 + random.nextInt(3));
                boolean quoted = random.nextBoolean();
                String value = text(random, quoted ? "a1=, ;" : "a1", random.nextInt(5));
                expected.putIfAbsent(name.toLowerCase(Locale.ROOT), value);
                header.append(name).append(quoted ? "=\"" + value + "\"" : value.isEmpty() ? "" : "=" + value);
                header.append(text(random, " \t", random.nextInt(2))).append(text(random, ",", 1 + random.nextInt(2)));
            }
            assertThat(Directives.parse(header.toString()).byName())
                    .as("seed %d", seed)
                    .isEqualTo(expected);
        }
    }

    @Test
    void noiseNeverThrowsAndNeverHidesAFinalPrivate() {
        for (long seed = 0; seed < 2_000; seed++) {
            Random random = new Random(seed);
            String noise = text(random, "max-age=09\"\\,;+ \u00ff", random.nextInt(24));
            Freshness freshness =
                    of("Age: " + noise + "~Expires: " + noise + "~Cache-Control: " + noise + "~Cache-Control: private");
            assertThat(freshness.shareable()).as("seed %d", seed).isFalse();
        }
    }

    @Test
    void aRestrictionCountsBesideAnySeparator() {
        for (long seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            List<String> items = new ArrayList<>(
                    List.of("public", "max-age=60", "a=\"b\"", random.nextBoolean() ? "Private" : "no-store"));
            Collections.shuffle(items, random);
            String header = items.stream()
                    .map(item -> item + text(random, ",; \t", 1 + random.nextInt(2)))
                    .collect(Collectors.joining());
            assertThat(of("Cache-Control: " + header).shareable())
                    .as("seed %d: %s", seed, header)
                    .isFalse();
        }
    }

    private static String text(Random random, String alphabet, int length) {
        StringBuilder text = new StringBuilder();
        random.ints(length, 0, alphabet.length()).forEach(at -> text.append(alphabet.charAt(at)));
        return text.toString();
    }

    @ParameterizedTest
    @CsvSource({
        "other, a:81/dir/other",
        "/x?y, a:81/x?y",
        "https://A:81, a:81/",
        "http://b/x,",
        "//a/x,",
        "mailto:x,",
        "a b,"
    })
    void aLocationInvalidatesOnlyOnItsOwnHost(String reference, String expected) {
        assertThat(RouteCache.sameHostUrl("a:81/dir/page?q=|", reference)).isEqualTo(expected);
    }

    /** The present is at 1577836860. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ETag: "1"                                          | true  | 2147483648
            Set-Cookie: a=1                                    | false | 2147483648
            Set-Cookie2: a=1                                   | false | 2147483648
            X-Accel-Expires: 0                                 | false | 0
            X-Accel-Expires: 1                                 | true  | 1
            X-Accel-Expires: @1577836860                       | false | 0
            X-Accel-Expires: @1577836861~Date: AT 00:00:30 GMT | true  | 31
            """)
    void cookiesAndXAccelExpiresRestrictSharing(String lines, boolean shareable, long limit) {
        assertThat(of(lines)).extracting(Freshness::shareable, Freshness::limit).containsExactly(shareable, limit);
    }

    @ParameterizedTest
    @CsvSource({
        "max-age=1, 9, -1",
        "s-maxage=1, 9, 0",
        "no-cache, 0, 0",
        "must-revalidate, 0, 0",
        "proxy-revalidate, 0, 0"
    })
    void revalidationForbidsStaleResponses(String directive, long ifError, long whileRevalidate) {
        assertThat(of("Cache-Control: stale-if-error=9, " + directive))
                .extracting(Freshness::ifError, Freshness::whileRevalidate)
                .containsExactly(ifError, whileRevalidate);
    }
}
