package io.millrace.proxy.compat;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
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
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The current code reads every value in the JSON upgrade messages that a release sent. */
class UpgradeMessagesTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    static List<Arguments> releasedKinds() throws IOException {
        List<Arguments> kinds = new ArrayList<>();
        for (Path surface : Baselines.ofEveryRelease("upgrade-messages.txt")) {
            Path directory = surface.resolveSibling("stored/upgrade");
            Files.readAllLines(surface).stream()
                    .filter(line -> line.matches("\\S+/[0-9]+"))
                    .forEach(kind -> kinds.add(Arguments.of(kind, UpgradeMessages.file(directory, kind))));
        }
        return kinds;
    }

    @ParameterizedTest
    @MethodSource("releasedKinds")
    void aMessageThatIsReadAndSentAgainLosesNothing(String kind, Path file) throws Exception {
        Map<String, StateMessage<?>> formats = UpgradeMessages.byKind();
        assertThat(formats).containsKey(kind);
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
