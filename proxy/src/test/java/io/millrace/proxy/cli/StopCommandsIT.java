package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The programs of health checks and alarms end with the node's process. */
final class StopCommandsIT {
    @Test
    void aStoppedNodeLeavesNoProgramRunning(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("lb.yaml"), """
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: tcp, pool: slow } ]
                pools:
                  - name: slow
                    endpoints: [ "127.0.0.1:9" ]
                    health-check: { type: command, command: [ /bin/sh, -c, "sleep 120; true" ], interval: 100ms, timeout: 1m }
                  - name: dead
                    endpoints: [ "127.0.0.1:10" ]
                    health-check: { type: command, command: [ /bin/false ], interval: 1s, timeout: 1m, fall: 1 }
                alarms: [ { name: slow, on: endpoint-down, command: [ /bin/sh, -c, "sleep 120; true" ], timeout: 1m } ]
                """);
        try (MillraceProcess millrace = new MillraceProcess("run", file.toString())) {
            ProcessHandle node = ProcessHandle.of(millrace.pid()).orElseThrow();
            Await.until(
                    Duration.ofSeconds(60),
                    () -> "both programs: " + millrace.lines(),
                    () -> sleepers(node).size() == 2);
            List<ProcessHandle> programs = sleepers(node);

            millrace.signal("TERM");

            assertThat(millrace.awaitExit()).isZero();
            assertThat(programs).noneMatch(StopCommandsIT::isSleeping);
        }
    }

    private static List<ProcessHandle> sleepers(ProcessHandle node) {
        return node.descendants().filter(StopCommandsIT::isSleeping).toList();
    }

    /** A zombie counts as alive, but has no arguments. */
    private static boolean isSleeping(ProcessHandle process) {
        return process.info()
                .arguments()
                .map(List::of)
                .filter(List.of("120")::equals)
                .isPresent();
    }
}
