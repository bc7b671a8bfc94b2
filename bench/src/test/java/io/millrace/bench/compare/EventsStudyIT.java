package io.millrace.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.millrace.bench.cluster.Lan;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every event of every proxy under a light load. The latencies are not judged. */
@Tag("benchmarks")
class EventsStudyIT {
    @ParameterizedTest
    @ValueSource(strings = {"millrace", "haproxy", "nginx"})
    @Timeout(400)
    void aProxyServesItsClientsThroughAllEvents(String proxy, @TempDir Path directory) {
        assumeThat(Lan.obstacleOrNull()).isNull();
        StringWriter output = new StringWriter();

        int exit = CompareMain.execute(
                new PrintWriter(output, true),
                new PrintWriter(output, true),
                "--tree=..",
                "events",
                "--contenders=" + proxy,
                "--sites=3",
                "--rate=100",
                "--warmup=1",
                "--standby=false",
                "--results=" + directory.resolve("events.jsonl"));

        assumeThat(output.toString()).doesNotContain("run bench/install-peers.sh");
        assertThat(exit).as(output.toString()).isZero();
        assertThat(output.toString())
                .contains("600 served", "% of the peak")
                .containsPattern("upgrade: \\d+ late, 0 lost");
        assertThat(directory.resolve("events.jsonl")).content().hasLineCount(9);
        assertThat(directory.resolve("events.jsonl.svg")).content().contains("An upgrade", "<polyline");
    }
}
