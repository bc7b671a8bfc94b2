package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The YAML examples on these pages are complete, valid configurations. */
class ManualExamplesTest {

    private static final Pattern YAML = Pattern.compile("```yaml\n(.*?)```", Pattern.DOTALL);

    @ParameterizedTest
    @ValueSource(strings = {"traffic/AFFINITY.md", "traffic/BALANCING.md", "traffic/CONNECTIONS.md", "recovery/HEALTH.md", "start/MIGRATING.md", "traffic/ROUTES.md"})
    void examplesAreValid(String page) throws IOException {
        String text = Files.readString(Path.of("..", "docs", page));
        assertThat(YAML.matcher(text).results().map(example -> example.group(1)))
                .isNotEmpty()
                .allSatisfy(ConfigReaderTest::valid);
    }
}
