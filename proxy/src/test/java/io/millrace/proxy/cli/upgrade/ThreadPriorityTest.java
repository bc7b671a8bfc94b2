package io.millrace.proxy.cli.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@EnabledOnOs(OS.LINUX)
final class ThreadPriorityTest {

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({
        "C2 CompilerThread0, 0, 10",
        "C2 CompilerThread0, 15, 19",
        "C1 CompilerThread0, 0, 10",
        "worker-1-1, 3, 3"
    })
    void lowersOnlyTheNamedThreadsAndFromThePriorityOfTheProcess(String name, int before, int after)
            throws IOException {
        Path program = Files.createSymbolicLink(directory.resolve(name), Path.of("/bin/sh"));
        int inherited = nice(Path.of("/proc/thread-self"));
        Process process =
                new ProcessBuilder("nice", "-n", "" + before, program.toString(), "-c", "echo; read _").start();
        try {
            assertThat(process.inputReader().readLine()).isEmpty();
            Path files = Path.of("/proc/" + process.pid());
            ThreadPriority.lower(files, ThreadPriority.COMPILERS);

            assertThat(nice(files)).isEqualTo(Math.min(19, inherited + after));
        } finally {
            process.destroyForcibly();
        }
    }

    private static int nice(Path thread) throws IOException {
        return Integer.parseInt(Files.readString(thread.resolve("stat"))
                .replaceAll(".*\\) ", "")
                .split(" ", -1)[16]);
    }
}
