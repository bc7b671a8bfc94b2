package io.millrace.proxy.testing;

import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.internal.PlatformDependent;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import javax.management.JMException;
import javax.management.ObjectName;

/** The memory this process holds in buffers. */
public final class Memory {
    private Memory() {}

    /** Bytes of direct memory that Netty holds, in use or pooled. */
    public static long directBytes() {
        long used = PlatformDependent.usedDirectMemory();
        if (used < 0) {
            throw new IllegalStateException(
                    "direct memory is not counted (expected: a JVM started with the project's flags)");
        }
        return used;
    }

    /** Bytes of pooled direct memory that somebody holds. */
    public static long heldBytes() {
        return PooledByteBufAllocator.DEFAULT.pinnedDirectMemory();
    }

    /** Bytes of live objects, after a collection. */
    public static long liveHeapBytes() {
        System.gc();
        // The current usage would include the whole allocation buffer of each thread that has run since.
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .mapToLong(pool -> pool.getCollectionUsage().getUsed())
                .sum();
    }

    /** Objects of exactly this class that somebody can reach, after a collection. */
    public static long liveInstances(Class<?> type) {
        String histogram;
        try {
            histogram = (String) ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            "gcClassHistogram",
                            new Object[] {new String[0]},
                            new String[] {String[].class.getName()});
        } catch (JMException e) {
            throw new IllegalStateException("the JVM does not count its objects", e);
        }
        return histogram
                .lines()
                .map(line -> line.trim().split("\\s+"))
                .filter(line -> line.length > 3 && line[3].equals(type.getName()))
                .mapToLong(line -> Long.parseLong(line[1]))
                .sum();
    }
}
