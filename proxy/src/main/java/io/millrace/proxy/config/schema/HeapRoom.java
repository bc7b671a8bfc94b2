package io.millrace.proxy.config.schema;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The measured room on the heap for a configuration that is being read or applied. An {@link OutOfMemoryError} ends the
 * process, so large work asks first.
 *
 * <p>Threading: any thread but a worker. The state is static because the heap belongs to the process.
 */
@NullMarked
public final class HeapRoom {
    private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

    /** The old generation of the parallel collector. Above it, every collection is a full one. */
    private static final long USABLE_BYTES = usableOf(HEAP_BYTES);

    /** Work in steps stops at the usable part already, so that it does not repeat a collection at each step. */
    private static final long COLLECT_ABOVE_BYTES = HEAP_BYTES / 16 * 13;

    /** Smaller work is done however full the heap is, so that a busy node can still be changed, and is not paused. */
    private static final long MIN_MEASURED_BYTES = HEAP_BYTES / 32;

    private static final long MIN_NATIVE_BYTES = 64 << 20;

    private static volatile boolean enforced;

    /** The work does not fit. The message is for the operator. */
    public static final class FullException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private FullException(String need) {
            super("needs " + need);
        }
    }

    private HeapRoom() {}

    public static long usableOf(long heapBytes) {
        return heapBytes / 4 * 3;
    }

    /** Refuses work from now on. A start is never refused, because it has no clients to lose. */
    public static void enforce() {
        enforced = true;
    }

    /** Throws unless this much more fits, or is little. It may pause the process for a full collection. */
    public static void require(long bytes) {
        require(0, bytes, COLLECT_ABOVE_BYTES);
    }

    /** The same for the next step of work that has taken about {@code takenBytes} so far. */
    public static void require(long takenBytes, long bytes) {
        require(takenBytes, bytes, USABLE_BYTES);
    }

    private static void require(long takenBytes, long bytes, long limitBytes) {
        if (!enforced
                || takenBytes + bytes < MIN_MEASURED_BYTES
                || usedBytes() + bytes <= COLLECT_ABOVE_BYTES
                || survivedBytes() + bytes <= COLLECT_ABOVE_BYTES) {
            return;
        }
        System.gc();
        long neededBytes = survivedBytes() + bytes;
        if (neededBytes > limitBytes) {
            throw new FullException(shortage(neededBytes / 3 * 4, HEAP_BYTES, "beside what is in use now"));
        }
    }

    /** Throws if native allocations have left so little to the process that the kernel might soon kill it. */
    public static void requireNative(LongSupplier freeBytes) {
        if (enforced && freeBytes.getAsLong() < MIN_NATIVE_BYTES) {
            // The native memory of unused objects is freed after a collection.
            System.gc();
            throw new FullException("more memory outside the Java heap: less than " + (MIN_NATIVE_BYTES >> 20)
                    + " MiB is free (expected: fewer pools with TLS, or more memory)");
        }
    }

    /** Names the heap that is needed, the present one, and the remedy. */
    public static String shortage(long neededHeapBytes, long heapBytes, String when) {
        long neededMib = Math.ceilDiv(neededHeapBytes, 1 << 20);
        // The parallel collector keeps a ninth of -Xmx for itself.
        long optionMib = Math.ceilDiv(neededMib * 9, 8 * 64) * 64;
        return "a Java heap of at least %d MiB %s, and this process has %d MiB"
                        .formatted(neededMib, when, heapBytes >> 20)
                + " (expected: a smaller configuration, or more memory and -Xmx%dm in MILLRACE_JVM_OPTS)"
                        .formatted(optionMib);
    }

    private static long usedBytes() {
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory();
    }

    /** Leaves out what was allocated since the last collection, which is mostly garbage. */
    private static long survivedBytes() {
        long bytes = usedBytes();
        for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
            MemoryUsage collected = pool.getCollectionUsage();
            if (collected != null && pool.getName().contains("Eden")) {
                bytes -= pool.getUsage().getUsed() - collected.getUsed();
            }
        }
        return bytes;
    }
}
