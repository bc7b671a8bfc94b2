package io.millrace.proxy.feature.policy.ratelimit;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.policy.ratelimit.DemandReport.KeyDemand;
import io.millrace.proxy.feature.policy.ratelimit.DemandReport.Round;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class DemandReportTest {
    private final Random random = new Random(40);

    private DemandReport randomReport() {
        return new DemandReport(Stream.generate(() -> new Round(
                        random.nextLong(),
                        Stream.generate(() -> new KeyDemand(
                                        random.nextLong(),
                                        random.nextLong(),
                                        random.nextInt() >>> 1,
                                        random.nextInt(3)))
                                .limit(random.nextInt(4))
                                .toList()))
                .limit(1 + random.nextInt(5))
                .toList());
    }

    private static DemandReport decode(byte[] bytes, Long known) {
        return DemandReport.decode(ByteBuffer.wrap(bytes), known);
    }

    @Test
    void readsVersion1() {
        byte[] bytes = HexFormat.of()
                .parseHex("01" + "0000000000000007" + "0001" + "0000000000000002" + "0000000000000003" + "00000004"
                        + "00000005");

        assertThat(decode(bytes, null).rounds()).containsExactly(new Round(7, List.of(new KeyDemand(2, 3, 4, 5))));
        bytes[0] = 2;
        assertThat(decode(bytes, null).rounds()).isEmpty();
    }

    @Test
    void readsTheRoundsThatAreNewerThanTheKnownOne() {
        for (int run = 0; run < 500; run++) {
            DemandReport report = randomReport();
            int known = random.nextInt(report.rounds().size());

            assertThat(decode(report.encode(), 0L)).isEqualTo(report);
            assertThat(decode(report.encode(), report.rounds().get(known).id()).rounds())
                    .isEqualTo(report.rounds().subList(0, known));
        }
    }

    @Test
    void aDamagedReportNeverRefundsTokens() {
        for (int run = 0; run < 5_000; run++) {
            byte[] bytes = randomReport().encode();
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            byte[] damaged = Arrays.copyOf(bytes, random.nextBoolean() ? bytes.length : random.nextInt(bytes.length));

            assertThat(decode(damaged, null).rounds())
                    .flatMap(Round::keys)
                    .allMatch(key -> key.admitted() >= 0 && key.rejected() >= 0);
        }
    }
}
