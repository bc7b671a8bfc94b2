package io.millrace.gtm.source;

import org.jspecify.annotations.NullMarked;

/**
 * Keeps GeoIP tables from exhausting the heap, which would end the process.
 *
 * <p>Why no fixed limit: a reload needs room beside the old tables, those of other files, and the connections.
 */
@NullMarked
public final class GeoHeap {

    /** Smaller tables, such as those of a service's own networks, are part of the configuration and its limits. */
    private static final long MIN_CHECKED_BYTES = 512 * 1024;

    /** A table does not fit. The message is for the operator. */
    public static final class FullException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        FullException(long heapBytes) {
            super("the GeoIP data does not fit into the heap of " + (heapBytes >> 20)
                    + " MiB (expected: a smaller database, or a larger -Xmx in MILLRACE_JVM_OPTS)");
        }
    }

    private GeoHeap() {}

    /** Throws unless this much can be allocated with a third of the heap, the young generation, left free. */
    static void require(long bytes) {
        Runtime runtime = Runtime.getRuntime();
        if (bytes < MIN_CHECKED_BYTES || fits(runtime, bytes)) {
            return;
        }
        // Garbage counts as used until it is collected.
        System.gc();
        if (!fits(runtime, bytes)) {
            throw new FullException(runtime.maxMemory());
        }
    }

    private static boolean fits(Runtime runtime, long bytes) {
        return runtime.totalMemory() - runtime.freeMemory() + bytes <= runtime.maxMemory() / 3 * 2;
    }
}
