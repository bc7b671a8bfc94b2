package io.millrace.sessionsync.table;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.lang.ref.PhantomReference;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntFunction;

/**
 * The memory of tables: outside the heap, where the collector does not copy it.
 *
 * <p>Threading: any thread. Ownership: the collector frees a chunk when nobody can read it any more.
 * <br>Limits: once the limit is reached, or the JVM has refused, chunks lie in the heap until earlier ones are freed.
 * <br>Why: docs/internals/decisions/0030-sessions-lie-outside-the-heap.md
 */
final class TableMemory {
    /** Half of the JVM's direct memory; sockets and files need some too. */
    static final TableMemory OF_PROCESS = new TableMemory(maximumDirectBytes() / 2, ByteBuffer::allocateDirect);

    private final IntFunction<ByteBuffer> allocateDirect;
    private final ReferenceQueue<ByteBuffer> freed = new ReferenceQueue<>();
    private final Map<Reference<?>, Integer> chunkBytes = new HashMap<>();
    private long leftBytes;

    TableMemory(long limitBytes, IntFunction<ByteBuffer> allocateDirect) {
        this.leftBytes = limitBytes;
        this.allocateDirect = allocateDirect;
    }

    /** So many numbers, all 0. */
    synchronized LongBuffer newChunk(int numbers) {
        for (Reference<?> chunk = freed.poll(); chunk != null; chunk = freed.poll()) {
            leftBytes += chunkBytes.remove(chunk);
        }
        int bytes = numbers * Long.BYTES;
        if (bytes <= leftBytes) {
            try {
                ByteBuffer direct = allocateDirect.apply(bytes);
                leftBytes -= bytes;
                chunkBytes.put(new PhantomReference<>(direct, freed), bytes);
                return direct.order(ByteOrder.nativeOrder()).asLongBuffer();
            } catch (OutOfMemoryError takenByOthers) {
                // Each refusal costs a full collection and half a second.
                leftBytes = 0;
            }
        }
        return LongBuffer.allocate(numbers);
    }

    /* Unless it is set, it is the size of the heap. */
    private static long maximumDirectBytes() {
        long configured = Long.parseLong(ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                .getVMOption("MaxDirectMemorySize")
                .getValue());
        return configured > 0 ? configured : Runtime.getRuntime().maxMemory();
    }
}
