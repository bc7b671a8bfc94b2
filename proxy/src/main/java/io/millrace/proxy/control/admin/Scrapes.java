package io.millrace.proxy.control.admin;

import io.millrace.proxy.stats.metrics.PrometheusText;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * Answers scrapes from one buffer. With thousands of endpoints a scrape has megabytes, and a new array for each would fill the old generation.
 *
 * <p>Threading: the {@link Work} thread, which starts a task only after the connections have retained the previous answer.
 */
@NullMarked
public final class Scrapes {
    /** A larger scrape is held compressed, because the buffer stays on the heap. */
    static final int MAX_PLAIN_BYTES = 4 << 20;

    private final BiConsumer<ByteBuf, Runnable> writer;
    private ByteBuf buffer = newBuffer();

    /** After a large scrape, the next is compressed from its start, so the buffer stays small. */
    private boolean expectsLarge;

    /** @param writer runs its second argument every few kilobytes */
    public Scrapes(BiConsumer<ByteBuf, Runnable> writer) {
        this.writer = writer;
    }

    public Answer next() {
        if (buffer.refCnt() > 1) {
            // A slow client is still reading the previous scrape.
            buffer.release();
            buffer = newBuffer();
        }
        int limitBytes = expectsLarge ? CompressedBody.BLOCK_BYTES / 2 : MAX_PLAIN_BYTES;
        CompressedBody large = new CompressedBody();
        writer.accept(buffer.clear(), () -> {
            if (buffer.readableBytes() > limitBytes) {
                large.moveFrom(buffer);
            }
        });
        expectsLarge = large.length() + buffer.readableBytes() > MAX_PLAIN_BYTES;
        if (large.length() > 0) {
            large.moveFrom(buffer);
            buffer.release();
            buffer = newBuffer();
            return new Answer.Large(PrometheusText.CONTENT_TYPE, large);
        }
        return new Answer.Buffered(PrometheusText.CONTENT_TYPE, buffer);
    }

    /** On the heap, so that the last buffer needs no release. Composite, so that growing leaves no copies behind. */
    private static ByteBuf newBuffer() {
        // One from the allocator would be reported as a leak.
        return new CompositeByteBuf(UnpooledByteBufAllocator.DEFAULT, false, Integer.MAX_VALUE);
    }
}
