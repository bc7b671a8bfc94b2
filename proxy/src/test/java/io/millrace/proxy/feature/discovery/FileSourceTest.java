package io.millrace.proxy.feature.discovery;

import static io.millrace.proxy.feature.discovery.ScriptedRegistry.texts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileSourceTest {
    private static final String YAML = """
zones:
  - name: a
    endpoints:
      - 10.0.0.1:8080
      - { address: "[fd00::2]:8080", weight: 12 }
  - name: b
    role: backup
    state: draining
    endpoints:
      - spare.example.com:8080
""";
    private static final String JSON = "{\"endpoints\": [\"10.0.0.1:8080\",\n{\"address\": \"10.0.0.2:8080\"}]}";

    private final Path file;
    private final FileSource source;
    private long writes;

    FileSourceTest(@TempDir Path directory) {
        file = directory.resolve("web.yaml");
        source = new FileSource(file);
    }

    private void write(String text) throws IOException {
        Files.setLastModifiedTime(Files.writeString(file, text), FileTime.fromMillis(1000 * ++writes));
    }

    private List<Instance> read(String text) throws IOException {
        write(text);
        assertThat(source.next()).as("a file that has just changed").isNull();
        return source.next();
    }

    @Test
    void readsZonesAndPlainLists() throws IOException {
        List<Instance> zones = read(YAML);
        assertThat(texts(zones))
                .containsExactly(
                        "a 10.0.0.1:8080 1 READY",
                        "a [fd00:0:0:0:0:0:0:2]:8080 12 READY",
                        "b spare.example.com:8080 1 DRAINING");
        assertThat(zones).map(Instance::tier).containsExactly(0, 0, 1);
        assertThat(source.next()).isSameAs(zones);
        assertThat(read(JSON)).hasSize(2);
        assertThat(read("endpoints: []")).isEmpty();
        assertThat(read("endpoints:\r\n- 10.0.0.1:80")).hasSize(1);
    }

    @Test
    void noFileThatWasCutWithinALineDropsAnEndpoint() throws IOException {
        for (String whole : List.of(YAML, JSON)) {
            Set<InetSocketAddress> all = EndpointSets.addresses(read(whole));
            for (int cut = 0; cut < whole.length(); cut++) {
                String part = whole.substring(0, cut);
                try {
                    List<Instance> accepted = read(part);
                    if (!part.endsWith("\n") || whole.equals(JSON)) {
                        assertThat(EndpointSets.addresses(accepted)).as(part).isEqualTo(all);
                    }
                } catch (IOException refused) {
                    assertThat(refused).hasMessageStartingWith(file.toString());
                }
                read(whole);
            }
        }
    }

    @Test
    void aCutFileDoesNotReplaceTheStoredSetAtTheStart() throws IOException {
        source.begin(EndpointFile.parse(file, YAML));
        assertThatThrownBy(() -> read("endpoints:\n  - 10.0.0.1:80")).hasMessageContaining("half-written");
    }

    @Test
    void randomEditsAreReadOrRefusedWithAMessage() {
        Random random = new Random(38);
        int refusals = 0;
        for (int round = 0; round < 1000; round++) {
            StringBuilder text = new StringBuilder(YAML);
            text.setCharAt(random.nextInt(text.length()), "{}[]:,-&*!#$\"\n 0x".charAt(random.nextInt(17)));
            try {
                assertThat(EndpointFile.parse(file, text.toString())).hasSizeLessThanOrEqualTo(3);
            } catch (IOException refused) {
                refusals++;
            }
        }
        assertThat(refusals).isBetween(500, 999);
    }

    @Test
    void problemsNameTheFileAndTheLine() {
        assertThatThrownBy(() -> read("endpoints:\n  - { address: a:1, wieght: 2 }\n"))
                .hasMessageContaining("web.yaml:2:")
                .hasMessageContaining("did you mean \"weight\"");
        assertThatThrownBy(() -> read("endpoints:\n")).hasMessageContaining("[] for none");
        assertThatThrownBy(() -> read("{}")).hasMessageContaining("either endpoints or zones");
        assertThatThrownBy(() -> read("endpoints: [ unix:/run/a ]")).hasMessageContaining("Unix socket");
    }

    @Test
    void aFileThatIsWrittenInPlaceAllTheTimeIsNotReadButOneThatIsReplacedIs() throws IOException {
        for (int poll = 0; poll < 3; poll++) {
            write(JSON);
            assertThat(source.next()).isNull();
        }
        Files.move(Files.writeString(file.resolveSibling("new"), YAML), file, StandardCopyOption.ATOMIC_MOVE);
        assertThat(source.next()).hasSize(3);
    }
}
