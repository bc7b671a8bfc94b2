package io.millrace.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.bench.compare.fixture.Template;
import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Machine;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompareCommandTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @Test
    void listsEveryStudyOnce() {
        assertThat(execute("--list")).isZero();

        assertThat(out.toString().lines()).hasSameSizeAs(Studies.all());
        assertThat(Studies.names()).doesNotHaveDuplicates();
    }

    @Test
    void aSetStandsForItsStudies() {
        assertThat(Studies.named(List.of("production-latency")))
                .extracting(Study::name)
                .containsExactly("latency-30", "latency-60", "latency-90");
        assertThat(Studies.named(List.of("production", "content", "workers", "peak", "minimal")))
                .containsExactlyElementsOf(Studies.all().stream()
                        .filter(RequestsPerCpuSecond.class::isInstance)
                        .toList());
    }

    @Test
    void namesAStudyThatDoesNotExist() {
        assertThatThrownBy(() -> Studies.named(List.of("h2", "speed")))
                .isInstanceOf(CannotCompare.class)
                .hasMessageStartingWith("--studies: \"speed\" (expected: production-http1, ");
    }

    @Test
    void refusesAContenderThatDoesNotExistInOneLine() {
        assertThat(execute("--contenders", "millrace,squid")).isEqualTo(1);

        assertThat(err.toString())
                .startsWith("compare: --contenders: \"squid\" (expected: millrace, ")
                .hasLineCount(1);
    }

    @Test
    void findsAnInstalledPeerAndSaysHowToInstallAMissingOne(@TempDir Path cache) throws IOException {
        Path program = Files.createDirectories(cache.resolve("haproxy/bin")).resolve("haproxy");
        assertThat(Files.createFile(program).toFile().setExecutable(true)).isTrue();
        CurrentPeers peers = new CurrentPeers(cache);

        assertThat(peers.named("haproxy-current"))
                .isEqualTo(new Peer("haproxy-current", Peer.Kind.HAPROXY, program.toString()));
        assertThatThrownBy(() -> peers.named("nginx-h3"))
                .isInstanceOf(CannotCompare.class)
                .hasMessage("missing: " + cache.resolve("nginx-h3/bin/nginx") + "; run bench/install-peers.sh");
    }

    @Test
    void refusesAQuotaBelowTheKernelsMinimum() {
        assertThat(execute("--quota=9")).isEqualTo(1);
        assertThat(err.toString()).isEqualTo("compare: --quota: 9 (expected: 10 to 100)\n");
    }

    @Test
    void refusesAnUnknownOption() {
        assertThat(execute("--fast")).isEqualTo(2);
    }

    @Test
    void reportsRunsOfAFileWithoutMeasuring(@TempDir Path folder) {
        ResultFile file = new ResultFile(folder.resolve("runs.jsonl"));
        file.append(new Run(
                "2026-11-22T00:00:00Z",
                "many-sites",
                "millrace",
                Contender.Side.OURS,
                "Millrace abc",
                "25",
                List.of(),
                new Settings(3, 6, 15, 64, 0, 9000, true, 25),
                1,
                Map.of("firstByteMillis", 612.0),
                Map.of(),
                new Machine("cpu", 2, "6.1", 1000),
                0.5));

        assertThat(execute("--from", file.path().toString())).isZero();

        assertThat(out.toString())
                .contains(
                        "1,000 sites, start and memory",
                        "612",
                        "Millrace abc on Java 25",
                        "64 connections, runs of 6 s after 15 s of warm-up, access logs on.");
        assertThat(folder.resolve("runs.jsonl.svg")).exists();
        assertThat(execute("--from", file.path().toString(), "--studies=content"))
                .isEqualTo(1);
        assertThat(err.toString()).startsWith("compare: --from: no run of these studies in ");
    }

    @Test
    void fillsEveryWordOfATemplateAndNamesOneWithoutValue() {
        assertThat(Template.filled("listen @HTTP@; root @WORK@/$uri;", Map.of("HTTP", "9410", "WORK", "/t\\$1")))
                .isEqualTo("listen 9410; root /t\\$1/$uri;");
        assertThatThrownBy(() -> Template.filled("@HTPP@", Map.of("HTTP", "1")))
                .hasMessageStartingWith("@HTPP@ has no value");
    }

    /** Runs the real HAProxy, for its build options. */
    @Test
    @Tag("lab")
    void haproxyTakesBulkOverTcp() {
        assertThat(Peer.HAPROXY.has(Door.TCP_BULK)).isTrue();
    }

    @Test
    void bulkGoesThroughThePlainDoorWhereThereIsNoOther() {
        assertThat(List.of(Door.HTTP_BULK.plain(), Door.TCP_BULK.plain())).containsExactly(Door.HTTP, Door.TCP);
    }

    private int execute(String... args) {
        return CompareMain.execute(new PrintWriter(out, true), new PrintWriter(err, true), args);
    }
}
