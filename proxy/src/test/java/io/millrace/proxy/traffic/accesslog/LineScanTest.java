package io.millrace.proxy.traffic.accesslog;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class LineScanTest {

    @Test
    void scansAgreeWithPlainLoops() {
        SplittableRandom random = new SplittableRandom(1);
        for (int round = 0; round < 50_000; round++) {
            byte[] text = new byte[random.nextInt(1, 50)];
            for (int i = 0; i < text.length; i++) {
                int kind = random.nextInt(24);
                text[i] = (byte)
                        (kind == 0
                                ? random.nextInt(256)
                                : kind == 1 ? random.nextInt(9, 12) : random.nextInt(' ', 0x80));
            }
            int to = random.nextInt(text.length + 1);
            int from = random.nextInt(to + 1);
            boolean plain = true;
            int lines = 0;
            for (int at = to - 1; at >= 0; at--) {
                int octet = text[at] & 0xff;
                boolean escaped = octet < ' ' || octet > '~' || octet == '"' || octet == '\\';
                plain &= !escaped || at < from;
                lines += octet == '\n' ? 1 : 0;
            }
            byte[] copy = new byte[1 + to - from];
            assertThat(LineScan.copyIfPlain(text, from, to, copy, 1))
                    .as("round %d", round)
                    .isEqualTo(plain);
            assertThat(!plain || Arrays.equals(copy, 1, copy.length, text, from, to))
                    .as("round %d", round)
                    .isTrue();
            assertThat(LineScan.countLines(ByteBuffer.wrap(text), to))
                    .as("round %d", round)
                    .isEqualTo(lines);
        }
    }

    @Test
    void everyByteIsFoundAtEveryPlaceInAWord() {
        for (int octet = 0; octet < 256; octet++) {
            for (int at = 0; at < Long.BYTES; at++) {
                byte[] text = LineFormat.ascii("abcdefgh");
                text[at] = (byte) octet;
                assertThat(LineScan.copyIfPlain(text, 0, text.length, new byte[text.length], 0))
                        .isNotEqualTo(Escape.needs(text[at]));
            }
        }
    }
}
