package io.millrace.proxy.config.spec;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.ConfigReaderTest;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.YamlTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code docs/reference/CONFIGURATION.md} says what the program does. */
final class ConfigurationDocTest {
    private static final Path PAGE = Path.of("..", "docs", "reference", "CONFIGURATION.md");

    private String doc;

    @BeforeEach
    void read() throws IOException {
        doc = Files.readString(PAGE);
    }

    @Test
    void holdsTheTableOfTheSpecification() throws IOException {
        String table = doc.substring(doc.indexOf("| key | value |"), doc.indexOf("<!-- End of the table. -->"));
        if (Boolean.getBoolean("millrace.docs.update")) {
            Files.writeString(PAGE, doc.replace(table, ReferenceTable.markdown()));
            return;
        }
        assertThat(table.lines())
                .as("to regenerate the table, run this test with -Dmillrace.docs.update")
                .containsExactlyElementsOf(ReferenceTable.markdown().lines().toList());
    }

    @Test
    void theTableOfTimeoutsHasEveryKeyWithItsDefault() throws IOException {
        String page = Files.readString(Path.of("..", "docs", "traffic", "CONNECTIONS.md"));
        Pattern row =
                Pattern.compile("\\| `(listener|pool)s\\[]\\.timeouts\\.([\\w-]+)` \\| [^|]* \\| `?([^|`]*)`? \\|");

        assertThat(row.matcher(doc).results())
                .isNotEmpty()
                .allSatisfy(key -> assertThat(page)
                        .contains("| `%s` | %s | %s |".formatted(key.group(2), key.group(1), key.group(3))));
    }

    @Test
    void statesTheLimitsThatHold() {
        assertThat(doc)
                .contains(
                        "32 levels",
                        "150,000 values",
                        "1,000 listeners",
                        "100,000 routes",
                        "20,000 pools",
                        "64 zones",
                        "50,000 endpoints");
        assertThat(List.of(
                        YamlTree.MAX_DEPTH,
                        Reading.MAX_VALUES,
                        ConfigSpec.MAX_LISTENERS,
                        ConfigSpec.MAX_ROUTES,
                        ConfigSpec.MAX_POOLS,
                        ConfigSpec.MAX_ENDPOINTS))
                .containsExactly(32, 150_000, 1000, 100_000, 20_000, 50_000);
    }

    @Test
    void showsProblemsAsTheyAreReported() {
        String yaml = """
                listeners:
                  - name: web
                    bind: 0.0.0.0:8080
                    protocol: htpp
                    pool: wbe
                pools: [ { name: web, zones: [ { name: a, endpoints: [ 10.0.0.1:80 ] } ] } ]
                """;
        assertThat(ConfigReaderTest.lines(ConfigReader.read("lb.yaml", yaml)))
                .hasSize(2)
                .allSatisfy(problem -> assertThat(doc).contains("\n  " + problem + "\n"));
    }
}
