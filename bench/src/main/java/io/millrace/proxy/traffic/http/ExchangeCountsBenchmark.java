package io.millrace.proxy.traffic.http;

import io.millrace.healthcheck.outlier.Answer;
import io.millrace.healthcheck.outlier.Passage;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.stats.tally.Ledger;
import io.millrace.proxy.stats.tally.Reports;
import io.millrace.proxy.stats.tally.Tally;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * All that is counted for one exchange over kept connections, for meters and for health decisions: what the worker pays, and with it the thread that
 * adds it up.
 *
 * <p>With the collector of {@code bin/millrace}, and after a collection, as in any node that has run for a while; with G1 it takes up to
 * twice as long.
 *
 * <p>Run: {@code bench/jmh.sh ExchangeCounts}; the goal is 150 ns.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(value = 1, jvmArgsAppend = "-XX:+UseParallelGC")
public class ExchangeCountsBenchmark {

    private static final int ENDPOINTS = 1_000;

    /** As many as the thread finds when it looks ten times a second at 40,000 exchanges a second. */
    private static final int AT_ONCE = 4_000;

    private final SplittableRandom random = new SplittableRandom(7);
    private final HttpCounters counters = new HttpCounters();
    private final Ledger ledger = new Ledger(1, () -> {});
    private final Reports reports = ledger.reports(0);
    private final Course course = new Course();
    private final Passage passage = new Passage();
    private final Tally route = new Tally();
    private List<Endpoint> endpoints;
    private long nowNanos;
    private int turn;

    @Setup
    public void begin() {
        String text = IntStream.range(0, ENDPOINTS)
                .mapToObj(index -> "\"10.0.%d.%d:80\"".formatted(index / 250, 1 + index % 250))
                .collect(Collectors.joining(", ", """
                        listeners: [ { name: l, bind: "127.0.0.1:0", protocol: http, pool: p } ]
                        pools: [ { name: p, zones: [ { name: z, endpoints: [""", " ] } ] } ]"));
        if (ConfigReader.read("pool.yaml", text) instanceof ConfigReader.Valid valid) {
            endpoints = Pools.none(1, 1)
                    .next(valid.config().pools(), null, Map.of())
                    .endpoints();
        } else {
            throw new IllegalStateException("not a configuration: " + text);
        }
        for (int i = 0; i < 10 * AT_ONCE; i++) {
            bothWithManyEndpoints();
        }
        System.gc();
    }

    /** Another thread's work, which is not measured. */
    @State(Scope.Thread)
    public static class AddedUp {
        @Setup(Level.Invocation)
        public void addUp(ExchangeCountsBenchmark counted) {
            counted.ledger.addUp(counted.nowNanos);
        }
    }

    /** In the order of {@link Exchange}. */
    private void count(Endpoint endpoint) {
        nowNanos += 25_000;
        long answeredNanos = nowNanos + 200_000 + random.nextInt(1 << 20);
        long endedNanos = answeredNanos + 10_000;
        counters.exchanges().increment();
        course.begin(route, nowNanos, nowNanos);
        passage.begin(endpoint.traffic(), 0, nowNanos);
        course.found(endpoint.tally(), passage.sentNanos());
        endpoint.exchanges().increment();
        passage.sent(nowNanos);
        passage.answered(Answer.OK, answeredNanos);
        course.answered(200, passage.sentNanos(), answeredNanos);
        course.sent(5_000);
        reports.moved(course);
        course.end(endedNanos);
        reports.ended(course);
        counters.ended().increment();
        passage.end();
        turn++;
    }

    private int countAndAddUp(Endpoint endpoint) {
        count(endpoint);
        if (turn % AT_ONCE == 0) {
            ledger.addUp(nowNanos);
        }
        return turn;
    }

    /** What the worker pays, with a thousand endpoints in turn. */
    @Benchmark
    @OperationsPerInvocation(AT_ONCE)
    public int worker(AddedUp before) {
        for (int i = 0; i < AT_ONCE; i++) {
            count(endpoints.get(turn % ENDPOINTS));
        }
        return turn;
    }

    /** What both pay, with one endpoint, whose counters stay in the nearest cache. */
    @Benchmark
    public int bothWithOneEndpoint() {
        return countAndAddUp(endpoints.get(0));
    }

    /** What both pay, with a thousand endpoints in turn. */
    @Benchmark
    public int bothWithManyEndpoints() {
        return countAndAddUp(endpoints.get(turn % ENDPOINTS));
    }
}
