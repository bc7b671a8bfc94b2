package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.demo.DemoPorts;
import io.millrace.proxy.cli.demo.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the {@code dig} and {@code curl} lines that {@code millrace demo} prints for its regions. */
@Tag("manual")
class DemoRegionsIT {

    @Test
    void thePrintedLinesShowTheSwitchAndTheReturn(@TempDir Path directory) throws Exception {
        DemoPorts ports = FreePorts.forDemo();
        try (ChildProcess demo = CommandProcess.start(
                "demo",
                "--http-port=" + ports.http(),
                "--tcp-port=" + ports.tcp(),
                "--admin-port=" + ports.admin(),
                "--control-port=" + ports.control(),
                "--server-port=" + ports.firstServer(),
                directory.resolve("demo.yaml").toString())) {
            demo.awaitLine(line -> line.startsWith("Press Ctrl-C"));
            List<String> answers = new ArrayList<>();
            for (String line : demo.lines()) {
                if (line.startsWith("  dig ")) {
                    String expected = line.replaceFirst(".*# ([0-9.]+).*", "$1");
                    Poll.until(() -> line, () -> run(line).equals(expected));
                    answers.add(expected);
                } else if (line.startsWith("  curl ") && line.contains("/regions/")) {
                    assertThat(run(line.replaceFirst("; sleep.*", ""))).contains("region-b runs");
                }
            }
            assertThat(answers).containsExactly("127.0.0.2", "127.0.0.3", "127.0.0.2", "127.0.0.3");
            assertThat(run("curl 127.0.0.3:" + ports.firstServer())).startsWith("region-b answers");
        }
    }

    private static String run(String line) {
        try {
            Process shell = new ProcessBuilder("sh", "-c", line).start();
            return new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
