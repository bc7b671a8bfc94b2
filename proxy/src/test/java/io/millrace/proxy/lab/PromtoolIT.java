package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.stats.metrics.Scrape;
import io.millrace.proxy.testing.EveryMeter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Prometheus's own tool reads what a node tells, and the examples that go with it. */
@Tag("lab")
class PromtoolIT {
    private static final Path EXAMPLES = Path.of("..", "examples");

    @TempDir
    private Path folder;

    private static void succeeds(ClientRun run) {
        assertThat(run.exit()).as(run.toString()).isZero();
    }

    @Test
    void findsNothingToBlameInAScrape() throws Exception {
        try (EveryMeter metered = EveryMeter.start(folder)) {
            metered.serve(20);
            byte[] scrape = Scrape.text(metered.node().node().meters()).getBytes(StandardCharsets.UTF_8);
            ClientRun run = ClientRun.of(scrape, Programs.promtool(), "check", "metrics");
            succeeds(run);
            assertThat(run.errors()).isEmpty();
            assertThat(new String(scrape, StandardCharsets.UTF_8))
                    .contains(
                            "\nmillrace_route_requests_total{listener=\"web\",route=\"*.example.com/v1/\",status=\"2xx\"} 20\n",
                            "\nmillrace_endpoint_answer_seconds_count{endpoint=");
        }
    }

    @Test
    void alertsComeWhenTheyShouldAndOnlyThen() throws Exception {
        Files.copy(EXAMPLES.resolve("prometheus-alerts.yml"), folder.resolve("prometheus-alerts.yml"));
        Path cases = folder.resolve("cases.yaml");
        Files.copy(PromtoolIT.class.getResourceAsStream("prometheus-alerts-test.yaml"), cases);
        succeeds(ClientRun.of(Programs.promtool(), "test", "rules", cases.toString()));
    }

    @Test
    void everyPanelAsksWhatPrometheusUnderstands() throws Exception {
        JsonNode dashboard = new ObjectMapper()
                .readTree(EXAMPLES.resolve("grafana-dashboard.json").toFile());
        List<String> questions = dashboard.findValuesAsString("expr");
        assertThat(questions).hasSizeGreaterThan(20);
        StringBuilder rules = new StringBuilder("groups: [ { name: panels, rules: [");
        for (int i = 0; i < questions.size(); i++) {
            String question = questions.get(i).replace("$__rate_interval", "5m").replace("'", "''");
            rules.append("{ record: panel_")
                    .append(i)
                    .append(", expr: '")
                    .append(question)
                    .append("' },\n");
        }
        Path file = Files.writeString(folder.resolve("panels.yaml"), rules.append("] } ]"));
        succeeds(ClientRun.of(Programs.promtool(), "check", "rules", file.toString()));
    }
}
