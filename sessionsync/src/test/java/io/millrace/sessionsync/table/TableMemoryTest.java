package io.millrace.sessionsync.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class TableMemoryTest {
    @Test
    void beyondItsLimitItIsInTheHeap() {
        TableMemory memory = new TableMemory(160, ByteBuffer::allocateDirect);
        List<LongBuffer> chunks = List.of(memory.newChunk(10), memory.newChunk(10), memory.newChunk(10));
        assertThat(chunks).extracting(LongBuffer::isDirect).containsExactly(true, true, false);
        assertThat(chunks).containsOnly(LongBuffer.allocate(10));
    }

    @Test
    void aJvmThatRefusedIsNotAskedAgain() {
        AtomicInteger asked = new AtomicInteger();
        TableMemory memory = new TableMemory(1_000, bytes -> {
            asked.incrementAndGet();
            throw new OutOfMemoryError("none left, for a test");
        });
        assertThat(List.of(memory.newChunk(10), memory.newChunk(10))).containsOnly(LongBuffer.allocate(10));
        assertThat(asked).hasValue(1);
    }

    @Test
    void whatWasCollectedCanBeHadAgain() {
        TableMemory memory = new TableMemory(80, ByteBuffer::allocateDirect);
        assertThat(memory.newChunk(10).isDirect()).isTrue();
        long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        while (!memory.newChunk(10).isDirect()) {
            assertThat(endNanos - System.nanoTime()).as("patience").isPositive();
            System.gc();
        }
    }
}
