package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the tutorial in one {@link Terminal}, in a network namespace. */
@Tag("manual")
final class TutorialIT {
    private static final Path HOME = Path.of("..").toAbsolutePath().normalize();

    @Test
    void itsCommandsPrintWhatItStates(@TempDir Path directory) throws Exception {
        assumeTrue(Shell.HOST.attempt("unshare -rn true").exit() == 0, "needs network namespaces");
        Shell reader = Shell.HOST
                .through("unshare", "-rn", "sh", "-ec", "ip link set lo up; exec \"$@\"", "sh")
                .through(
                        "env",
                        "--chdir=" + directory,
                        "PATH=" + HOME.resolve("bin") + ":" + System.getenv("PATH"),
                        "MILLRACE_JAVA=" + System.getProperty("java.home"),
                        "MILLRACE_JVM_OPTS=" + MillraceProgram.QUICK_START,
                        "no_proxy=*");

        try (Terminal terminal = new Terminal(reader)) {
            terminal.follow(Files.readString(HOME.resolve("docs/start/TUTORIAL.md")));
        }

        assertThat(directory.resolve("report.html")).isNotEmptyFile();
    }
}
