package io.millrace.proxy.traffic.accesslog;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class LineRingTest {

    private static boolean offer(LineRing ring, String line) {
        byte[] bytes = line.getBytes(US_ASCII);
        return ring.tryOffer(bytes, bytes.length);
    }

    private static String take(LineRing ring, int most) {
        ByteBuffer next = ring.peek(ring.end());
        byte[] bytes = new byte[Math.min(most, next.remaining())];
        next.get(bytes);
        ring.taken(bytes.length, ring.end());
        return new String(bytes, US_ASCII);
    }

    @Test
    void whatHasNoRoomIsNotTakenEvenInPart() {
        LineRing ring = new LineRing(16);
        assertThat(offer(ring, "0123456789\n")).isTrue();
        assertThat(offer(ring, "abcdef")).isFalse();
        assertThat(offer(ring, "abcd\n")).isTrue();
        assertThat(offer(ring, "")).isTrue();
        assertThat(offer(ring, "x")).isFalse();
        assertThat(take(ring, 100)).isEqualTo("0123456789\nabcd\n");
        assertThat(offer(ring, "x")).isTrue();
    }

    @Test
    void eachQuarterCompletesOneBatchWhateverWasTaken() {
        LineRing ring = new LineRing(16);
        offer(ring, "123");
        assertThat(ring.completesBatch()).isFalse();
        offer(ring, "4");
        assertThat(ring.completesBatch()).isTrue();
        assertThat(ring.completesBatch()).isFalse();
        take(ring, 1);
        offer(ring, "5678");
        assertThat(ring.completesBatch()).isTrue();
    }

    @Test
    void itGivesBackWhatItWasGivenWhateverTheTurns() {
        for (long seed = 0; seed < 300; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            LineRing ring = new LineRing(1 << (1 + random.nextInt(7)));
            StringBuilder expected = new StringBuilder();
            StringBuilder got = new StringBuilder();
            for (int turn = 0; turn < 200; turn++) {
                String line = "abcdefghijklmnopqrstuvwxyz".substring(0, random.nextInt(26)) + "\n";
                if (random.nextBoolean() && offer(ring, line)) {
                    expected.append(line);
                } else if (random.nextBoolean()) {
                    got.append(take(ring, random.nextInt(40)));
                }
            }
            got.append(take(ring, 1000)).append(take(ring, 1000));
            assertThat(got.toString()).as("seed %d", seed).isEqualTo(expected.toString());
        }
    }

    @Test
    void twoThreadsLoseNothing() throws Exception {
        LineRing ring = new LineRing(256);
        int lines = 200_000;
        Thread writing = new Thread(() -> {
            for (int i = 0; i < lines; i++) {
                while (!offer(ring, i + "\n")) {
                    Thread.onSpinWait();
                }
            }
        });
        writing.start();
        int next = 0;
        StringBuilder rest = new StringBuilder();
        while (next < lines) {
            rest.append(take(ring, 1000));
            int start = 0;
            for (int end = rest.indexOf("\n"); end >= 0; end = rest.indexOf("\n", start)) {
                assertThat(rest.substring(start, end)).isEqualTo(Integer.toString(next++));
                start = end + 1;
            }
            rest.delete(0, start);
        }
        writing.join();
        assertThat(rest).isEmpty();
    }
}
