package io.millrace.proxy.stats.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.stats.tally.Tally;
import java.util.List;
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
