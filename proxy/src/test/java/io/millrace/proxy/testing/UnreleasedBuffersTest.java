package io.millrace.proxy.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import org.junit.jupiter.api.Test;

class UnreleasedBuffersTest {

    @Test
    void seesABufferUntilItIsReleased() {
        UnreleasedBuffers before = UnreleasedBuffers.now();
        ByteBuf buffer = PooledByteBufAllocator.DEFAULT.directBuffer(16);
        assertThat(before.hasGainedAny()).isTrue();
        buffer.release();
        Await.until("no new buffer is left", () -> !before.hasGainedAny());
    }
}
