package io.millrace.bench.cluster;

import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A {@link ClusterNode} that runs on a host of a {@link Lan}, as who started it sees it: commands, answers, signals.
 *
 * <p>Threading: one thread. Ownership: closing ends it; it ends by itself when this process does.
 */
final class NodeProcess implements AutoCloseable {
    /** Longer than anything takes that a node is told to do, such as to assign ten million clients. */
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final String name;
    private final Path log;
    private final Process process;
    private final BufferedReader answers;
    private final Writer commands;
    private boolean frozen;

    /** Starts {@code command}, whose errors and log lines go to a file. */
    NodeProcess(String name, List<String> command, Path log) {
        this.name = name;
        this.log = log;
        try {
            process = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        answers = process.inputReader(StandardCharsets.UTF_8);
        commands = process.outputWriter(StandardCharsets.UTF_8);
    }

    String name() {
        return name;
    }

    long pid() {
        return process.pid();
    }

    /** Gives a command that is answered later, by {@link #answer}. */
    void tell(Object... words) {
        List<String> text = new ArrayList<>();
        for (Object word : words) {
            text.add(String.valueOf(word));
        }
        try {
            commands.write(String.join(" ", text) + "\n");
            commands.flush();
        } catch (IOException e) {
            throw gone(e);
        }
    }

    /** The answer to the first command that was not answered yet; waits two minutes for it at most, see {@link #answer(Duration)}. */
    String answer() {
        return answer(PATIENCE);
    }

    /**
     * The same with a patience of its own.
     *
     * <p>Errors: {@link IllegalStateException} when the process has ended, or does not answer in time, or the thread is interrupted. Who
     * gives up waiting kills the process, since a late answer would be taken for that to another command.
     */
    String answer(Duration patience) {
        Future<String> line = CompletableFuture.supplyAsync(this::readLine);
        try {
            return line.get(patience.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw gone(e.getCause());
        } catch (TimeoutException e) {
            kill();
            throw new IllegalStateException(
                    "node " + name + " has not answered within " + patience + "; see " + log, e);
        } catch (InterruptedException e) {
            kill();
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private String readLine() {
        try {
            String line = answers.readLine();
            if (line == null) {
                throw new EOFException();
            }
            return line;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Whether an answer waits to be fetched. */
    boolean hasAnswered() {
        try {
            return answers.ready();
        } catch (IOException e) {
            throw gone(e);
        }
    }

    String ask(Object... words) {
        tell(words);
        return answer();
    }

    private IllegalStateException gone(Throwable why) {
        return new IllegalStateException("node " + name + " has ended; " + log + " says why", why);
    }

    /** How the node stands. */
    NodeState look() {
        return NodeState.of(ask("look"));
    }

    /** How the node stands as soon as it is ready. It is not asked until then, which would take processor time that it needs. */
    NodeState ready() {
        return NodeState.of(ask("ready"));
    }

    /** Ends the process as a crash would. */
    void kill() {
        process.destroyForcibly();
        awaitEnd();
    }

    /** Lets the node leave, and waits for its end. */
    void leave() {
        try {
            commands.close();
        } catch (IOException e) {
            throw gone(e);
        }
        awaitEnd();
    }

    /** Stops the process in the middle of whatever it does. */
    void freeze() {
        signal("STOP");
        frozen = true;
    }

    void thaw() {
        signal("CONT");
        frozen = false;
    }

    private void signal(String signal) {
        run("kill", "-" + signal, Long.toString(pid()));
    }

    private void run(String... command) {
        try {
            int exit = new ProcessBuilder(command)
                    .inheritIO()
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start()
                    .waitFor();
            if (exit != 0) {
                throw new IllegalStateException(
                        String.join(" ", command) + " for node " + name + " failed with " + exit);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private void awaitEnd() {
        try {
            process.waitFor(10, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        if (frozen) {
            thaw();
        }
        kill();
    }
}
