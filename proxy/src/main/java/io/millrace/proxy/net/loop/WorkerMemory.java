package io.millrace.proxy.net.loop;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One worker's part in the {@link MemoryBudget}: it measures the worker's holders, and sheds them when the node is full.
 *
 * <p>The data path never credits what it frees, so the count cannot leak. It only adds to one plain field what might
 * have been allocated. That sum and the last census give an upper estimate. When the estimate of the node passes the
 * limit, the workers take a census of what is really held, and only that decides about shedding. A background census
 * keeps the estimate low and the metric current; it takes a few connections per tick, so that it delays no request.
 *
 * <p>Threading: the worker, except {@link #requestCensus}.
 */
@NullMarked
public final class WorkerMemory {
    private static final Logger LOG = LoggerFactory.getLogger(WorkerMemory.class);
    private static final long BACKGROUND_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int CONNECTIONS_PER_TICK = 256;
    /** The least that a read is assumed to allocate: even one byte may need a buffer. */
    private static final int READ_BYTES = 1024;

    private final MemoryBudget budget;
    private final ConnectionList connections;
    private final Executor loop;
    private final LongSupplier clock;
    private final Set<MemoryHolder> others = new LinkedHashSet<>();
    private final Footprint footprint = new Footprint();
    private final MemoryCensus published = new MemoryCensus();
    private final MemoryCensus counting = new MemoryCensus();
    private final AtomicBoolean censusRequested = new AtomicBoolean();
    private final LogBudget faultLog = new LogBudget();

    private long unreportedBytes;
    private long stepBytes;
    /** This worker's part of the node's estimate. */
    private long estimatedBytes;

    private long estimatedAtWalkStartBytes;
    private ConnectionList.@Nullable Walk background;
    private long censusNanos;
    /** The instant at which holders are judged. It stays the same from a census to the shedding, and so do the ranks. */
    private long nowNanos;

    private boolean overLimit;
    private boolean exhausted;
    private boolean lostAny;

    WorkerMemory(MemoryBudget budget, ConnectionList connections, Executor loop, LongSupplier clock) {
        this.budget = budget;
        this.connections = connections;
        this.loop = loop;
        this.clock = clock;
        this.censusNanos = clock.getAsLong();
        budget.join(this);
    }

    /** Adds a holder that is not among the worker's client connections. */
    public void add(MemoryHolder holder) {
        others.add(holder);
    }

    public void remove(MemoryHolder holder) {
        others.remove(holder);
    }

    /** The budget divided by the number of workers, for parts that limit themselves. */
    public long evenShareBytes() {
        return budget.evenShareBytes();
    }

    public SocketMemory sockets() {
        return budget.sockets();
    }

    /** By how much of {@code wanted} a receive window may grow; 0 if memory is short. {@link #releaseWindow} must follow. */
    public int reserveWindow(int wanted) {
        return published.totalBytes() > evenShareBytes() / 2 ? 0 : budget.reserveWindow(wanted);
    }

    public void releaseWindow(int bytes) {
        budget.releaseWindow(bytes);
    }

    /** Notes a read from a socket. Its bytes may end up in a buffer that has twice their size. */
    public void noteRead(int bytes) {
        noteGrowth(READ_BYTES + 2L * bytes);
    }

    /** Notes an allocation that may be much larger than the read that caused it. Nothing is shed within this call. */
    public void noteGrowth(long bytes) {
        unreportedBytes += bytes;
        if (unreportedBytes >= stepBytes) {
            report(estimatedBytes + unreportedBytes);
            unreportedBytes = 0;
        }
    }

    private void report(long estimate) {
        long excessBytes = budget.addToEstimate(estimate - estimatedBytes);
        estimatedBytes = estimate;
        stepBytes = budget.stepBytes();
        exhausted = excessBytes > budget.limitBytes() / 4;
        if (excessBytes > 0 && !overLimit) {
            overLimit = true;
            runLater(this::enforce);
        }
    }

    /** Whether the node is so far over its limit that this worker must not wait for {@link #enforce} to stop growing. */
    public boolean exhausted() {
        return exhausted && unreportedBytes + estimatedBytes - published.totalBytes() > 8 * stepBytes;
    }

    /**
     * Sheds holders if the node is over its limit. Sockets call it after each event, outside of any handler, because one
     * turn of the loop can read from thousands of them.
     */
    public void enforce() {
        if (overLimit) {
            takeCensus();
            if (budget.full() || budget.addToEstimate(0) > 0) {
                budget.requestCensusOfOthers(this);
            }
            shedIfFull();
        }
    }

    /** Counts a holder that was closed or refused. */
    public void countShed(ShedKind kind) {
        budget.shed(kind).increment();
        lostAny = true;
    }

    /** Has this worker measure soon, and shed its share if the node is full. Threading: any thread. */
    void requestCensus() {
        if (censusRequested.compareAndSet(false, true)) {
            runLater(() -> {
                censusRequested.set(false);
                takeCensus();
                shedIfFull();
            });
        }
    }

    private void runLater(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException ignored) {
            // The loop is stopping, which frees all that it holds.
        }
    }

    /** Continues the background census. */
    void tick() {
        nowNanos = clock.getAsLong();
        if (background == null) {
            if (nowNanos - censusNanos < BACKGROUND_INTERVAL_NANOS) {
                return;
            }
            background = beginCensus();
        }
        if (count(background, CONNECTIONS_PER_TICK)) {
            endCensus();
        }
    }

    private void takeCensus() {
        nowNanos = clock.getAsLong();
        ConnectionList.Walk walk = beginCensus();
        count(walk, Integer.MAX_VALUE);
        walk.end();
        // Keeps the report from scheduling another census, which would find the same.
        overLimit = true;
        endCensus();
        overLimit = false;
    }

    private ConnectionList.Walk beginCensus() {
        endBackgroundWalk();
        counting.clear();
        estimatedAtWalkStartBytes = estimatedBytes;
        unreportedBytes = 0;
        return connections.walk();
    }

    private void endBackgroundWalk() {
        if (background != null) {
            background.end();
            background = null;
        }
    }

    /** Counts at most so many connections. Returns whether the walk has reached its end. */
    private boolean count(ConnectionList.Walk walk, int most) {
        for (int i = 0; i < most; i++) {
            DownstreamConnection connection = walk.nextOrNull();
            if (connection == null) {
                return true;
            }
            counting.add(measure(connection));
        }
        return false;
    }

    private void endCensus() {
        endBackgroundWalk();
        for (MemoryHolder holder : others) {
            counting.add(measure(holder));
        }
        budget.replace(published, counting);
        published.clear();
        published.add(counting, 1);
        censusNanos = nowNanos;
        report(published.totalBytes() + estimatedBytes - estimatedAtWalkStartBytes);
    }

    private Footprint measure(MemoryHolder holder) {
        footprint.reset(nowNanos);
        try {
            holder.measure(footprint);
        } catch (RuntimeException fault) {
            logFault(fault);
        }
        return footprint;
    }

    private void shedIfFull() {
        if (budget.full()) {
            shed(budget.victimsIn(published));
            shed(budget.emergencyVictimsIn(published));
        }
        if (lostAny) {
            lostAny = false;
            budget.logShedding(NanoClock.now());
        }
    }

    /** Sheds so many bytes of each rank, the oldest connections first. */
    private void shed(MemoryCensus victims) {
        if (victims.totalBytes() == 0) {
            return;
        }
        ConnectionList.Walk walk = connections.walk();
        for (MemoryHolder each = walk.nextOrNull(); each != null; each = walk.nextOrNull()) {
            shedIfChosen(each, victims);
        }
        walk.end();
        List.copyOf(others).forEach(holder -> shedIfChosen(holder, victims));
        BufferMemory.trimThreadCache();
        takeCensus();
    }

    private void shedIfChosen(MemoryHolder holder, MemoryCensus victims) {
        measure(holder);
        for (int i = 0; i < MemoryCensus.STATES.size(); i++) {
            HolderState state = MemoryCensus.STATES.get(i);
            int rank = MemoryCensus.rank(state, footprint.itemBytes(state));
            long bytes = Math.min(footprint.bytes(state), victims.bytesAt(rank));
            if (bytes > 0) {
                victims.add(rank, -bytes);
                try {
                    holder.shed(state, bytes);
                } catch (RuntimeException fault) {
                    logFault(fault);
                }
            }
        }
    }

    /** A fault of one holder must not end the connection whose event happened to start the census. */
    private void logFault(RuntimeException fault) {
        if (faultLog.tryTake(nowNanos)) {
            LOG.error("internal error while enforcing the memory budget", fault);
        }
    }
}
