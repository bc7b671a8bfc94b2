package io.millrace.bench.compare.events;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.bench.load.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EventsReportTest {
    @Test
    void storedResultsAreSummedAndOnlyEqualWorkloadsShareAPanel(@TempDir Path directory) {
        Path file = directory.resolve("events.jsonl");
        result("A<", 5000).appendTo(file);
        result("B", 300).appendTo(file);
        result("C", 5000).appendTo(file);

        EventsReport report = new EventsReport(Result.read(file));

        assertThat(report.text().replaceAll(" +", " "))
                .containsSubsequence(
                        "5,000 requests",
                        "| zone | A< | 1,003 | 4 | 2,000 | 12 | 120 | 2 |",
                        "| C |",
                        "300 requests",
                        "| B |");
        assertThat(report.svg())
                .containsSubsequence(Event.ZONE.title(), "A&lt;: 1,003 late, 4 lost", "C: ", Event.ZONE.title(), "B: ");
    }

    @Test
    void anotherFormatIsRefused(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("events.jsonl"), "{\"format\":2}\n");

        assertThatThrownBy(() -> Result.read(file)).hasMessageContaining("format 1");
    }

    private static Result result(String proxy, int rate) {
        List<Timeline.Slot> slots = List.of(new Timeline.Slot(1000, 4, 2000), new Timeline.Slot(3, 0, 150));
        return new Result(
                Result.FORMAT, new Result.Setting(proxy, 1, rate, "machine"), Event.ZONE, 12, 120, 2, "", slots);
    }
}
