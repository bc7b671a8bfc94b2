package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.testing.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the {@code sh} blocks of the tutorial in one shell, in a network namespace. A {@code text} block states
 * consecutive lines of the output of the block before it. A block that starts with curl changes nothing, and is
 * repeated until it prints that output, as a reader would repeat it.
 */
@Tag("manual")
final class TutorialIT {
    private static final Path HOME = Path.of("..").toAbsolutePath().normalize();
    private static final Duration BOUND = Duration.ofSeconds(90);
    private static final Pattern STEP = Pattern.compile("```sh\n(.*?)```\\s*(?:```text\n(.*?)```)?", Pattern.DOTALL);
    private static final Pattern EXIT = Pattern.compile("exit code \\d+\n\\z");

    /** Paces the repeats, which would otherwise take the CPU from a node that is starting. */
    private static final String PAUSE = "sleep 0.2\n";

    @TempDir
    private Path directory;

    private Process shell;
    private int runs;
    private String output = "";

    @Test
    void itsCommandsPrintWhatItStates() throws Exception {
        assumeTrue(Shell.HOST.attempt("unshare -rn true").exit() == 0, "needs network namespaces");
        String page = Files.readString(HOME.resolve("docs/start/TUTORIAL.md"));
        List<MatchResult> steps = STEP.matcher(page).results().toList();
        assertThat(steps.stream().filter(step -> step.group(2) != null))
                .as("every text block follows its commands")
                .isNotEmpty()
                .hasSize(page.split("```text").length - 1);
        startShell();

        for (MatchResult step : steps) {
            String commands = step.group(1);
            Pattern stated = stated(step.group(2) == null ? "..." : step.group(2));
            if (commands.startsWith("curl")) {
                Await.until(
                        BOUND,
                        () -> step.group() + "\nbut it printed\n" + output,
                        () -> stated.matcher(run(commands + PAUSE)).find());
            } else {
                assertThat(run(commands)).as(commands).containsPattern(stated);
            }
        }
        assertThat(directory.resolve("report.html")).isNotEmptyFile();
    }

    @AfterEach
    void stopShell() throws InterruptedException {
        if (shell != null) {
            shell.descendants().forEach(ProcessHandle::destroyForcibly);
            shell.destroyForcibly().waitFor(BOUND.toSeconds(), TimeUnit.SECONDS);
        }
    }

    private void startShell() throws IOException {
        ProcessBuilder builder = new ProcessBuilder("unshare", "-rn", "sh", "-ec", "ip link set lo up; exec bash")
                .directory(directory.toFile())
                .inheritIO()
                .redirectInput(ProcessBuilder.Redirect.PIPE)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD);
        builder.environment().put("PATH", HOME.resolve("bin") + ":" + System.getenv("PATH") + ":/usr/sbin:/sbin");
        builder.environment().put("MILLRACE_JAVA", System.getProperty("java.home"));
        builder.environment().put("MILLRACE_JVM_OPTS", MillraceProgram.QUICK_START);
        builder.environment().put("no_proxy", "*");
        shell = builder.start();
    }

    /** What the commands print, then a line with the exit code of the last that failed, or 0. */
    private String run(String commands) {
        Path log = directory.resolve("step-" + ++runs + ".out");
        try {
            Files.createFile(log);
            Writer input = shell.outputWriter();
            input.write("""
                    failed=0; trap 'failed=$?' ERR
                    { %s} < /dev/null &>> %s
                    echo "exit code $failed" >> %2$s
                    """.formatted(commands, log.getFileName()));
            input.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Await.until(
                BOUND,
                () -> "the end of\n" + commands + read(log),
                () -> EXIT.matcher(read(log)).find());
        output = read(log);
        return output;
    }

    private static String read(Path log) {
        try {
            return Files.readString(log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Spaces stand for any spaces, and three dots for any text within a line, or alone for any lines. */
    private static Pattern stated(String text) {
        String lines = text.lines()
                .map(line -> line.equals("...") ? "(?s:.*)^" : statedLine(line) + "\n")
                .collect(Collectors.joining());
        return Pattern.compile("(?m)^" + lines + "(?s:.*)^exit code 0$");
    }

    private static String statedLine(String line) {
        return Arrays.stream(line.split(" +"))
                .map(word -> Pattern.quote(word).replace("...", "\\E.*\\Q"))
                .collect(Collectors.joining(" +"));
    }
}
