package io.millrace.bench;

import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.stats.tally.Ledger;
import io.millrace.proxy.stats.tally.Percentiles;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.stats.tally.Reports;
import io.millrace.proxy.stats.tally.Tally;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * What the numbers of an exchange cost: noted and reported by a worker, and added up by another thread.
 *
 * <p>Run: {@code bench/jmh.sh Tally}.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class TallyBenchmark {

    private static final int ENDPOINTS = 1_000;

    /** As many as the thread finds when it looks ten times a second at 40,000 exchanges a second. */
    private static final int AT_ONCE = 4_000;

    private final SplittableRandom random = new SplittableRandom(7);
    private final Ledger ledger = new Ledger(1, () -> {});
    private final Reports reports = ledger.reports(0);
    private final Course course = new Course();
    private final Tally route = new Tally();
    private final Tally[] endpoints =
            Stream.generate(Tally::new).limit(ENDPOINTS).toArray(Tally[]::new);
    private long nowNanos;
    private int turn;

    private void exchange(Tally endpoint) {
        nowNanos += 25_000;
        long tookNanos = 200_000 + random.nextInt(1 << 20);
        course.begin(route, nowNanos, nowNanos);
        course.found(endpoint, nowNanos);
        course.answered(200, nowNanos, nowNanos + tookNanos);
        course.sent(5_000);
        reports.moved(course);
        course.end(nowNanos + tookNanos + 10_000);
        reports.ended(course);
        turn++;
        if (turn % AT_ONCE == 0) {
            ledger.addUp(nowNanos);
        }
    }

    /** One endpoint, whose tally stays in the nearest cache. */
    @Benchmark
    public int exchangeWithOneEndpoint() {
        exchange(endpoints[0]);
        return turn;
    }

    /** A thousand endpoints in turn. */
    @Benchmark
    public int exchangeWithManyEndpoints() {
        exchange(endpoints[turn % ENDPOINTS]);
        return turn;
    }

    /** What the admin API and the console ask of an endpoint. */
    @Benchmark
    public long percentileOfAnEndpoint() {
        return new Percentiles().add(endpoints[0], Phase.ANSWER, nowNanos).nanosAt(990);
    }
}
