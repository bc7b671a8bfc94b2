package io.millrace.bench;

import io.millrace.healthcheck.outlier.Answer;
import io.millrace.healthcheck.outlier.Passage;
import io.millrace.healthcheck.pool.PoolHealth;
import io.millrace.healthcheck.pool.Routing;
import io.millrace.healthcheck.pool.Routing.Lane;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The time to pick one of 1,000 endpoints with health, tiers, weights and what was tried applied; the goals are 60 ns for
 * a round robin and 100 ns for every other algorithm, without an allocation.
 *
 * <p>Run: {@code bench/jmh.sh Pick}.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class PickBenchmark {

    @Param("1000")
    public int size = 1_000;

    /**
     * Time from one pick to the next: a busy worker's, and one in which looks at what is under way, which come by time, are a hundred times as
     * many for each pick.
     */
    @Param({"100", "10000"})
    public long nanosBetweenPicks = 100;

    private final SplittableRandom random = new SplittableRandom(7);
    private Workers workers;
    private Worker worker;
    private Pool equal;
    private Pool anyWeights;
    private Pool twoTiers;
    private Pool leastRequest;
    private Pool leastConnections;
    private Pool peakEwma;
    private Pool maglev;
    private Pool rendezvous;
    private Pool firstAvailable;
    private List<Endpoint> tried;
    private long key;
    private long nowNanos;

    @Setup
    public void open() {
        workers = new Workers(1, Transport.NIO, 1, 0);
        worker = workers.all().get(0);
        equal = pool(index -> 1);
        anyWeights = pool(index -> 1 + random.nextInt(256));
        twoTiers = routed(lane(0, 0.7, 0, size / 2), lane(1, 0.3, size / 2, size));
        tried = List.of(equal.endpoints().get(size / 2));
        leastRequest = busy("least-request", size);
        leastConnections = busy("least-connections", size);
        peakEwma = busy("peak-ewma", size);
        maglev = busy("maglev, hash: { bounded-load: 1.25 }", size);
        rendezvous = busy("rendezvous, hash: { bounded-load: 1.25 }", Math.min(size, 16));
        firstAvailable = busy("first-available", size);
        nowNanos = worker.nowNanos();
    }

    @TearDown
    public void close() {
        workers.close();
    }

    private Pool pool(IntUnaryOperator weight) {
        return pool("round-robin", size, weight);
    }

    /** A pool of ten weights, in which each endpoint has up to nine requests under way and has been as many milliseconds slow. */
    private Pool busy(String balance, int count) {
        Pool pool = pool(balance, count, index -> 1 + index % 10);
        long begunNanos = worker.nowNanos();
        for (Endpoint endpoint : pool.endpoints()) {
            int active = random.nextInt(10);
            for (int i = 0; i <= active; i++) {
                Passage passage = new Passage();
                passage.begin(endpoint.traffic(), 0, begunNanos);
                if (i == active) {
                    passage.answered(Answer.OK, begunNanos + TimeUnit.MILLISECONDS.toNanos(1 + active));
                    passage.end();
                }
            }
        }
        return pool;
    }

    private static Pool pool(String balance, int count, IntUnaryOperator weight) {
        String endpoints = IntStream.range(0, count)
                .mapToObj(index -> "{ address: \"10.0.%d.%d:80\", weight: %d }"
                        .formatted(index / 250, 1 + index % 250, weight.applyAsInt(index)))
                .collect(Collectors.joining(", "));
        String text = """
                listeners: [ { name: l, bind: "127.0.0.1:0", protocol: tcp, pool: p } ]
                pools: [ { name: p, balance: %s, zones: [ { name: z, role: primary, endpoints: [ %s ] } ] } ]
                """.formatted(balance, endpoints);
        if (ConfigReader.read("pool.yaml", text) instanceof ConfigReader.Valid valid) {
            Pool pool = Pools.none(1, 1)
                    .next(valid.config().pools(), null, Map.of())
                    .named("p");
            pool.route(PoolHealth.initial(pool.plan()));
            return pool;
        }
        throw new IllegalStateException("not a configuration: " + text);
    }

    private Pool routed(Lane... lanes) {
        Pool pool = pool(index -> 1);
        pool.route(new Routing(io.millrace.healthcheck.tier.Mode.NORMAL, List.of(lanes)));
        return pool;
    }

    private static Lane lane(int tier, double share, int from, int to) {
        int[] members = IntStream.range(from, to).toArray();
        return new Lane(
                tier, share, members, IntStream.of(members).map(any -> 1).toArray());
    }

    @Benchmark
    public Endpoint twoHundredDifferentWeights() {
        return next(anyWeights);
    }

    @Benchmark
    public Endpoint twoTiersSharing70To30() {
        return next(twoTiers);
    }

    @Benchmark
    public Endpoint oneTried() {
        return equal.pickOrNull(worker, tried, 0, nowNanos += nanosBetweenPicks);
    }

    @Benchmark
    public Endpoint leastRequest() {
        return next(leastRequest);
    }

    @Benchmark
    public Endpoint leastConnections() {
        return next(leastConnections);
    }

    @Benchmark
    public Endpoint peakEwma() {
        return next(peakEwma);
    }

    @Benchmark
    public Endpoint maglev() {
        return next(maglev);
    }

    /** Over 16 endpoints, the most there may be. */
    @Benchmark
    public Endpoint rendezvous() {
        return next(rendezvous);
    }

    @Benchmark
    public Endpoint firstAvailable() {
        return next(firstAvailable);
    }

    private Endpoint next(Pool pool) {
        key += 0x9E3779B97F4A7C15L;
        nowNanos += nanosBetweenPicks;
        return pool.pickOrNull(worker, null, key, nowNanos);
    }
}
