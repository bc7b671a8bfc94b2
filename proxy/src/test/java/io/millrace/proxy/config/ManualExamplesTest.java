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
    @ValueSource(
            strings = {
                "../README.md",
                "operate/SECURITY.md",
                "recovery/HEALTH.md",
                "reference/CONFIGURATION.md",
                "start/MIGRATING.md",
                "start/PATTERNS.md",
                "traffic/AFFINITY.md",
                "traffic/BALANCING.md",
                "traffic/BANDWIDTH.md",
                "traffic/CLIENT-ADDRESSES.md",
                "traffic/CONNECTIONS.md",
                "traffic/HTTP.md",
                "traffic/POLICIES.md",
                "traffic/ROUTES.md",
                "traffic/TLS.md",
                "traffic/UDP.md"
            })
    void examplesAreValid(String page) throws IOException {
        String text = Files.readString(Path.of("..", "docs", page));
        assertThat(YAML.matcher(text).results().map(example -> example.group(1)))
                .isNotEmpty()
                .allSatisfy(ConfigReaderTest::valid);
    }
}
