package io.millrace.proxy.node;

import io.millrace.proxy.config.NodeConfig;
import io.millrace.proxy.net.loop.BufferMemory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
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
    /** Control groups of version 2 and 1, as a container sees them. Asking the JVM's beans would slow the start. */
    private static final List<String> CONTAINER_FILES =
            List.of("/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes");

    static MemoryLimits ofThisProcess() {
        long container = Long.MAX_VALUE;
        for (String file : CONTAINER_FILES) {
            container = Math.min(container, limitIn(Path.of(file)));
        }
        return new MemoryLimits(Runtime.getRuntime().maxMemory(), BufferMemory.limitBytes(), container);
    }

    static long limitIn(Path file) {
        try {
            return Long.parseLong(Files.readString(file).strip());
        } catch (IOException | NumberFormatException noLimit) {
            return Long.MAX_VALUE;
        }
    }

    /** The configured number of workers, or one per processor as far as the heap has room for them. */
    int workers(NodeConfig node, int processors) {
        return node.workers() != 0
                ? node.workers()
                : (int) Math.max(1, Math.min(processors, heapBytes / HEAP_PER_WORKER_BYTES));
    }

    /**
     * The default budget. All of it may end up on the heap, or all in direct buffers, so it is half of the smaller of
     * the two. The other half is for the collector, fragmentation and what the node needs for itself.
     */
    long defaultBudgetBytes(int workers) {
        long half = Math.min(Math.min(heapBytes, directBytes), containerBytes / 2) / 2;
        return Math.max(half / 2, half - workers * RESERVE_PER_WORKER_BYTES);
    }

    /** The configured budget, or the default. Warns if the configured one cannot protect the process. */
    long budgetBytes(NodeConfig node, int workers) {
        long fitting = defaultBudgetBytes(workers);
        if (node.memoryBudgetBytes() > fitting + fitting / 2) {
            LOG.warn(
                    "node.memory-budget is {} MiB, but the memory limits of this process are safe for about {} MiB;"
                            + " lower it, or raise the limits (-Xmx in MILLRACE_JVM_OPTS)",
                    node.memoryBudgetBytes() / MIB,
                    fitting / MIB);
        }
        return node.memoryBudgetBytes() == 0 ? fitting : node.memoryBudgetBytes();
    }
}
