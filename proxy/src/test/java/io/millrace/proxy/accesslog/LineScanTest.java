package io.millrace.proxy.accesslog;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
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
            int plainEnd = to;
            int lines = 0;
            for (int at = to - 1; at >= 0; at--) {
                int octet = text[at] & 0xff;
                boolean escaped = octet < ' ' || octet > '~' || octet == '"' || octet == '\\';
                plainEnd = escaped && at >= from ? at : plainEnd;
                lines += octet == '\n' ? 1 : 0;
            }
            assertThat(LineScan.plainEnd(text, from, to)).as("round %d", round).isEqualTo(plainEnd);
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
                assertThat(LineScan.plainEnd(text, 0, text.length))
                        .isEqualTo(Escape.needs(text[at]) ? at : text.length);
            }
        }
    }
}
