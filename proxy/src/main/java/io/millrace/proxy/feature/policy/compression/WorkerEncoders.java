package io.millrace.proxy.feature.policy.compression;

import com.github.luben.zstd.ZstdCompressCtx;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.MemoryHolder;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.WorkerMemory;
import io.millrace.proxy.traffic.policy.BodyTransform;
import io.millrace.proxy.traffic.policy.ContentCoding;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayDeque;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The encoders of one worker, and their native memory. A stream reports its own encoder to the memory budget; this
 * class reports the idle ones.
 *
 * <p>Threading: its worker. Limits: Zstandard and Brotli streams hold an encoder until they end, however slow the client
 * is. Together they get a quarter of the worker's part of the budget. At most {@value #MAX_IDLE} contexts are kept idle.
 */
@NullMarked
final class WorkerEncoders implements MemoryHolder, AutoCloseable {

    private static final int MAX_IDLE = 8;

    private final ByteBufAllocator allocator;
    private final LongSupplier limitBytes;
    private final LongConsumer noteGrowth;
    private final SharedDeflater deflater = new SharedDeflater();
    private final WholeBodyGzip wholeBodies;
    private final ArrayDeque<ZstdCompressCtx> idle = new ArrayDeque<>();

    private long inUseBytes;

    /** The most that was held since the budget last measured. Encoders that replace each other are no growth. */
    private long notedBytes;

    WorkerEncoders(ByteBufAllocator allocator, LongSupplier limitBytes, LongConsumer noteGrowth) {
        this.allocator = allocator;
        this.limitBytes = limitBytes;
        this.noteGrowth = noteGrowth;
        this.wholeBodies = new WholeBodyGzip(allocator, noteGrowth);
    }

    static WorkerEncoders of(Worker worker) {
        return worker.shared(WorkerEncoders.class, WorkerEncoders::join);
    }

    private static WorkerEncoders join(Worker worker) {
        WorkerMemory memory = worker.memory();
        WorkerEncoders encoders =
                new WorkerEncoders(worker.allocator(), () -> memory.evenShareBytes() / 4, memory::noteGrowth);
        memory.add(encoders);
        return encoders;
    }

    /** Whether one more stream of this coding stays within the limit. */
    boolean hasRoomFor(ContentCoding coding) {
        return switch (coding) {
            case ZSTD -> inUseBytes + ZstdStream.ENCODER_BYTES <= limitBytes.getAsLong();
            case BROTLI -> inUseBytes + BrotliStream.ENCODER_BYTES <= limitBytes.getAsLong();
            case GZIP -> true;
        };
    }

    /** Starts a stream. The body's {@code length}, or -1, is only a hint. */
    BodyTransform open(ContentCoding coding, int level, long length) {
        return switch (coding) {
            case ZSTD -> new ZstdStream(this, allocator, level);
            case BROTLI -> new BrotliStream(this, allocator, level, length);
            case GZIP -> {
                boolean gathers = EncoderLibraries.hasLibdeflate() && length <= WholeBodyGzip.MAX_BODY_BYTES;
                yield new GzipStream(deflater, wholeBodies, allocator, level, gathers);
            }
        };
    }

    /** A context in any state. Ownership: the caller's, until {@link #giveBack}. */
    ZstdCompressCtx takeZstd() {
        ZstdCompressCtx context = idle.isEmpty() ? new ZstdCompressCtx() : idle.removeLast();
        reserve(ZstdStream.ENCODER_BYTES);
        return context;
    }

    void giveBack(ZstdCompressCtx context) {
        release(ZstdStream.ENCODER_BYTES);
        if (idle.size() < MAX_IDLE) {
            idle.addLast(context);
        } else {
            context.close();
        }
    }

    void reserve(int bytes) {
        inUseBytes += bytes;
        long growthBytes = heldBytes() - notedBytes;
        if (growthBytes > 0) {
            notedBytes += growthBytes;
            noteGrowth.accept(growthBytes);
        }
    }

    void release(int bytes) {
        inUseBytes -= bytes;
    }

    long heldBytes() {
        return inUseBytes
                + (long) idle.size() * ZstdStream.ENCODER_BYTES
                + (long) wholeBodies.compressors() * WholeBodyGzip.COMPRESSOR_BYTES;
    }

    @Override
    public void measure(Footprint footprint) {
        notedBytes = heldBytes();
        footprint.addItems(HolderState.CACHED, wholeBodies.compressors(), WholeBodyGzip.COMPRESSOR_BYTES);
        footprint.addItems(HolderState.CACHED, idle.size(), ZstdStream.ENCODER_BYTES);
    }

    @Override
    public void shed(HolderState state, long bytes) {
        closeIdle();
    }

    private void closeIdle() {
        wholeBodies.free();
        while (!idle.isEmpty()) {
            idle.removeLast().close();
        }
    }

    @Override
    public void close() {
        closeIdle();
        deflater.close();
    }
}
