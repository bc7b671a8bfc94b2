package io.millrace.proxy.net.tls.hello;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.tls.Hellos;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Hellos with a few bytes changed, left out or put in: one outcome however they come, and that of a plain reader. */
class ClientHelloFuzzTest {

    private static final int HELLOS_PER_SEED = 2_000;
    private static final int[] TELLING = {0, 1, 2, 3, 4, 16, 22, 32, 43, 46, 64, 127, 128, 255};

    static LongStream seeds() {
        return LongStream.of(1, 2, Long.getLong("millrace.test.seed", 3));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void damagedHellosAreReadAsAPlainReaderReadsThem(long seed) {
        RandomGenerator random = new SplittableRandom(seed);
        int refused = 0;
        int read = 0;
        for (int i = 0; i < HELLOS_PER_SEED; i++) {
            byte[] hello = damaged(sound(random), random);
            String outcome = described(hello, random);
            assertThat(outcome)
                    .as(() -> "seed " + seed + ", hello " + HexFormat.of().formatHex(hello))
                    .isEqualTo(PlainHello.described(hello));
            refused += outcome.equals("refused") ? 1 : 0;
            read += outcome.contains("[") ? 1 : 0;
        }
        assertThat(refused).as("refused, seed %d", seed).isGreaterThan(HELLOS_PER_SEED / 10);
        assertThat(read).as("read, seed %d", seed).isGreaterThan(HELLOS_PER_SEED / 10);
    }

    private static String described(byte[] hello, RandomGenerator random) {
        ClientHelloReader reader = new ClientHelloReader();
        HelloOutcome outcome = null;
        for (int at = 0; at < hello.length && outcome == null; ) {
            int piece = Math.min(hello.length - at, random.nextInt(1, 100));
            ByteBuf in = Unpooled.wrappedBuffer(hello, at, piece);
            outcome = reader.readOrNull(in);
            at += piece - in.readableBytes();
            assertThat(reader.heldBytes()).isLessThanOrEqualTo(Math.max(64, 2 * at));
        }
        if (outcome instanceof ClientHello sound) {
            return sound.serverNameOrNull() + " " + sound.protocols();
        }
        return outcome == null ? "more" : "refused";
    }

    private static byte[] sound(RandomGenerator random) {
        Hellos hello = random.nextBoolean() ? Hellos.hello() : Hellos.bare();
        if (random.nextBoolean()) {
            hello.name("A.example.com");
        }
        if (random.nextBoolean()) {
            hello.protocols("h2", "http/1.1");
        }
        if (random.nextInt(8) == 0) {
            hello.postQuantumKey();
        }
        return Hellos.records(hello.message(), random.nextBoolean() ? Hellos.RECORD : random.nextInt(1, 200));
    }

    private static byte[] damaged(byte[] hello, RandomGenerator random) {
        byte[] damaged = hello;
        for (int changes = random.nextInt(3); changes > 0; changes--) {
            int at = random.nextInt(damaged.length);
            byte other = (byte) (random.nextBoolean() ? TELLING[random.nextInt(TELLING.length)] : random.nextInt());
            byte[] head = Arrays.copyOf(damaged, at);
            byte[] tail = Arrays.copyOfRange(damaged, at, damaged.length);
            byte[] tailAfter = Arrays.copyOfRange(damaged, at + 1, damaged.length);
            damaged = switch (random.nextInt(3)) {
                case 0 -> Hellos.join(head, new byte[] {other}, tailAfter);
                case 1 -> Hellos.join(head, new byte[] {other}, tail);
                default -> Hellos.join(head, tailAfter);
            };
        }
        return damaged;
    }
}
