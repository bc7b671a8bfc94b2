package io.millrace.proxy.node;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.control.report.InForce;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The share of the heap that a configuration may take. {@code check}, a preview and a reload all ask here, so that they
 * agree.
 *
 * <p>Threading: immutable.
 */
@NullMarked
public final class ConfigMemory {
    private static final long MIB = 1024 * 1024;
    private static final long EMPTY_NODE_BYTES = 14 * MIB;

    private final ConfigSize size;
    private final long heapBytes;
    private final long limitBytes;

    /** @param startedOrNull what the node started with; it may always return to that size */
    ConfigMemory(long heapBytes, int workers, @Nullable Config startedOrNull) {
        this.size = new ConfigSize(workers);
        this.heapBytes = heapBytes;
        // The rest is for clients, for reading the next configuration, and for the collector.
        long shareBytes = Math.max(MIB, heapBytes / 8 * 5 - EMPTY_NODE_BYTES);
        this.limitBytes = Math.max(shareBytes, startedOrNull == null ? 0 : size.of(startedOrNull));
    }

    /** Why a node with this process's heap and processors would refuse a reload with the file; null if it fits. */
    public static @Nullable String check(Config file) {
        MemoryLimits limits = MemoryLimits.ofThisProcess();
        int workers = limits.workers(file.node(), Runtime.getRuntime().availableProcessors());
        return new ConfigMemory(limits.heapBytes(), workers, null).problemOf(file);
    }

    /** Why the file is too large for this heap, whatever the node holds now; null if it fits. */
    @Nullable
    String problemOf(Config file) {
        long bytes = size.of(file);
        return bytes <= limitBytes ? null : "needs " + shortage(bytes);
    }

    /** Throws {@link HeapRoom.FullException} unless the heap has room for both configurations during the switch. */
    void requireRoom(InForce active, Config next) {
        HeapRoom.require(size.ofSwitch(active.config(), active.pools().stream().map(Pool::config), next));
    }

    String shortage(long configBytes) {
        String when = "with " + size.workers() + (size.workers() == 1 ? " worker" : " workers");
        return HeapRoom.shortage((configBytes + EMPTY_NODE_BYTES) / 5 * 8, heapBytes, when);
    }

    ConfigSize size() {
        return size;
    }

    /** The limit with discovered and resolved endpoints, which get some room beside the largest file too. */
    long resolvedLimitBytes(long writtenBytes) {
        return Math.max(limitBytes, writtenBytes + heapBytes / 16);
    }
}
