package io.millrace.proxy.net.loop;

import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.internal.PlatformDependent;

/** The memory outside of the heap that buffers take. Threading: any thread. */
public final class BufferMemory {

    private BufferMemory() {}

    public static long usedBytes() {
        long all = PlatformDependent.usedDirectMemory();
        return all >= 0 ? all : PooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
    }

    public static long limitBytes() {
        return PlatformDependent.maxDirectMemory();
    }

    /** Returns the buffers that the allocator caches for this thread to the pool that all threads share. */
    static void trimThreadCache() {
        PooledByteBufAllocator.DEFAULT.trimCurrentThreadCache();
    }
}
