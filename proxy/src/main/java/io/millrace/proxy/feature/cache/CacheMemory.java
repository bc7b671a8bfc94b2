package io.millrace.proxy.feature.cache;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;

/** The bytes that the cache holds: its entries, responses that are arriving, and evicted bodies that clients still read. */
@NullMarked
final class CacheMemory {

    private final AtomicLong usedBytes = new AtomicLong();
    private final LongConsumer onShort;
    private volatile long limitBytes;

    /** @param onShort gets the size of each reservation that fails */
    CacheMemory(long limitBytes, LongConsumer onShort) {
        this.limitBytes = limitBytes;
        this.onShort = onShort;
    }

    long usedBytes() {
        return usedBytes.get();
    }

    long limitBytes() {
        return limitBytes;
    }

    void limitBytes(long bytes) {
        limitBytes = bytes;
    }

    /** Larger bodies stream through. */
    long maxBodyBytes() {
        return limitBytes / 8;
    }

    boolean tryReserve(long bytes) {
        for (long used = usedBytes.get(); used + bytes <= limitBytes; used = usedBytes.get()) {
            if (usedBytes.compareAndSet(used, used + bytes)) {
                return true;
            }
        }
        onShort.accept(bytes);
        return false;
    }

    void release(long bytes) {
        usedBytes.addAndGet(-bytes);
    }
}
