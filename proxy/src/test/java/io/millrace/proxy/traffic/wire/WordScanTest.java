package io.millrace.proxy.traffic.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** The scans that read several bytes at a time agree with plain loops. */
class WordScanTest {

    private static final byte[] EDGES = {
        0, '\t', '\r', 0x1f, ' ', '#', '%', '&', '+', ',', '-', 0x7e, 0x7f, -128, -84, -2, -1, -1, -1
    };

    @Test
    void scansAgreeWithPlainLoops() {
        SplittableRandom random = new SplittableRandom(1);
        for (int round = 0; round < 50_000; round++) {
            byte[] bytes = new byte[random.nextInt(1, 70)];
            int oneIn = random.nextInt(1, 30);
            for (int i = 0; i < bytes.length; i++) {
                bytes[i] = random.nextInt(oneIn) == 0 ? EDGES[random.nextInt(EDGES.length)] : (byte) '~';
            }
            int to = random.nextInt(bytes.length + 1);
            int from = random.nextInt(Math.min(to, 9) + 1);
            int valueEnd = to;
            boolean comma = false;
            int targetEnd = to;
            int printableEnd = bytes.length;
            for (int p = bytes.length - 1; p >= from; p--) {
                printableEnd = bytes[p] >= 0x20 && bytes[p] < 0x7f ? printableEnd : p;
            }
            for (int p = to - 1; p >= from; p--) {
                valueEnd = Octets.fieldValue(bytes[p]) ? valueEnd : p;
                comma |= bytes[p] == ',';
                targetEnd = Octets.target(bytes[p]) ? targetEnd : p;
            }
            assertThat(Octets.fieldValueEnd(bytes, from, to))
                    .as("round %d", round)
                    .isEqualTo(valueEnd);
            assertThat(Octets.hasComma(bytes, from, to)).as("round %d", round).isEqualTo(comma);
            assertThat(Octets.targetEnd(bytes, from, to)).as("round %d", round).isEqualTo(targetEnd);
            assertThat(Octets.skipPrintable(bytes, from, to))
                    .as("round %d", round)
                    .isBetween(Math.min(printableEnd, Math.min(to, bytes.length - 32)), printableEnd);
        }
    }
}
