package io.millrace.proxy.stats.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The dashboard and the alerts ask for what there is; {@link MetricsDocIT} sees to it that the table has nothing else. */
class MonitoringExamplesTest {
    private static final Pattern METER = Pattern.compile("\\b(?:millrace|process|jvm)_[a-z0-9_]+");

    private static Set<String> names(String text) {
        return METER.matcher(text)
                .results()
                .map(found -> found.group().replaceFirst("_seconds_(bucket|sum|count)$", "_seconds"))
                .collect(Collectors.toSet());
    }

    @ParameterizedTest
    @ValueSource(strings = {"grafana-dashboard.json", "prometheus-alerts.yml"})
    void everyMeterThatIsNamedExists(String example) throws IOException {
        Set<String> known = names(Files.readString(Path.of("..", "docs", "reference", "METRICS.md")));
        assertThat(names(Files.readString(Path.of("..", "examples", example))))
                .hasSizeGreaterThan(10)
                .isSubsetOf(known);
    }
}
