package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.demo.DemoPorts;
import io.millrace.proxy.demo.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the drill command that {@code millrace demo} prints, as soon as it is printed. */
@Tag("lab")
@Tag("timing")
class DemoDrillIT {

    @Test
    void thePrintedDrillPassesWithinThirtySecondsAndWritesAChart(@TempDir Path directory) throws Exception {
        DemoPorts ports = FreePorts.forDemo();
        try (ChildProcess demo = CommandProcess.start(
                "demo",
                "--http-port=" + ports.http(),
                "--tcp-port=" + ports.tcp(),
                "--admin-port=" + ports.admin(),
                "--control-port=" + ports.control(),
                "--server-port=" + ports.firstServer(),
                directory.resolve("demo.yaml").toString())) {
            String[] words = demo.awaitLine(line -> line.contains("millrace drill run "))
                    .strip()
                    .split(" ", -1);
            long beganNanos = System.nanoTime();
            try (ChildProcess drill = CommandProcess.start(Arrays.copyOfRange(words, 1, words.length))) {
                assertThat(drill.awaitExit(90)).as("%s", drill.lines()).isZero();
            }
            assertThat(Duration.ofNanos(System.nanoTime() - beganNanos)).isLessThan(Duration.ofSeconds(30));
            assertThat(directory.resolve("demo-drill.html")).content().contains("<svg", "zone-a", "zone-b", "region-a");
            assertThat(demo.lines())
                    .as("only the drill may raise a capacity alarm")
                    .noneMatch(line -> line.contains("CAPACITY_SHORT") && !line.contains("lose-zone-a"));
        }
    }
}
