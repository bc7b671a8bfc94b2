package io.millrace.proxy.feature.gtm;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.gtm.model.AddressPool;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReaderTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The steps of {@code docs/recovery/GTM.md} add up to a valid file. */
class GtmManualTest {

    private static final Pattern YAML = Pattern.compile("```yaml\n(.*?)```", Pattern.DOTALL);

    @Test
    void theSnippetsFormOneFile() throws IOException {
        String file = YAML.matcher(Files.readString(Path.of("..", "docs", "recovery", "GTM.md")))
                .results()
                .map(snippet -> snippet.group(1))
                .collect(Collectors.joining());
        Config config = ConfigReaderTest.valid(file);
        assertThat(config.cluster().peers())
                .as("the name servers vote as a cluster")
                .hasSameSizeAs(
                        config.find(GtmConfig.class).server().domains().get(0).nameServers());
        assertThat(config.find(GtmConfig.class).traffic().pools())
                .extracting(AddressPool::name)
                .containsExactly("singapore", "hangzhou");
    }
}
