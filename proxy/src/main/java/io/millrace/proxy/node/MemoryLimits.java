package io.millrace.proxy.node;

import io.millrace.proxy.config.NodeConfig;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.net.loop.BufferMemory;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The memory that this process may use, and the defaults that follow from it.
 *
 * @param containerBytes the limit of its control group; {@link Long#MAX_VALUE} if there is none
 */
@NullMarked
record MemoryLimits(long heapBytes, long directBytes, long containerBytes) {
    private static final Logger LOG = LoggerFactory.getLogger(MemoryLimits.class);
    private static final long MIB = 1024 * 1024;
    /** A worker's own tables and buffers take about a quarter of this. */
    private static final long HEAP_PER_WORKER_BYTES = 4 * MIB;

    private static final long RESERVE_PER_WORKER_BYTES = MIB / 4;

    static MemoryLimits ofThisProcess() {
        return new MemoryLimits(
                Runtime.getRuntime().maxMemory(), BufferMemory.limitBytes(), SystemMemory.HOST.limitBytes());
    }

    /** The limits for clients if features, such as the cache, hold this much direct memory. */
    MemoryLimits beside(long reservedBytes) {
        // The budget's three quarters shrink by as much, down to half of the whole.
        long leftBytes = Math.max(directBytes - reservedBytes / 3 * 4, directBytes / 3 * 2);
        return new MemoryLimits(heapBytes, leftBytes, containerBytes);
    }

    /** The configured number of workers, or one per processor as far as the heap has room for them. */
    int workers(NodeConfig node, int processors) {
        return node.workers() != 0
                ? node.workers()
                : (int) Math.max(1, Math.min(processors, heapBytes / HEAP_PER_WORKER_BYTES));
    }

    /**
     * The default budget. All of it may end up on the heap, where it gets half, or what a large configuration leaves.
     * It may also end up in direct buffers, which need less room to spare, because no collector copies them.
     */
    long defaultBudgetBytes(int workers, long configBytes) {
        long besideConfig = HeapRoom.usableOf(heapBytes) - configBytes / MIB * MIB;
        long onHeap = Math.clamp(besideConfig, heapBytes / 8, heapBytes / 2);
        long most = Math.min(Math.min(onHeap, directBytes / 4 * 3), containerBytes / 4);
        return Math.max(most / 2, most - workers * RESERVE_PER_WORKER_BYTES);
    }

    /** The configured budget, or the default. */
    long budgetBytes(NodeConfig node, int workers, long configBytes) {
        return node.memoryBudgetBytes() == 0 ? defaultBudgetBytes(workers, configBytes) : node.memoryBudgetBytes();
    }

    /** Warns if the configured budget cannot protect the process. */
    void checkBudget(NodeConfig node, int workers, long configBytes) {
        long fitting = defaultBudgetBytes(workers, configBytes);
        if (node.memoryBudgetBytes() > fitting + fitting / 2) {
            LOG.warn(
                    "node.memory-budget is {} MiB, but the memory limits of this process are safe for about {} MiB;"
                            + " lower it, or raise the limits (-Xmx in MILLRACE_JVM_OPTS)",
                    node.memoryBudgetBytes() / MIB,
                    fitting / MIB);
        }
    }
}
