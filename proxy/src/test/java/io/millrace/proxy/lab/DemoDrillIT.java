package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.demo.DemoPorts;
import io.millrace.proxy.cli.demo.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the drill command that {@code millrace demo} prints. */
@Tag("lab")
class DemoDrillIT {

    @TempDir
    private Path directory;

    /** The demo's check timeouts and the plan's expected times are made for an idle machine, so this widens them. */
    @Test
    void thePrintedDrillPassesAndWritesAChart() throws Exception {
        try (ChildProcess demo = startDemo()) {
            String[] command = printedCommand(demo);
            edit("demo-drill.yaml", "-within: \\d+s", "-within: 1m");
            edit("demo.yaml", "timeout: 300ms", "timeout: 20s");
            demo.signal("HUP");
            demo.awaitCount("configuration reloaded", 1);

            runDrill(demo, command);
        }
    }

    @Test
    @Tag("benchmarks")
    void theUneditedDrillPassesAsSoonAsItIsPrinted() throws Exception {
        try (ChildProcess demo = startDemo()) {
            String[] command = printedCommand(demo);
            long beganNanos = System.nanoTime();

            runDrill(demo, command);

            System.out.printf(
                    "the demo's drill took %d ms%n",
                    Duration.ofNanos(System.nanoTime() - beganNanos).toMillis());
        }
    }

    private ChildProcess startDemo() throws IOException {
        DemoPorts ports = FreePorts.forDemo();
        return CommandProcess.start(
                "demo",
                "--http-port=" + ports.http(),
                "--tcp-port=" + ports.tcp(),
                "--admin-port=" + ports.admin(),
                "--control-port=" + ports.control(),
                "--server-port=" + ports.firstServer(),
                directory.resolve("demo.yaml").toString());
    }

    private static String[] printedCommand(ChildProcess demo) {
        String[] words = demo.awaitLine(line -> line.contains("millrace drill run "))
                .strip()
                .split(" ", -1);
        return Arrays.copyOfRange(words, 1, words.length);
    }

    private void edit(String name, String pattern, String replacement) throws IOException {
        Path file = directory.resolve(name);
        assertThat(file).content().containsPattern(pattern);
        Files.writeString(file, Files.readString(file).replaceAll(pattern, replacement));
    }

    private void runDrill(ChildProcess demo, String[] command) throws Exception {
        try (ChildProcess drill = CommandProcess.start(command)) {
            assertThat(drill.awaitExit(120)).as("%s", drill.lines()).isZero();
        }
        assertThat(directory.resolve("demo-drill.html")).content().contains("<svg", "zone-a", "zone-b", "region-a");
        assertThat(demo.lines())
                .as("only the drill may raise a capacity alarm")
                .noneMatch(line -> line.contains("CAPACITY_SHORT") && !line.contains("lose-zone-a"));
    }
}
