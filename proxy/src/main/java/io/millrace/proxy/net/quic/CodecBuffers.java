package io.millrace.proxy.net.quic;

import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import org.jspecify.annotations.NullMarked;

/**
 * The allocator of a worker's QUIC connections. Netty needs a buffer for a moment to send a packet or to read a stream,
 * and gets the same one each time, unless that is still in use.
 *
 * <p>Threading: that worker.
 */
@NullMarked
final class CodecBuffers extends AbstractByteBufAllocator implements AutoCloseable {
    /** The size of the packets that are sent, which every path must carry (RFC 9000 section 14). */
    static final int PACKET_BYTES = 1200;

    private static final int READ_BYTES = 32 * 1024;
    private static final int READS_AT_ONCE = 16;

    private final ByteBufAllocator pool;
    private final ByteBuf packet = Unpooled.directBuffer(PACKET_BYTES);
    private final ByteBuf input = Unpooled.directBuffer(READ_BYTES);
    private final RecvByteBufAllocator streamReads = new StreamReads();
    private boolean closed;

    CodecBuffers(Worker worker) {
        super(true);
        this.pool = worker.allocator();
    }

    RecvByteBufAllocator streamReads() {
        return streamReads;
    }

    private ByteBuf lend(ByteBuf kept, int bytes) {
        return !closed && kept.refCnt() == 1 ? kept.clear().retain() : pool.directBuffer(bytes);
    }

    @Override
    protected ByteBuf newDirectBuffer(int bytes, int maxBytes) {
        return bytes == PACKET_BYTES ? lend(packet, bytes) : pool.directBuffer(bytes, maxBytes);
    }

    @Override
    protected ByteBuf newHeapBuffer(int bytes, int maxBytes) {
        return pool.heapBuffer(bytes, maxBytes);
    }

    @Override
    public boolean isDirectBufferPooled() {
        return true;
    }

    @Override
    public void close() {
        closed = true;
        packet.release();
        input.release();
    }

    private final class StreamReads extends DefaultMaxMessagesRecvByteBufAllocator {
        StreamReads() {
            super(READS_AT_ONCE);
        }

        @Override
        public ExtendedHandle newHandle() {
            return new MaxMessageHandle() {
                @Override
                public int guess() {
                    return READ_BYTES;
                }

                @Override
                public ByteBuf allocate(ByteBufAllocator unused) {
                    return lend(input, READ_BYTES);
                }
            };
        }
    }
}
