package io.millrace.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.traffic.http.BondBenchmark;
import io.millrace.proxy.traffic.listener.RequestBenchmark;
import java.util.Collection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.VerboseMode;

/** Every benchmark method run once, so that none rots between measurements. */
@ExtendWith(WithoutLeakDetection.class)
@Tag("benchmarks")
class BenchmarksRunTest {
    @Test
    void everyBenchmarkRunsOnce() throws RunnerException {
        System.setProperty("jmh.ignoreLock", "true");

        Collection<RunResult> results = new Runner(new OptionsBuilder()
                        .include("^io\\.millrace\\..*Benchmark\\.")
                        .param("hosts", "10")
                        .param("size", "64")
                        .param("denied", "10")
                        .param("nanosBetweenPicks", "100")
                        .mode(Mode.SingleShotTime)
                        .warmupIterations(0)
                        .measurementIterations(1)
                        .forks(0)
                        .shouldDoGC(false)
                        .shouldFailOnError(true)
                        .verbosity(VerboseMode.SILENT)
                        .build())
                .run();

        assertThat(results)
                .extracting(result -> simpleName(result.getParams().getBenchmark()))
                .contains(
                        AccessListBenchmark.class.getSimpleName(),
                        BondBenchmark.class.getSimpleName(),
                        HeadReaderBenchmark.class.getSimpleName(),
                        PickBenchmark.class.getSimpleName(),
                        RequestBenchmark.class.getSimpleName(),
                        RouteTableBenchmark.class.getSimpleName(),
                        SessionSyncBenchmark.class.getSimpleName());
    }

    private static String simpleName(String method) {
        String type = method.substring(0, method.lastIndexOf('.'));
        return type.substring(type.lastIndexOf('.') + 1);
    }
}
