package io.millrace.proxy.feature.drill.report;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.feature.drill.Drill;
import io.millrace.proxy.feature.drill.DrillPlan;
import io.millrace.proxy.feature.drill.report.DrillReport.Verdict;
import io.millrace.proxy.testing.StateDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReportStoreTest {
    @TempDir
    Path state;

    private StateDirectory opened;
    private final StateDirectories directories = new StateDirectories();

    @AfterEach
    void finishWrites() {
        directories.close();
    }

    private static DrillReport report(int number, boolean ended) {
        Drill template = SimulatedNode.drill("lose-a", new DrillPlan.Expect(null, null, null, null));
        Drill drill = new Drill("id-" + (100 + number), template.plan(), false, false, "n1", template.origin());
        Totals totals = new Totals(List.of(new Totals.Part(new SimulatedNode().recording(), 0)));
        return new ReportBuilder(drill, ended ? SimulatedNode.EXPIRED : null, totals)
                .build(Map.of(), null, ended, false);
    }

    private void keep(ReportStore store, DrillReport report) {
        store.put(report);
        store.save(report);
        opened.files("drills", ReportJson.MAX_BYTES).flush();
    }

    private ReportStore reopened() {
        opened = directories.open(state);
        ReportStore store = new ReportStore(opened);
        store.load();
        return store;
    }

    @Test
    void theNewestReportsSurviveARestart() {
        ReportStore store = reopened();
        for (int number = 0; number <= ReportStore.KEPT; number++) {
            keep(store, report(number, true));
        }
        assertThat(reopened().all()).hasSize(ReportStore.KEPT).isEqualTo(store.all());
        assertThat(store.all().get(0).id()).isEqualTo("id-120");
        assertThat(state.resolve("drills/id-100.json")).doesNotExist();
    }

    @Test
    void aReportThatARestartCutShortDoesNotPass() {
        keep(reopened(), report(0, false));
        DrillReport loaded = reopened().all().get(0);
        assertThat(loaded.verdict()).isEqualTo(Verdict.INCONCLUSIVE);
        assertThat(loaded.complete()).isTrue();
    }

    @Test
    void readsTheReportsAndRecordingsOfAReleaseWithoutACache() throws IOException {
        keep(reopened(), report(0, true));
        Path file = state.resolve("drills/id-100.json");
        Files.writeString(file, withoutCache(Files.readString(file)));
        assertThat(reopened().all()).containsExactly(report(0, true));

        String recording = new String(ReportJson.write(new SimulatedNode().recording()), UTF_8);
        assertThat(ReportJson.read(ReportJson.tree(withoutCache(recording).getBytes(UTF_8)), Recording.class)
                        .cache())
                .isNull();
    }

    private static String withoutCache(String json) {
        assertThat(json).contains(",\"cache\":null");
        return json.replace(",\"cache\":null", "");
    }

    @Test
    void damagedFilesAreReportedAndSkipped() throws IOException {
        keep(reopened(), report(0, true));
        String good = Files.readString(state.resolve("drills/id-100.json"));
        List<String> bad = List.of(
                "",
                "null",
                good.substring(0, good.length() / 2),
                "{\"format\":1,\"report\":{}}",
                good.replace("\"format\":1", "\"format\":2"),
                good.replace("id-100", "../id"),
                good.replace("\"rates\":[", "\"rates\":null,\"other\":["));
        for (int i = 0; i < bad.size(); i++) {
            Files.writeString(state.resolve("drills/bad-" + i + ".json"), bad.get(i));
        }
        ReportStore store = reopened();
        assertThat(store.all()).extracting(DrillReport::id).containsExactly("id-100");
        assertThat(store.problems()).hasSameSizeAs(bad).anyMatch(problem -> problem.contains("format 2 (expected: 1)"));
    }

    @Test
    void reportsStayInMemoryIfTheyCannotBeWritten() throws IOException {
        Files.writeString(state.resolve("drills"), "");
        ReportStore store = reopened();
        keep(store, report(0, true));
        assertThat(store.all()).hasSize(1);
        assertThat(store.problems()).singleElement().asString().contains("not a directory");
    }
}
