package io.millrace.proxy.stats.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.stats.tally.Tally;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MeterTableTest {
    private final TableRegistry registry = new TableRegistry();
    private final MeterTable<String> table = new MeterTable<>(name -> Tags.of("endpoint", name, "zone", "z"));
    private final Tally tally = new Tally();

    @BeforeEach
    void addColumns() {
        table.counter("calls", "Calls", Tags.of("result", "ok"), String::length);
        table.counter("calls", "Calls", Tags.of("result", "failed"), name -> 1_000_000_007L);
        table.gauge("level", "Level", name -> name.equals("a") ? -1.5 : Double.NaN);
        table.histogram("wait.seconds", "Wait", name -> tally, Phase.TOTAL);
        registry.add(table);
    }

    @Test
    void aTableWithoutRowsHasNoLines() {
        assertThat(Scrape.text(registry)).isEmpty();
    }

    @Test
    void labelsOfRowAndColumnAreSortedAndEscaped() {
        tally.timed(Phase.TOTAL, 500_000, 0);
        table.setRows(List.of("a", "b\"c")::stream);

        assertThat(Scrape.text(registry))
                .containsOnlyOnce("# TYPE calls_total counter")
                .contains(
                        "calls_total{endpoint=\"a\",result=\"ok\",zone=\"z\"} 1\n",
                        "calls_total{endpoint=\"b\\\"c\",result=\"failed\",zone=\"z\"} 1000000007\n",
                        "level{endpoint=\"a\",zone=\"z\"} -1.5\n",
                        "wait_seconds_bucket{endpoint=\"a\",zone=\"z\",le=\"0.0005\"} 1\n")
                .doesNotContain("level{endpoint=\"b");
    }

    @Test
    void aScrapeKeepsTheValuesAndRowsOfItsMoment() throws IOException {
        tally.timed(Phase.TOTAL, 500_000, 0);
        table.setRows(List.of("a", "größe")::stream);
        String before = Scrape.text(registry);
        PrometheusText scrape = new PrometheusText(registry, () -> {});
        tally.timed(Phase.TOTAL, 500_000, 0);
        table.setRows(List.of("b")::stream);
        assertThat(Scrape.text(registry)).isNotEqualTo(before);
        ByteArrayOutputStream read = new ByteArrayOutputStream();
        InputStream text = scrape.open();
        for (int one = text.read(); one >= 0; one = text.read()) {
            read.write(one);
        }
        assertThat(read.toString(StandardCharsets.UTF_8)).isEqualTo(before);
    }

    @Test
    void editedRowsGiveTheSamplesOfExactlyTheirSubjects() {
        Random random = new Random(115);
        List<String> names = new ArrayList<>();
        for (int round = 0; round < 30; round++) {
            names.removeIf(name -> random.nextInt(8) == 0);
            for (int i = random.nextInt(PrometheusText.ROWS_AT_ONCE / 2); i > 0; i--) {
                names.add(random.nextInt(names.size() + 1), round + "-" + i);
            }
            if (round % 10 == 9) {
                Collections.shuffle(names, random);
            }
            table.setRows(List.copyOf(names)::stream);
            assertThat(Scrape.text(registry)
                            .lines()
                            .filter(line -> line.contains("result=\"ok\""))
                            .toList())
                    .isEqualTo(names.stream()
                            .map(name ->
                                    "calls_total{endpoint=\"" + name + "\",result=\"ok\",zone=\"z\"} " + name.length())
                            .toList());
        }
    }

    @Test
    void aScrapePreparesEachBatchJustBeforeItReadsIt() {
        List<String> batch = new ArrayList<>();
        table.beforeReading(names -> {
            batch.clear();
            names.forEach(batch::add);
        });
        table.gauge("batch", "The size of the row's batch", name -> batch.contains(name) ? batch.size() : 0);
        table.setRows(
                () -> IntStream.rangeClosed(0, PrometheusText.ROWS_AT_ONCE).mapToObj(Integer::toString));
        assertThat(Scrape.text(registry))
                .contains(
                        "batch{endpoint=\"0\",zone=\"z\"} " + PrometheusText.ROWS_AT_ONCE + "\n",
                        "batch{endpoint=\"" + PrometheusText.ROWS_AT_ONCE + "\",zone=\"z\"} 1\n");
    }

    @Test
    void aSmallChangeKeepsTheOtherRows() {
        table.setRows(List.of("a", "b", "c", "d")::stream);
        List<MeterTable.Row<String>> before = table.rows(() -> {});
        table.setRows(List.of("new", "a", "c", "d")::stream);
        List<MeterTable.Row<String>> after = table.rows(() -> {});
        assertThat(after.get(1)).isSameAs(before.get(0));
        assertThat(after.get(2)).isSameAs(before.get(2));
        assertThat(after.get(3)).isSameAs(before.get(3));
    }

    @Test
    void otherReadersSeeMetersOfTheCurrentRows() {
        table.setRows(List.of("a")::stream);
        table.setRows(List.of("four")::stream);

        assertThat(registry.getMeters()).hasSize(4);
        assertThat(registry.get("calls")
                        .tags("endpoint", "four", "result", "ok")
                        .functionCounter()
                        .count())
                .isEqualTo(4);
    }
}
