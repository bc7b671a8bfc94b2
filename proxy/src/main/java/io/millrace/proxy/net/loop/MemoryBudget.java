package io.millrace.proxy.net.loop;

import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The limit on the memory that clients and backends can make one node hold, and the sum of what its workers hold.
 *
 * <p>No worker has a fixed share: any of them may use all of the budget, and holders are ranked across all of them.
 *
 * <p>Threading: any thread. Workers come here once for many requests; see {@link WorkerMemory}.
 */
@NullMarked
public final class MemoryBudget {
    private static final Logger LOG = LoggerFactory.getLogger(MemoryBudget.class);
    private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long SMALLEST_STEP_BYTES = 16 * 1024;
    private static final long LARGEST_STEP_BYTES = 4 * 1024 * 1024;

    private final List<WorkerMemory> workers = new CopyOnWriteArrayList<>();
    private final MemoryCensus measured = new MemoryCensus();
    private final AtomicLong estimatedBytes = new AtomicLong();
    private final AtomicLong windowBytes = new AtomicLong();
    private final SocketMemory sockets = new SocketMemory(this::limitBytes);
    private final Map<ShedKind, LongAdder> shed = new EnumMap<>(ShedKind.class);
    private volatile long limitBytes = Long.MAX_VALUE / 2;
    private long nextLogNanos = NanoClock.now();

    MemoryBudget() {
        for (ShedKind kind : ShedKind.values()) {
            shed.put(kind, new LongAdder());
        }
    }

    void join(WorkerMemory worker) {
        workers.add(worker);
    }

    public long limitBytes() {
        return limitBytes;
    }

    /** Sets the limit. If more is in use, workers shed at once. */
    public void limitBytes(long bytes) {
        if (bytes != limitBytes) {
            limitBytes = bytes;
            workers.forEach(WorkerMemory::requestCensus);
        }
    }

    /** What all workers held when each last measured. */
    public synchronized long usedBytes() {
        return measured.totalBytes();
    }

    public SocketMemory sockets() {
        return sockets;
    }

    /** How many holders of a kind were closed or refused. */
    public LongAdder shed(ShedKind kind) {
        return shed.computeIfAbsent(kind, absent -> new LongAdder());
    }

    public long totalShed() {
        return shed.values().stream().mapToLong(LongAdder::sum).sum();
    }

    /** Grants up to {@code wanted} bytes. All grants together are at most an eighth of the limit. */
    int reserveWindow(int wanted) {
        long most = limitBytes / 8;
        long before = windowBytes.getAndUpdate(used -> Math.max(used, Math.min(most, used + wanted)));
        return (int) Math.max(0, Math.min(wanted, most - before));
    }

    void releaseWindow(int bytes) {
        windowBytes.addAndGet(-bytes);
    }

    long evenShareBytes() {
        return limitBytes / Math.max(1, workers.size());
    }

    /** How much a worker may grow before it reports. All workers together hide at most 1/32 of the budget. */
    long stepBytes() {
        long share = evenShareBytes() / 32;
        return Math.max(SMALLEST_STEP_BYTES, Math.min(LARGEST_STEP_BYTES, share));
    }

    /** Changes the upper estimate of what all workers hold. Returns by how much it exceeds the limit. */
    long addToEstimate(long bytes) {
        return estimatedBytes.addAndGet(bytes) - limitBytes;
    }

    /** Replaces a worker's previous census by its current one. */
    synchronized void replace(MemoryCensus previous, MemoryCensus current) {
        measured.add(previous, -1);
        measured.add(current, 1);
    }

    /** Whether holders must be shed. It is true a little below the limit, so that a census always buys some room. */
    synchronized boolean full() {
        return measured.totalBytes() > limitBytes - limitBytes / 16;
    }

    /** A worker's share of what must be shed to get back to 7/8 of the limit. */
    synchronized MemoryCensus victimsIn(MemoryCensus own) {
        long eighth = limitBytes / 8;
        return measured.victimsIn(own, measured.totalBytes() - 7 * eighth, eighth, HolderState.ACTIVE);
    }

    /**
     * What a worker must shed beyond its share because the others have not shed theirs yet, as when they wait for a
     * processor. Only stalled and new holders are taken.
     */
    synchronized MemoryCensus emergencyVictimsIn(MemoryCensus own) {
        long eighth = limitBytes / 8;
        return own.victimsIn(own, measured.totalBytes() - 9 * eighth, eighth / workers.size(), HolderState.NEW);
    }

    void requestCensusOfOthers(WorkerMemory asking) {
        for (WorkerMemory worker : workers) {
            if (worker != asking) {
                worker.requestCensus();
            }
        }
    }

    /** Logs that holders were shed, at most once in ten seconds. */
    void logShedding(long nowNanos) {
        synchronized (this) {
            if (nowNanos - nextLogNanos < 0) {
                return;
            }
            nextLogNanos = nowNanos + LOG_INTERVAL_NANOS;
        }
        String counts = shed.entrySet().stream()
                .filter(each -> each.getValue().sum() > 0)
                .map(each -> each.getKey().name().toLowerCase(Locale.ROOT) + "=" + each.getValue())
                .collect(Collectors.joining(" "));
        LOG.warn(
                "memory budget of {} MiB reached, closing stalled and large connections first (since the start: {});"
                        + " if this is normal load, give the node more memory or raise node.memory-budget",
                limitBytes >> 20,
                counts);
    }
}
