package io.millrace.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A short comparison with the real peers, to see that every part still works together. What it measures is not judged. */
@Tag("benchmarks")
class CompareIT {
    private static final List<String> STUDIES = List.of(
            "production-h2",
            "latency-30",
            "production-h3",
            "json-browser",
            "cache-http1",
            "http-keep-alive",
            "http-policies",
            "tcp-connect",
            "tcp-half-close",
            "h2",
            "tls-handshakes",
            "http-latency",
            "upload-memory");

    @Test
    void everyContenderDoesSomeWorkInEveryKindOfStudyWithoutAnError(@TempDir Path folder) throws Exception {
        assertEveryContenderWorks(STUDIES, 1, folder);
    }

    /** Large downloads saturate the worker, and h2load only ends if all its handshakes fit into the run. */
    @Test
    void everyContenderServesLargeFilesWithoutAnError(@TempDir Path folder) throws Exception {
        assertEveryContenderWorks(List.of("static-1m-h2"), 5, folder);
    }

    private static void assertEveryContenderWorks(List<String> studies, int seconds, Path folder) throws Exception {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        Path results = folder.resolve("runs.jsonl");

        int exit = CompareMain.execute(
                new PrintWriter(out, true),
                new PrintWriter(err, true),
                "--tree=..",
                "--results=" + results,
                "--studies=" + String.join(",", studies),
                "--contenders=millrace,copier,haproxy,nginx,current",
                "--port=19400",
                "--rounds=1",
                "--seconds=" + seconds,
                "--warmup=" + seconds,
                "--rate=500",
                "--idle-connections=100");

        assertThat(exit).as(err.toString()).isZero();
        List<Run> runs = new ResultFile(results).read();
        assertThat(runs).extracting(Run::study).containsSubsequence(studies);
        assertThat(runs)
                .filteredOn(run -> run.figures().containsKey(Figure.PER_CPU_SECOND.key()))
                .allSatisfy(run -> {
                    assertThat(run.value(Figure.PER_SECOND)).as(run.toString()).isPositive();
                    assertThat(run.errors()).as(run.toString()).isEmpty();
                });
        assertThat(out.toString())
                .contains(Studies.named(studies).stream().map(Study::title).toList());
        assertThat(Files.readString(folder.resolve("runs.jsonl.svg"))).endsWith("</svg>\n");
    }

    @Test
    void atTwiceTheCapacityOnlyTheTunedProxiesServeTheirClients(@TempDir Path directory) {
        assertThat(sideBySide("goodput-200", directory))
                .hasSize(6)
                .filteredOn(run -> run.value(Figure.GOODPUT) > 70)
                .extracting(Run::contender)
                .containsExactly("millrace-tuned", "haproxy-tuned", "nginx-tuned");
    }

    @Test
    @Timeout(300)
    void everyRecoveryPoolWorksUntilItsFault(@TempDir Path directory) {
        assertThat(sideBySide("recovery", directory))
                .hasSize(36)
                .allMatch(run -> run.value(Figure.SERVED_BEFORE) > 0)
                .filteredOn(run -> run.contender().equals("nginx") && run.value(Figure.SERVED) < 50)
                .extracting(Run::study)
                .contains("recovery-full", "recovery-errors", "recovery-stalls", "recovery-thrashing");
    }

    private static List<Run> sideBySide(String studies, Path directory) {
        StringWriter output = new StringWriter();
        Path results = directory.resolve("runs.jsonl");

        int exit = CompareMain.execute(
                new PrintWriter(output, true),
                new PrintWriter(output, true),
                "--tree=..",
                "--results=" + results,
                "--studies=" + studies,
                "--contenders=millrace,haproxy,nginx",
                "--port=19400");

        assertThat(exit).as(output.toString()).isZero();
        return new ResultFile(results).read();
    }

    @Test
    void checksArriveAndEverySiteEndpointAndTokenWorks(@TempDir Path directory) {
        StringWriter output = new StringWriter();
        Path results = directory.resolve("runs.jsonl");

        int exit = CompareMain.execute(
                new PrintWriter(output, true),
                new PrintWriter(output, true),
                "--tree=..",
                "--results=" + results,
                "--studies=checks-tcp,checks-http,many-sites",
                "--port=19400",
                "--rounds=1",
                "--seconds=2",
                "--warmup=1");

        assertThat(exit).as(output.toString()).isZero();
        List<Run> runs = new ResultFile(results).read();
        assertThat(runs).extracting(Run::study).contains("many-sites");
        assertThat(runs)
                .allSatisfy(run -> assertThat(run.errors()).as(run.toString()).isEmpty());
        assertThat(runs)
                .filteredOn(run -> run.study().startsWith("checks-"))
                .hasSizeGreaterThanOrEqualTo(4)
                .allSatisfy(run -> assertThat(run.value(Figure.CHECKS_PER_SECOND))
                        .as(run.toString())
                        .isGreaterThan(100));
    }
}
