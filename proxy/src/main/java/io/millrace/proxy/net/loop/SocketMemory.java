package io.millrace.proxy.net.loop;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * What the kernel holds for the TCP sockets of one node, and how far their receive buffers may grow.
 *
 * <p>The {@link MemoryBudget} counts these bytes, and so may close their connection, only if they are stalled or are
 * excess: beyond a third of the container's memory. Thus the buffers of transfers that move cost no client a connection.
 *
 * <p>Threading: any thread.
 */
@NullMarked
public final class SocketMemory {

    /** Enough for a peer on the same host, whose pace depends on the scheduler and not on the round trip. */
    private static final long NEARBY_BYTES = 256 * 1024;

    /** 10 and 1 Gbit/s, doubled because up to half of a buffer is the kernel's overhead. */
    private static final long FULL_BYTES_PER_MICRO = 2500;

    private static final long REDUCED_BYTES_PER_MICRO = 250;

    /** Beyond this, a larger buffer saves no more system calls. */
    private static final long MAX_FAST_BYTES = 4 << 20;

    /** A receive buffer never shrinks, and a pooled connection may next fill it for a paused client. */
    private static final int MAX_FAST_RECEIVERS = 32;

    private final Semaphore fastReceivers = new Semaphore(MAX_FAST_RECEIVERS);
    private final LongSupplier budgetBytes;
    private final AtomicLong admittedBytes = new AtomicLong();
    private final AtomicLong excessBytes = new AtomicLong();
    private volatile long maxAdmittedBytes = Long.MAX_VALUE;

    SocketMemory(LongSupplier budgetBytes) {
        this.budgetBytes = budgetBytes;
    }

    /** Sets the memory limit of the control group, which cgroup v2 also applies to socket buffers. */
    public void containerBytes(long bytes) {
        maxAdmittedBytes = bytes / 3;
    }

    public long usedBytes() {
        return admittedBytes.get() + excessBytes.get();
    }

    /** A negative count releases bytes. */
    public void add(boolean excess, long bytes) {
        if (bytes != 0) {
            (excess ? excessBytes : admittedBytes).addAndGet(bytes);
        }
    }

    public boolean admits(long bytes) {
        return admittedBytes.get() + bytes <= maxAdmittedBytes;
    }

    /** Whether buffers must stay small, even if that costs some speed. */
    public boolean isShort() {
        return usedBytes() > budgetBytes.getAsLong() / 2;
    }

    /**
     * The buffer size that a transfer earns by its speed, so that each system call moves much. It is a power of two, and
     * therefore seldom changes.
     *
     * @param recentBytes its traffic of about the last second
     */
    public long fastTransferBytes(long recentBytes) {
        long allowed = isShort() ? 0 : Math.min(MAX_FAST_BYTES, budgetBytes.getAsLong() / 128);
        return Long.highestOneBit(Math.min(recentBytes / 4, allowed));
    }

    /** Whether one more receive buffer may grow to {@link #fastTransferBytes}. It counts until its socket closes. */
    public boolean tryAddFastReceiver() {
        return fastReceivers.tryAcquire();
    }

    public void removeFastReceiver() {
        fastReceivers.release();
    }

    /** The size from which a receive buffer stops growing. The kernel's last step may have gone well beyond it. */
    public long receiveLimitBytes(long roundTripMicros) {
        long needed = isShort()
                ? roundTripMicros * REDUCED_BYTES_PER_MICRO
                : Math.max(NEARBY_BYTES, roundTripMicros * FULL_BYTES_PER_MICRO);
        return Math.min(needed, budgetBytes.getAsLong() / 4);
    }
}
