package io.millrace.proxy.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.net.transfer.TransferMessage;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.ObjectMapper;

/** Every JSON upgrade message has recorded samples, and the current code reads every value in them. */
class UpgradeMessagesTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    /** The samples of messages that no release has sent yet. */
    private static final Path UNRELEASED = Path.of("src/test/resources/io/millrace/proxy/compat");

    private static Map<String, StateMessage<?>> formats;

    @BeforeAll
    static void findMessages() throws Exception {
        formats = UpgradeMessages.byKind();
    }

    static List<Arguments> samples() throws IOException {
        List<Arguments> kinds = new ArrayList<>();
        Path directory = Baselines.ofLatestRelease("stored/upgrade");
        Files.readAllLines(Baselines.ofLatestRelease("upgrade-messages.txt")).stream()
                .filter(line -> line.matches("\\S+/[0-9]+"))
                .forEach(kind -> kinds.add(Arguments.of(kind, UpgradeMessages.file(directory, kind))));
        Set<String> unreleased = new TreeSet<>(formats.keySet());
        kinds.forEach(released -> unreleased.remove((String) released.get()[0]));
        unreleased.forEach(kind -> kinds.add(Arguments.of(kind, UpgradeMessages.file(UNRELEASED, kind))));
        return kinds;
    }

    @ParameterizedTest
    @MethodSource("samples")
    void aMessageThatIsReadAndSentAgainLosesNothing(String kind, Path file) throws Exception {
        assertThat(formats).containsKey(kind);
        assertThat(file)
                .as("the samples of %s, one JSON object on each line", kind)
                .exists();
        assertThat(Files.readAllLines(file)).isNotEmpty().allSatisfy(released -> {
            String current = readAndSend(formats.get(kind), released);
            ReleasedJson.assertContains(JSON.readTree(current), JSON.readTree(released), kind);
        });
    }

    private static <T> String readAndSend(StateMessage<T> format, String json) throws IOException {
        TransferMessage message = TransferMessage.of(format.kind(), body -> {
            try (OutputStream out = new DeflaterOutputStream(body)) {
                out.write(json.getBytes(StandardCharsets.UTF_8));
            }
        });
        List<T> states = new ArrayList<>();
        format.receive(message, states::add);
        assertThat(states).as("states read from %s", format.kind()).hasSize(1);
        return UpgradeMessages.json(format.of(states.get(0)));
    }
}
