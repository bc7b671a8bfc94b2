package io.millrace.proxy.traffic.listener;

import static java.util.Objects.requireNonNull;

import io.millrace.bench.request.MemorySite;
import io.millrace.bench.request.Workload;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * A whole production request without the kernel: TLS, parsing, routing, balancing, the response, metrics and the access log.
 *
 * <p>Run: {@code bench/jmh.sh RequestBenchmark}, or {@code bench/request.sh} to compare two builds.
 */
@NullMarked
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 15, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(
        value = 1,
        jvmArgsAppend = {
            "-XX:+UseParallelGC",
            "-XX:FreqInlineSize=150",
            "-XX:InlineSmallCode=1000",
            "-XX:LoopUnrollLimit=0",
            "-XX:-RangeCheckElimination"
        })
public class RequestBenchmark {

    /** Totals of an iteration. Unlike elapsed time, CPU time holds on a shared core. */
    @State(Scope.Thread)
    @AuxCounters(AuxCounters.Type.EVENTS)
    public static class Cost {
        public long cpuNanos;
        public long requests;
    }

    @Param
    public Workload workload = Workload.HTTP1;

    private @Nullable MemorySite site;

    @Setup
    public void start() throws Exception {
        site = new MemorySite(
                workload, (listener, worker, socket) -> listener.accept(new BoundAddress(listener), worker, socket));
    }

    @Setup(Level.Invocation)
    public void prepare() throws SSLException {
        requireNonNull(site).prepare();
    }

    @Benchmark
    @OperationsPerInvocation(MemorySite.BATCH)
    public void request(Cost cost) {
        cost.cpuNanos += requireNonNull(site).run();
        cost.requests += MemorySite.BATCH;
    }

    @TearDown
    public void stop() throws IOException {
        requireNonNull(site).close();
    }
}
