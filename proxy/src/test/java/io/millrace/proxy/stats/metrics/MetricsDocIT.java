package io.millrace.proxy.stats.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tag;
import io.millrace.proxy.testing.EveryMeter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code docs/reference/METRICS.md} has every meter, with its labels and its meaning. */
class MetricsDocIT {
    private static final String HEAD = "| metric | type | labels | description |\n|---|---|---|---|\n";

    @TempDir
    private Path folder;

    @Test
    void holdsTheTableOfAllMeters() throws Exception {
        String doc = Files.readString(Path.of("..", "docs", "reference", "METRICS.md"));
        String table = doc.substring(doc.indexOf(HEAD) + HEAD.length(), doc.indexOf("<!-- End of the table. -->"));
        try (EveryMeter metered = EveryMeter.start(folder)) {
            assertThat(table.lines())
                    .containsExactlyElementsOf(
                            rows(metered.node().node().meters().getMeters()));
        }
    }

    private static List<String> rows(List<Meter> meters) {
        Map<String, List<Meter.Id>> byName = meters.stream()
                .map(Meter::getId)
                .collect(Collectors.groupingBy(PrometheusText::name, TreeMap::new, Collectors.toList()));
        return byName.entrySet().stream()
                .map(entry -> row(entry.getKey(), entry.getValue()))
                .toList();
    }

    private static String row(String name, List<Meter.Id> ids) {
        String labels = ids.stream()
                .flatMap(id -> id.getTags().stream())
                .map(Tag::getKey)
                .collect(Collectors.toCollection(TreeSet::new))
                .stream()
                .map(label -> "`" + label + "`")
                .collect(Collectors.joining(", "));
        Meter.Id first = ids.get(0);
        return "| `%s` | %s | %s | %s |".formatted(name, PrometheusText.type(first), labels, first.getDescription());
    }
}
