package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One bash process that follows pages of the manual, as a reader would.
 *
 * <ul>
 *   <li>An {@code sh} block is run, and no command of it may fail.
 *   <li>A {@code text} block right after it states consecutive lines of its output. Spaces stand for any spaces, and
 *       three dots for any text within a line, or alone for any lines.
 *   <li>A block that starts with a command that only reads is repeated until it prints that output.
 *   <li>A block after a paragraph that ends with a file name in backticks and a colon is saved as that file.
 * </ul>
 *
 * <p>Any other block fails the test, so that a page has no example that is never run.
 */
public final class Terminal implements AutoCloseable {
    private static final Duration COMMAND_BOUND = Duration.ofMinutes(5);
    private static final Duration REPEAT_BOUND = Duration.ofSeconds(90);
    private static final Pattern STEP = Pattern.compile(
            "(?:`(?<file>/[^`\\s]+|[\\w-]+\\.\\w+)`:\n\n)?```(?<language>\\w*)\n(?<body>.*?)```"
                    + "(?:\\s*```text\n(?<output>.*?)```)?",
            Pattern.DOTALL);
    private static final Pattern ONLY_READS = Pattern.compile(
            "(sudo )?(curl|kubectl (-n \\S+ )?get|openssl s_client|millrace ctl (status|endpoints|certificates))\\b"
                    + "|kubectl -n \\S+ exec \\S+ -- millrace ctl (status|endpoints|cluster|bans)\\b");
    private static final Pattern EXIT = Pattern.compile("exit code (\\d+)\n\\z");

    /** Paces the repeats, which would otherwise take the CPU from a node that is starting. */
    private static final String PAUSE = "sleep 0.2\n";

    private final Process bash;

    @SuppressWarnings("JdkObsolete") // The reading thread and the test share it.
    private final StringBuffer screen = new StringBuffer();

    /** Starts bash behind the prefix of {@code shell}. */
    public Terminal(Shell shell) throws IOException {
        List<String> command = new ArrayList<>(shell.prefix());
        command.add("bash");
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("PATH", System.getenv("PATH") + ":/usr/sbin:/sbin");
        bash = builder.start();
        Thread.ofPlatform().daemon().name("terminal").start(this::read);
    }

    /** Does every step of {@code markdown}, which is a page or a part of one. */
    public void follow(String markdown) {
        List<MatchResult> steps = STEP.matcher(markdown).results().toList();
        assertThat(steps).as("the code blocks of%n%s", markdown).isNotEmpty();
        steps.forEach(this::perform);
    }

    /** The output of commands that must succeed. */
    public String run(String commands) {
        String output = type(commands);
        assertThat(output).as(commands).endsWith("exit code 0\n");
        return EXIT.matcher(output).replaceFirst("");
    }

    private void perform(MatchResult step) {
        String body = step.group("body");
        if (step.group("file") != null) {
            run("cat > %s <<'END OF FILE'\n%sEND OF FILE\n".formatted(step.group("file"), body));
            return;
        }
        assertThat(step.group("language"))
                .as("a block that is neither commands, their output nor a file:%n%s", step.group())
                .isEqualTo("sh");
        Pattern stated = stated(step.group("output") == null ? "..." : step.group("output"));
        if (ONLY_READS.matcher(body).lookingAt()) {
            Await.until(
                    REPEAT_BOUND,
                    () -> step.group() + "\nbut it printed\n" + screen,
                    () -> stated.matcher(type(body + PAUSE)).find());
        } else {
            assertThat(type(body)).as(body).containsPattern(stated);
        }
    }

    /** What the commands print, then a line with the exit code of the last that failed, or 0. */
    private String type(String commands) {
        screen.setLength(0);
        try {
            Writer input = bash.outputWriter();
            input.write("""
                    failed=0; trap 'failed=$?' ERR
                    { %s
                    } < /dev/null
                    echo "exit code $(( $? ? $? : failed ))"
                    """.formatted(commands));
            input.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("bash has ended: " + screen, e);
        }
        Await.until(
                COMMAND_BOUND,
                () -> "the end of\n" + commands + screen,
                () -> EXIT.matcher(screen.toString()).find());
        return screen.toString();
    }

    private void read() {
        try (BufferedReader output = bash.inputReader()) {
            output.lines().forEach(line -> screen.append(line + "\n"));
        } catch (IOException | UncheckedIOException ended) {
            screen.append("reading ended: " + ended.getMessage());
        }
    }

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

    /** Ends bash and the processes that it has started. */
    @Override
    public void close() {
        bash.descendants().forEach(ProcessHandle::destroyForcibly);
        bash.destroyForcibly()
                .onExit()
                .orTimeout(REPEAT_BOUND.toSeconds(), TimeUnit.SECONDS)
                .join();
    }
}
