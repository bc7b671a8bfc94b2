package io.millrace.bench.compare.goodput;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class QueueingBackendTest {
    private static final long MILLISECOND = 1_000_000;

    @Test
    void fourRequestsRunAtOnceAndAHealthCheckWaitsBehindThem() {
        QueueingBackend backend = new QueueingBackend(0);

        assertThat(Stream.of("/healthz", "/", "/", "/", "/", "/healthz", "/")
                        .map(path -> backend.enqueue(path, 0) / MILLISECOND))
                .containsExactly(0L, 100L, 100L, 100L, 100L, 100L, 200L);
        assertThat(backend.enqueue("/", 30 * MILLISECOND)).isEqualTo(170 * MILLISECOND);
        assertThat(backend.enqueue("/", 900 * MILLISECOND)).isEqualTo(100 * MILLISECOND);
    }
}
