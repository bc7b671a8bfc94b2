package io.millrace.bench;

import io.millrace.proxy.config.ForwardedConfig;
import io.millrace.proxy.net.loop.ConnectionOwner;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.http.ForwardedPolicy;
import io.millrace.proxy.traffic.http.HttpCounters;
import io.millrace.proxy.traffic.http.HttpSettings;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.http.downstream.Http1Downstream;
import io.millrace.proxy.traffic.http.upstream.HttpUpstreams;
import io.millrace.proxy.traffic.policy.RoutePlan;
import io.millrace.proxy.traffic.route.RouteTable;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.HeadRules.UnderscoreNames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * What connections at rest cost their worker: the processor time of its thread while nothing happens but time, and the heap of
 * each.
 *
 * <p>The connections are real but for their sockets, which have no descriptor: each has served one request and waits for the
 * next.
 *
 * <p>Run: {@code bench/deadlines.sh [CONNECTIONS] [SECONDS]}.
 */
public final class IdleConnectionsBench implements AutoCloseable, ConnectionOwner {

    private static final HttpSettings SETTINGS = new HttpSettings(
            new RouteTable<>(List.of()),
            new RoutePlan("-", new Tally(), List.of(), null, List.of()),
            new HeadRules(64 * 1024, 16 * 1024, 100, UnderscoreNames.DROP),
            new ForwardedPolicy(new ForwardedConfig(List.of(), true, false, false, false)),
            TimeUnit.SECONDS.toNanos(10),
            TimeUnit.SECONDS.toNanos(10),
            TimeUnit.MINUTES.toNanos(10),
            0,
            16,
            64 * 1024,
            0,
            TimeUnit.MINUTES.toNanos(5),
            0,
            null,
            null,
            null,
            null);

    private static final int BATCH = 1_000;
    private static final long SEED = 1;

    private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    private final Workers workers = new Workers(1, Transport.choose().transport(), SEED, 0);
    private final Worker worker = workers.all().get(0);
    private final HttpWorker http = new HttpWorker(worker, HttpUpstreams::new);
    private final HttpCounters counters = new HttpCounters();
    private final ByteBuf request = Unpooled.directBuffer().writeBytes(Messages.smallRequest());
    private final List<DownstreamConnection> connections = new ArrayList<>();
    private long threadId;
    private int ended;

    IdleConnectionsBench() {
        onLoop(() -> threadId = Thread.currentThread().threadId());
    }

    @Override
    public String name() {
        return "idle";
    }

    @Override
    public void onConnectionEnded(Worker ofWorker, DownstreamConnection connection) {
        ended++;
    }

    /** Opens connections and lets each serve one request; returns the bytes of heap that one takes, without a real socket. */
    long open(int count) {
        long before = heapBytes();
        for (int opened = 0; opened < count; opened += BATCH) {
            int batch = Math.min(BATCH, count - opened);
            onLoop(() -> openSome(batch));
        }
        return (heapBytes() - before) / count;
    }

    private void openSome(int count) {
        for (int i = 0; i < count; i++) {
            SilentSocket socket = new SilentSocket(worker);
            Http1Downstream connection = new Http1Downstream(this, http, socket, counters, () -> SETTINGS);
            connection.begin();
            request.readerIndex(0);
            connection.onData(request);
            connection.onTurnEnd();
            connections.add(connection);
        }
    }

    /** How many connections have ended, which none should. */
    int ended() {
        return ended;
    }

    /** Processor time of the worker's thread over a while, in percent of one core. */
    double corePercent(Duration duration) throws InterruptedException {
        long beganNanos = System.nanoTime();
        long before = threads.getThreadCpuTime(threadId);
        TimeUnit.NANOSECONDS.sleep(duration.toNanos());
        long spent = threads.getThreadCpuTime(threadId) - before;
        return 100.0 * spent / (System.nanoTime() - beganNanos);
    }

    /**
     * What is left at the end of a collection. The current usage would include the threads' next allocation buffers, and the
     * serial collector leaves dead space in all but every fourth collection.
     */
    private static long heapBytes() {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 4; i++) {
            System.gc();
            long used = ManagementFactory.getMemoryPoolMXBeans().stream()
                    .filter(pool -> pool.getType() == MemoryType.HEAP)
                    .mapToLong(pool -> pool.getCollectionUsage().getUsed())
                    .sum();
            least = Math.min(least, used);
        }
        return least;
    }

    private void onLoop(Runnable task) {
        worker.submit(task).syncUninterruptibly();
    }

    @Override
    public void close() {
        onLoop(() -> List.copyOf(connections).forEach(DownstreamConnection::abort));
        workers.close();
        request.release();
    }

    /** Arguments: connections, default 100,000; seconds per measurement, default 10. */
    public static void main(String[] args) throws InterruptedException {
        int count = args.length > 0 ? Integer.parseInt(args[0]) : 100_000;
        Duration each = Duration.ofSeconds(args.length > 1 ? Integer.parseInt(args[1]) : 10);
        try (IdleConnectionsBench bench = new IdleConnectionsBench()) {
            print("Java %s, %s", System.getProperty("java.version"), bench.worker.transport());
            bench.corePercent(Duration.ofSeconds(1));
            print("no connections: %.3f %% of a core", bench.corePercent(each));
            long bytes = bench.open(count);
            print("%,d connections at rest: %d bytes of heap each, without the socket", count, bytes);
            for (int round = 1; round <= 2; round++) {
                print("%,d connections at rest: %.3f %% of a core", count, bench.corePercent(each));
            }
            if (bench.ended() > 0) {
                throw new IllegalStateException(bench.ended() + " connections have ended (expected: none)");
            }
        }
    }

    private static void print(String format, Object... values) {
        System.out.println(String.format(Locale.ROOT, format, values));
    }
}
