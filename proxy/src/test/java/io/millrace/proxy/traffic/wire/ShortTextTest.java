package io.millrace.proxy.traffic.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ShortTextTest {

    @Test
    void agreesWithPlainLoopsWhenOneBitChanges() {
        SplittableRandom random = new SplittableRandom(1);
        for (int round = 0; round < 20_000; round++) {
            int length = random.nextInt(35);
            int from = random.nextInt(1, 4);
            int to = from + length;
            byte[] bytes = new byte[to];
            random.nextBytes(bytes);
            byte[] exact = Arrays.copyOfRange(bytes, from, to);
            byte[] lowerCase = lower(bytes, from);
            bytes[random.nextInt(to)] ^= (byte) (1 << random.nextInt(8));
            byte[] copy = new byte[length];

            assertThat(ShortText.copyLowerCase(bytes, from, to, copy, 0)).isEqualTo(length);
            assertThat(copy).isEqualTo(lower(bytes, from));
            assertThat(ShortText.equalAnyCase(lowerCase, bytes, from, to)).isEqualTo(Arrays.equals(lowerCase, copy));
            assertThat(ShortText.startsWith(exact, bytes, from))
                    .isEqualTo(Arrays.equals(exact, 0, length, bytes, from, to));
        }
    }

    private static byte[] lower(byte[] bytes, int from) {
        byte[] lower = new byte[bytes.length - from];
        for (int i = 0; i < lower.length; i++) {
            lower[i] = (byte) Octets.lower(bytes[from + i]);
        }
        return lower;
    }
}
