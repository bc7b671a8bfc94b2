package io.millrace.proxy.stats.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.stats.tally.Tally;
import org.junit.jupiter.api.Test;

class PrometheusTextTest {

    private final TableRegistry registry = new TableRegistry();

    @Test
    void metersOfOneNameStandTogetherWithTypeAndMeaning() {
        counter("millrace.pool.replays", "pool", "b", 2);
        gauge("millrace.open", 3);
        counter("millrace.pool.replays", "pool", "a", 1);

        assertThat(text().lines())
                .containsExactlyInAnyOrder(
                        "# HELP millrace_open How many",
                        "# TYPE millrace_open gauge",
                        "millrace_open 3",
                        "# HELP millrace_pool_replays_total How often",
                        "# TYPE millrace_pool_replays_total counter",
                        "millrace_pool_replays_total{pool=\"a\"} 1",
                        "millrace_pool_replays_total{pool=\"b\"} 2");
        assertThat(text().indexOf("# TYPE")).isLessThan(text().indexOf("millrace_open 3"));
    }

    @Test
    void whateverALabelHoldsStaysOneLine() {
        counter("c", "file", "a\"b\\c\nd", 1);

        assertThat(text()).endsWith("\nc_total{file=\"a\\\"b\\\\c\\nd\"} 1\n");
    }

    @Test
    void aValueThatIsNotKnownHasNoLine() {
        gauge("unknown", Double.NaN);
        gauge("endless", Double.POSITIVE_INFINITY);
        gauge("part", 0.25);

        assertThat(text()).doesNotContain("NaN").contains("\nendless +Inf\n", "\npart 0.25\n");
    }

    @Test
    void aHistogramHasARunningTotalForEachBound() {
        Tally tally = new Tally();
        Meter.builder("wait.seconds", Meter.Type.TIMER, new Timed(tally, Phase.TOTAL))
                .tag("of", "a")
                .register(registry);
        assertThat(text()).isEqualTo("# TYPE wait_seconds histogram\n");

        tally.timed(Phase.TOTAL, 500_000, 0);
        tally.timed(Phase.TOTAL, 2_000_000, 0);
        tally.timed(Phase.TOTAL, 20_000_000_000L, 0);
        assertThat(text())
                .contains(
                        "wait_seconds_bucket{of=\"a\",le=\"0.00025\"} 0\n",
                        "wait_seconds_bucket{of=\"a\",le=\"0.0005\"} 1\n",
                        "wait_seconds_bucket{of=\"a\",le=\"10\"} 2\n",
                        "wait_seconds_bucket{of=\"a\",le=\"+Inf\"} 3\n",
                        "wait_seconds_sum{of=\"a\"} 20.0025\n",
                        "wait_seconds_count{of=\"a\"} 3\n");
    }

    private String text() {
        return Scrape.text(registry);
    }

    private void gauge(String name, double value) {
        Gauge.builder(name, () -> value).description("How many").register(registry);
    }

    private void counter(String name, String key, String label, long value) {
        FunctionCounter.builder(name, registry, of -> value)
                .tag(key, label)
                .description("How often")
                .register(registry);
    }
}
