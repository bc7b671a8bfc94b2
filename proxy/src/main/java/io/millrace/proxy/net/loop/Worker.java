package io.millrace.proxy.net.loop;

import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.stats.tally.Reports;
import io.millrace.proxy.stats.tally.Tally;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadEventLoop;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ScheduledFuture;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * One event loop with all it owns. A connection, its upstream side and its timers live and die on one worker.
 *
 * <p>Threading: all methods on the loop only, except {@link #execute}, {@link #index}, {@link #stop}, {@link #newWatch} and what is
 * immutable.
 */
public final class Worker {

    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long LONGEST_STEP_NANOS = 4 * TICK_NANOS;
    private static final long IDLE_TICK_NANOS = 20 * TICK_NANOS;
    private static final int WHEEL_SLOTS = 2048;

    private final int index;
    private final LongSupplier clock;
    private final SingleThreadEventLoop loop;
    private final Transport transport;
    private final SplittableRandom random;
    private final DeadlineWheel deadlines;
    private final IdleAllowance idleUpstreams;
    private final ConnectionList connections = new ConnectionList();
    private volatile ScheduledFuture<?> ticking;
    private final SpareBuffers spareBuffers = new SpareBuffers(allocator());
    private final List<AutoCloseable> shared = new ArrayList<>(2);
    private final Reports reports;
    private final WorkerMemory memory;
    private final Tally lag = new Tally();
    private long coarseNanos;
    private boolean endsKeepAlive;
    private boolean keepAliveSuspended;
    private long ranNanos;

    /** Without connections and deadlines it ticks once a second, until somebody reads its clocks. */
    private boolean idle;

    /** Null unless an address is banned. */
    private volatile Predicate<InetAddress> banned;

    private volatile long ticks;
    private volatile boolean batchesEvents;
    private final AtomicInteger startingChildren = new AtomicInteger();
    private volatile long cutOffNanos;
    private volatile long cutOffDelayNanos;

    Worker(
            int index,
            SingleThreadEventLoop loop,
            Transport transport,
            long seed,
            int idleUpstreams,
            Reports reports,
            MemoryBudget budget,
            LongSupplier clock) {
        this.clock = clock;
        this.cutOffNanos = clock.getAsLong();
        this.index = index;
        this.loop = loop;
        this.transport = transport;
        this.random = new SplittableRandom(seed);
        this.idleUpstreams = new IdleAllowance(idleUpstreams);
        this.reports = reports;
        this.coarseNanos = clock.getAsLong();
        this.memory = new WorkerMemory(budget, connections, loop, NanoClock::now);
        memory.add(spareBuffers);
        this.deadlines = new DeadlineWheel(ranNanos, TICK_NANOS, WHEEL_SLOTS);
        this.ticking = loop.scheduleAtFixedRate(this::tick, TICK_NANOS, TICK_NANOS, TimeUnit.NANOSECONDS);
    }

    /*
     * Deadlines run on the loop's own time, which leaves out its stalls (a pause of the collector, a stopped process): what
     * was set in a turn that began before a stall must not be due at the end of it, before anybody could answer.
     */
    void tick() {
        long nowNanos = clock.getAsLong();
        long periodNanos = idle ? IDLE_TICK_NANOS : TICK_NANOS;
        reports.timed(lag, Phase.TOTAL, Math.max(0, nowNanos - coarseNanos - periodNanos));
        ranNanos += Math.min(nowNanos - coarseNanos, LONGEST_STEP_NANOS);
        coarseNanos = nowNanos;
        ticks = ticks + 1;
        deadlines.advance(ranNanos);
        memory.tick();
        if (!idle && ticks % (IDLE_TICK_NANOS / TICK_NANOS) == 0 && connections.size() == 0 && deadlines.isEmpty()) {
            idle = true;
            reschedule(IDLE_TICK_NANOS, IDLE_TICK_NANOS);
        }
    }

    /** Moves the coarse clock as the skipped ticks would have. */
    private void resumeTicks() {
        if (loop.inEventLoop()) {
            long passedNanos = clock.getAsLong() - coarseNanos;
            idle = false;
            coarseNanos += passedNanos - passedNanos % TICK_NANOS;
            reschedule(TICK_NANOS - passedNanos % TICK_NANOS, TICK_NANOS);
        }
    }

    private void reschedule(long delayNanos, long periodNanos) {
        if (ticking.cancel(false)) {
            ticking = loop.scheduleAtFixedRate(this::tick, delayNanos, periodNanos, TimeUnit.NANOSECONDS);
        }
    }

    /** What sees whether this worker still turns. */
    StallWatch newWatch() {
        return new StallWatch(index, () -> ticks, this::stack);
    }

    /** Where its thread is. Threading: any. */
    StackTraceElement[] stack() {
        return loop.threadProperties().stackTrace();
    }

    /** Sets the clients that all listeners refuse; null for none. Threading: any. */
    public void ban(Predicate<InetAddress> clientsOrNull) {
        banned = clientsOrNull;
    }

    /** Whether any address is banned. Without a ban, nobody needs to find out a client's address. */
    public boolean hasBans() {
        return banned != null;
    }

    public boolean bans(InetAddress client) {
        Predicate<InetAddress> current = banned;
        return current != null && current.test(client);
    }

    public int index() {
        return index;
    }

    public EventLoop loop() {
        return loop;
    }

    public Transport transport() {
        return transport;
    }

    public ByteBufAllocator allocator() {
        return PooledByteBufAllocator.DEFAULT;
    }

    /** Buffers for what is gathered within a turn. */
    public SpareBuffers spareBuffers() {
        return spareBuffers;
    }

    /** Time: read now, in nanoseconds. */
    public long nowNanos() {
        return clock.getAsLong();
    }

    /** Time: as of the last tick, at most 50 ms (or the loop's present stall) old; for deadlines, not for measuring. */
    public long coarseNanos() {
        if (idle) {
            resumeTicks();
        }
        return coarseNanos;
    }

    /** The time on which deadlines run. It leaves out the stalls of the loop, and most of its idle time. */
    public long ranNanos() {
        if (idle) {
            resumeTicks();
        }
        return ranNanos;
    }

    public SplittableRandom random() {
        assert loop.inEventLoop();
        return random;
    }

    /** The downstream connections of this worker, for draining and counting. */
    public ConnectionList connections() {
        assert loop.inEventLoop();
        return connections;
    }

    /** Ends the HTTP connections that are open, and each later one after its first request. Threading: the worker. */
    public void endKeepAlive() {
        endsKeepAlive = true;
        connections.forEach(DownstreamConnection::endKeepAlive);
    }

    /** As {@link #endKeepAlive}, until it is called with false. Threading: the worker. */
    public void suspendKeepAlive(boolean suspended) {
        keepAliveSuspended = suspended;
        if (suspended) {
            connections.forEach(DownstreamConnection::endKeepAlive);
        }
    }

    /** Makes each HTTP connection end after its next request, for an upgrade. Threading: the worker. */
    public void drainForUpgrade() {
        endsKeepAlive = true;
        connections.forEach(connection -> {
            if (connection.endsKeepAlive()) {
                connection.drainForUpgrade();
            }
        });
    }

    /** Whether keep-alive has ended or is suspended. Threading: the worker. */
    boolean endsKeepAlive() {
        return endsKeepAlive || keepAliveSuspended;
    }

    /** Notes that the node lost all its cluster peers at about {@code atNanos}. Threading: any. */
    public void markCutOff(long atNanos) {
        cutOffNanos = atNanos;
    }

    /** Whether the node has lost all its cluster peers since a request or connection arrived at {@code arrivedNanos}. */
    public boolean cutOffSince(long arrivedNanos) {
        return arrivedNanos - cutOffNanos < 0;
    }

    /** Sets {@link #cutOffDelayNanos()}. Threading: any. */
    public void cutOffDelayNanos(long delayNanos) {
        cutOffDelayNanos = delayNanos;
    }

    /** How long after a loss of the network {@link #cutOffSince} reports it at the latest; 0 without a cluster. */
    public long cutOffDelayNanos() {
        return cutOffDelayNanos;
    }

    /** Turns {@link EventBatching} on or off. Threading: any. */
    public void batchEvents(boolean enabled) {
        batchesEvents = enabled;
    }

    public boolean batchesEvents() {
        return batchesEvents;
    }

    /** Notes that a child process is starting, or has started. At first it holds copies of all file descriptors. Threading: any. */
    public void startsChild(boolean now) {
        startingChildren.addAndGet(now ? 1 : -1);
    }

    public boolean startsChild() {
        return startingChildren.get() > 0;
    }

    /** This worker's part in the node's memory budget. */
    public WorkerMemory memory() {
        return memory;
    }

    /** How late its ticks come: what a client waits that has to be served next. Threading: any. */
    public Tally lag() {
        return lag;
    }

    /** Where exchanges and connections are told of that have come to something. */
    public Reports reports() {
        return reports;
    }

    /** The idle upstream connections of this worker, to all endpoints together: this worker's share of the descriptors. */
    public IdleAllowance idleUpstreams() {
        assert loop.inEventLoop();
        return idleUpstreams;
    }

    /**
     * What all sockets of one kind on this worker share, made by the first that asks for it and closed when the loop has ended.
     *
     * @param type says which kind; there are a few in all
     */
    public <T extends AutoCloseable> T shared(Class<T> type, Function<Worker, T> first) {
        assert loop.inEventLoop();
        for (int i = 0; i < shared.size(); i++) {
            if (type.isInstance(shared.get(i))) {
                return type.cast(shared.get(i));
            }
        }
        T made = first.apply(this);
        shared.add(made);
        return made;
    }

    /** Its connections and {@link #shared} objects of this type. It is a copy, because closing one may end others. */
    public <T> List<T> traffic(Class<T> type) {
        List<Object> all = new ArrayList<>(connections.size() + shared.size());
        connections.forEach(all::add);
        all.addAll(shared);
        return all.stream().filter(type::isInstance).map(type::cast).toList();
    }

    /** Shows {@link #traffic} to {@code action} without holding up the loop. Connections may come and go meanwhile. */
    public <T> CompletableFuture<Void> visitTraffic(Class<T> type, Consumer<T> action) {
        Consumer<Object> ofType = each -> {
            if (type.isInstance(each)) {
                action.accept(type.cast(each));
            }
        };
        List.copyOf(shared).forEach(ofType);
        PacedWalk walk = new PacedWalk(this, connections.walk(), ofType, new CompletableFuture<>());
        walk.run();
        return walk.done();
    }

    /** Moves {@code deadline} to {@code delayNanos} from now; it fires up to two ticks (100 ms) later, more after a stall. */
    public void setDeadline(Deadline deadline, long delayNanos) {
        deadlines.set(deadline, ranNanos() + TICK_NANOS + delayNanos);
    }

    public void cancelDeadline(Deadline deadline) {
        deadlines.cancel(deadline);
    }

    /** Runs a task on the loop. Threading: any thread. */
    public void execute(Runnable task) {
        loop.execute(task);
    }

    /** As {@link #execute}, but returns false if the worker has stopped. Threading: any thread. */
    public boolean tryExecute(Runnable task) {
        try {
            execute(task);
            return true;
        } catch (RejectedExecutionException stopped) {
            return false;
        }
    }

    /** Runs a task on the loop and tells when it is done. Threading: any thread. */
    public Future<?> submit(Runnable task) {
        return loop.submit(task);
    }

    void stop() {
        ticking.cancel(false);
    }

    /** Frees what was shared or kept. Threading: any, once the loop has ended. */
    void free() {
        spareBuffers.free();
        try {
            for (AutoCloseable each : shared) {
                each.close();
            }
            shared.clear();
        } catch (Exception e) {
            throw new IllegalStateException("worker " + index + ": what its sockets shared cannot be closed", e);
        }
    }
}
