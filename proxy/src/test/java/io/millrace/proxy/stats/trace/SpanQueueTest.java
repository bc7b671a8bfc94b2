package io.millrace.proxy.stats.trace;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SpanQueueTest {
    private int batches;
    private final SpanQueue queue = new SpanQueue(() -> batches++);

    private void offer(int count) {
        for (int i = 0; i < count; i++) {
            queue.offer(span(i));
        }
    }

    private static Span span(long id) {
        return new Span(
                new Span.Ids(1, 2, id, 0), new Span.Request("web", "GET", "a", "/"), 10, 5, 200, "app", null, null);
    }

    @Test
    void spansLeaveInTheirOrder() {
        queue.offer(span(1));
        queue.offer(span(2));
        queue.offer(span(3));
        assertThat(queue.take()).containsExactly(span(1), span(2), span(3));
        assertThat(queue.take()).isEmpty();
    }

    @Test
    void whatFindsItFullIsDroppedAndCounted() {
        offer(SpanQueue.MOST + 10);
        assertThat(queue.dropped().sum()).isEqualTo(10);
        for (int taken = 0; taken < SpanQueue.MOST; taken += SpanQueue.BATCH) {
            assertThat(queue.take()).hasSize(SpanQueue.BATCH);
        }
        queue.offer(span(1));
        assertThat(queue.take()).containsExactly(span(1));
        assertThat(queue.dropped().sum()).isEqualTo(10);
    }

    @Test
    void eachBatchThatIsFullIsAnnounced() {
        offer(SpanQueue.BATCH - 1);
        assertThat(batches).isZero();
        offer(10);
        assertThat(batches).isEqualTo(1);
        assertThat(queue.take()).hasSize(SpanQueue.BATCH);
        offer(SpanQueue.BATCH);
        assertThat(batches).isEqualTo(2);
    }
}
