package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class SecretRingTest {

    /** A ring with one secret, which follows from its time. */
    static SecretRing ring(long createdMillis) {
        byte[] secret = new byte[32];
        new Random(createdMillis).nextBytes(secret);
        return SecretRing.of(createdMillis, secret);
    }

    @Test
    void nodesThatMergeInAnyOrderAgreeAndTheOldestSecretSigns() {
        for (int seed = 0; seed < 100; seed++) {
            Random random = new Random(seed);
            List<SecretRing> rings = new ArrayList<>(random.longs(1 + random.nextInt(40), 0, 50)
                    .sorted()
                    .mapToObj(SecretRingTest::ring)
                    .toList());
            byte[] oldest = rings.get(0).keys().first();
            SecretRing expected = rings.stream().reduce(SecretRing.EMPTY, SecretRing::merge);
            while (rings.size() > 1) {
                Collections.shuffle(rings, random);
                rings.add(rings.remove(0).merge(rings.remove(0)));
            }

            assertThat(rings).as("seed %d", seed).containsExactly(expected);
            assertThat(expected.secrets()).as("seed %d", seed).hasSizeBetween(1, SecretRing.MAX_SECRETS);
            assertThat(expected.keys().first()).as("seed %d", seed).isEqualTo(oldest);
        }
    }

    @Test
    void aFullRingKeepsTheSecretThatSignedUntilNowAndTheNewest() {
        SecretRing full = SecretRing.EMPTY;
        for (int created = 10; created < 100; created++) {
            full = full.merge(ring(created));
        }

        assertThat(full.merge(ring(1)).secrets())
                .hasSize(SecretRing.MAX_SECRETS)
                .map(SecretRing.Entry::createdMillis)
                .startsWith(1L, 10L)
                .endsWith(99L);
    }

    @Test
    void aReportHasItsVersionAndThenEachTimeAndSecret() {
        assertThat(HexFormat.of().formatHex(ring(258).toReport()))
                .isEqualTo(
                        "01" + "0000000000000102" + ring(258).secrets().get(0).secret());
    }

    @Test
    void aReportIsReadWholeOrRefused() throws IOException {
        for (int seed = 0; seed < 100; seed++) {
            Random random = new Random(seed);
            SecretRing ring = random.longs(random.nextInt(20))
                    .mapToObj(SecretRingTest::ring)
                    .reduce(SecretRing.EMPTY, SecretRing::merge);
            byte[] report = ring.toReport();
            assertThat(SecretRing.ofReport(ByteBuffer.wrap(report)))
                    .as("seed %d", seed)
                    .isEqualTo(ring);

            byte[] cut = Arrays.copyOf(report, Math.max(0, report.length - random.nextInt(1, 40)));
            report[0] += (byte) random.nextInt(1, 256);
            for (byte[] refused : List.of(cut, report)) {
                assertThatIOException()
                        .as("seed %d", seed)
                        .isThrownBy(() -> SecretRing.ofReport(ByteBuffer.wrap(refused)))
                        .withMessage("damaged or of another format (expected: version 1)");
            }
        }
    }

    @Test
    void itsTextHasNoSecret() {
        assertThat(ring(1).toString()).doesNotContain(ring(1).secrets().get(0).secret());
    }
}
