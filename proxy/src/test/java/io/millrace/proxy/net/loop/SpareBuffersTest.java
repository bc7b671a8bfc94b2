package io.millrace.proxy.net.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SpareBuffersTest {
    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);
    private final SpareBuffers buffers = new SpareBuffers(allocator);

    @Test
    void manyHoldersAtOnceGetSmallBuffersBeyondThoseThatAreKept() {
        for (int kept : new int[] {0, 64, 64}) {
            List<ByteBuf> held =
                    Stream.generate(() -> buffers.takeKeptOrSmall(2)).limit(500).toList();

            assertThat(allocator.metric().usedDirectMemory()).isEqualTo(kept * 16_384L + (500 - kept) * 1024L);
            held.forEach(buffers::restock);
        }
        buffers.free();
        assertThat(allocator.metric().usedDirectMemory()).isZero();
    }
}
