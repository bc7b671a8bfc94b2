package io.millrace.proxy.feature.otlp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class PartialSuccessTest {

    @Test
    void readsReportsAmongUnknownFieldsAndSurvivesDamage() {
        for (int seed = 0; seed < 2000; seed++) {
            Random random = new Random(seed);
            PartialSuccess sent =
                    new PartialSuccess(random.nextLong() >>> random.nextInt(1, 64), "é".repeat(random.nextInt(99)));
            ByteArrayOutputStream report = new ByteArrayOutputStream();
            report.write(0x08);
            varint(report, sent.rejected());
            report.writeBytes(new byte[] {0x1d, 1, 2, 3, 4, 0x21, 1, 2, 3, 4, 5, 6, 7, 8});
            delimited(report, 0x12, sent.message().getBytes(UTF_8));
            ByteArrayOutputStream response = new ByteArrayOutputStream();
            delimited(response, 0x12, new byte[random.nextInt(3)]);
            delimited(response, 0x0a, report.toByteArray());
            byte[] body = response.toByteArray();

            assertThat(PartialSuccess.of(body)).as("seed %d", seed).isEqualTo(sent);
            assertThat(PartialSuccess.of(Arrays.copyOf(body, random.nextInt(body.length))))
                    .as("seed %d", seed)
                    .isEqualTo(PartialSuccess.NONE);
            body[random.nextInt(body.length)] = (byte) random.nextInt();
            assertThat(PartialSuccess.of(body).rejected()).as("seed %d", seed).isNotNegative();
        }
    }

    @Test
    void aFullSuccessReportsNothing() {
        assertThat(PartialSuccess.of(new byte[] {0x0a, 0})).isEqualTo(PartialSuccess.NONE);
        assertThat(PartialSuccess.of("{\"partialSuccess\":{}}".getBytes(UTF_8))).isEqualTo(PartialSuccess.NONE);
    }

    private static void delimited(ByteArrayOutputStream out, int tag, byte[] value) {
        out.write(tag);
        varint(out, value.length);
        out.writeBytes(value);
    }

    private static void varint(ByteArrayOutputStream out, long value) {
        long rest = value;
        for (; rest > 0x7f; rest >>>= 7) {
            out.write((int) rest | 0x80);
        }
        out.write((int) rest);
    }
}
