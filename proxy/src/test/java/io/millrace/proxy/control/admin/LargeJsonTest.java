package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LargeJsonTest {
    @Test
    void aSmallReportIsSentAsItIs() {
        List<String> report = List.of("a", "b");
        assertThat(((Answer.Whole) LargeJson.of(report, () -> {})).body()).isEqualTo(Json.bytes(report));
    }

    @Test
    void aLargeReportIsPacedAndHeldCompressedForAnyNumberOfClients() throws IOException {
        List<String> report =
                IntStream.range(0, 50_000).mapToObj(i -> "pool ä " + i % 100).toList();
        byte[] plain = Json.bytes(report);
        AtomicInteger steps = new AtomicInteger();
        Answer.Large large = (Answer.Large) LargeJson.of(report, steps::incrementAndGet);
        assertThat(steps).hasValueGreaterThan(plain.length / 16_384);
        assertThat(large.length()).isEqualTo(plain.length);
        assertThat(large.heldBytes()).isLessThan(plain.length / 10);
        for (int client = 0; client < 2; client++) {
            try (InputStream body = large.body().get()) {
                assertThat(body.readAllBytes()).isEqualTo(plain);
            }
        }
    }
}
