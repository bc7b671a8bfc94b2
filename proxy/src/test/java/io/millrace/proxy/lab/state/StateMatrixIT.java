package io.millrace.proxy.lab.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.OwnNetwork;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each row of {@code STATE.md} holds through each sequence of events. {@code millrace.test.steps} selects sequences by
 * a regular expression, and {@code millrace.test.rows} rows.
 * The node's logs are in {@code target/state-logs}.
 */
@Tag("upgrade")
@ExtendWith(OwnNetwork.class)
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class StateMatrixIT {
    private static final List<String> EVENTS = List.of("reload", "mistake rollback", "upgrade", "restart");
    private static final String WITH_PEER = " with a peer";

    /** For the marks †, the state that an operator clears for a whole node, and "from peers". */
    private static final List<String> FURTHER_SEQUENCES = List.of(
            "withdraw mistake upgrade rollback",
            "withdraw upgrade-with-mistake upgrade rollback",
            "withdraw mistake restore",
            "withdraw mistake restart",
            "mistake clear upgrade rollback",
            "upgrade clear restart",
            "mistake rollback withdraw restart" + WITH_PEER,
            "upgrade withdraw restart upgrade" + WITH_PEER);

    /** All rows share one run of a sequence. */
    private static final Map<String, FutureTask<Map<String, Queue<Throwable>>>> RUNS = new HashMap<>();

    @TempDir
    private static Path directory;

    static List<Arguments> cases() throws IOException {
        List<String> sequences = new ArrayList<>();
        EVENTS.forEach(first -> EVENTS.forEach(second -> sequences.add(first + " withdraw " + second)));
        sequences.addAll(FURTHER_SEQUENCES);
        List<Arguments> cases = new ArrayList<>();
        for (String sequence : sequences) {
            if (sequence.matches(System.getProperty("millrace.test.steps", ".*"))) {
                rowsOf(sequence).forEach(row -> cases.add(Arguments.of(sequence, row.name())));
            }
        }
        return cases;
    }

    private static List<StateRow> rowsOf(String sequence) throws IOException {
        return StateRow.read().stream()
                .filter(row -> row.name().matches(System.getProperty("millrace.test.rows", ".*")))
                .filter(row -> row.comesFromPeers() || !sequence.endsWith(WITH_PEER))
                .toList();
    }

    @ParameterizedTest(name = "{0}: {1}")
    @MethodSource("cases")
    void aNodeKeepsWhatTheTablePromises(String sequence, String row) throws Exception {
        List<Step> steps = Step.parse(sequence.replace(WITH_PEER, ""));
        var run = RUNS.computeIfAbsent(
                sequence,
                first -> new FutureTask<>(
                        () -> StateRun.failures(directory, rowsOf(sequence), steps, sequence.endsWith(WITH_PEER))));
        run.run();

        assertThat(run.get().get(row)).as("%s after: %s", row, sequence).isEmpty();
    }
}
