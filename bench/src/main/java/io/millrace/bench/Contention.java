package io.millrace.bench;

import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.ConfigReader;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Threads;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.ThreadParams;

/**
 * The time of one operation on state that workers share, with one thread and with two. The difference is the cost of
 * contention at its worst, because the threads do nothing else.
 *
 * <p>Run: {@code bench/jmh.sh Contention}. With {@code -t N}, N threads take part.
 */
@NullMarked
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 2, time = 1)
@Measurement(iterations = 3, time = 1)
@Fork(1)
public abstract class Contention {
    protected static final int MAX_THREADS = Math.max(2, Runtime.getRuntime().availableProcessors());

    /** One thread's number, and the count of its operations. */
    @State(Scope.Thread)
    public static class Caller {
        private int thread;
        private long count;

        @Setup
        public void identify(ThreadParams params) {
            thread = params.getThreadIndex();
        }
    }

    protected abstract long operate(int thread, long count);

    @Benchmark
    @Threads(1)
    public long oneThread(Caller caller) {
        return operate(caller.thread, caller.count++);
    }

    @Benchmark
    @Threads(2)
    public long twoThreads(Caller caller) {
        return operate(caller.thread, caller.count++);
    }

    /** Builds pools from a YAML list, in which one is named {@code a}. */
    protected static Pools pools(String list) {
        String text = "listeners: [ { name: l, bind: '127.0.0.1:0', protocol: http, pool: a } ]\npools: " + list;
        ConfigReader.Valid valid = (ConfigReader.Valid) ConfigReader.read("pools.yaml", text);
        return Pools.none(MAX_THREADS, 1).next(valid.config().pools(), null, Map.of());
    }
}
