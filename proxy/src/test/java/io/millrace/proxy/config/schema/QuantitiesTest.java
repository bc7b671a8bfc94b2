package io.millrace.proxy.config.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Seeded properties of the parsers for durations, sizes and whole numbers. */
final class QuantitiesTest {
    private final Random random = new Random(1);

    @Test
    void compoundDurationsAddUp() throws Refused {
        for (int run = 0; run < 1000; run++) {
            Duration duration =
                    Duration.ofMillis(random.nextLong(Duration.ofDays(400).toMillis()));
            String text = "%dd_%dh_%d_m%d_s_%dms"
                    .formatted(
                            duration.toDays(),
                            duration.toHoursPart(),
                            duration.toMinutesPart(),
                            duration.toSecondsPart(),
                            duration.toMillisPart())
                    .replace("_", random.nextBoolean() ? " " : "");

            assertThat(Quantities.millis(text, "")).as(text).isEqualTo(duration.toMillis());
        }
    }

    @Test
    void allSizeUnitsCountIn1024() throws Refused {
        for (int run = 0; run < 1000; run++) {
            long number = random.nextInt(1_000_000);
            int unit = random.nextInt(6);
            String text = number
                    + " ".repeat(random.nextInt(2))
                    + "kKmMgG".charAt(unit)
                    + List.of("", "b", "B", "i", "iB").get(random.nextInt(5));

            assertThat(Quantities.bytes(text, "")).as(text).isEqualTo(number << (10 * (unit / 2 + 1)));
        }
    }

    @Test
    void hugeValuesSaturateInsteadOfWrappingAround() throws Refused {
        assertThat(Quantities.whole("18446744073709551617", "")).isEqualTo(Long.MAX_VALUE);
        assertThat(Quantities.millis("999999999999999999y", "")).isEqualTo(Long.MAX_VALUE);
        assertThat(Quantities.bytes("17179869185g", "")).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void anyTextIsParsedOrRefusedWithTheTextInTheMessage() {
        String alphabet = "0019._ -+smhMkiB%";
        List<ScalarType<?>> types =
                List.of(Scalars.duration("0s", "1d"), Scalars.size("0", "1GiB"), Scalars.whole(0, 99));
        int accepted = 0;
        for (int run = 0; run < 10_000; run++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(7), 0, alphabet.length()).forEach(i -> text.append(alphabet.charAt(i)));
            try {
                assertThat(types.get(run % types.size()).parse().value(text.toString()))
                        .isNotNull();
                accepted++;
            } catch (Refused refused) {
                assertThat(refused.message(text.toString())).contains("\"" + text + "\"");
            }
        }
        assertThat(accepted).isBetween(100, 9_000);
    }
}
