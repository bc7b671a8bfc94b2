package io.millrace.bench.compare.kubernetes;

import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;

/** The child processes of the study, and their working directory. Both end with it, also after a signal. */
@NullMarked
final class Programs implements AutoCloseable {

    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final int LOG_TAIL = 2_000;

    final Path directory = Files.createTempDirectory("millrace-compare-");
    private final List<Process> running = new CopyOnWriteArrayList<>();
    private Path lastLog = directory;

    Programs() throws IOException {
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    }

    static Path installed(String condaPackage, String name) {
        String cache = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
        Path program = Path.of(
                cache.isEmpty() ? System.getenv("HOME") + "/.cache" : cache, "millrace-ci", condaPackage, "bin", name);
        if (!Files.isExecutable(program)) {
            throw new CannotCompare("missing: " + program + "; run bench/install-peers.sh");
        }
        return program;
    }

    /** The arguments are separated by white space. */
    Process start(Path program, String arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(program.toAbsolutePath().toString()));
        command.addAll(List.of(arguments.strip().split("\\s+", -1)));
        lastLog = directory.resolve(program.getFileName() + ".log");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(lastLog.toFile());
        // Either kind would lead a contender away from the study's API server.
        builder.environment().keySet().removeIf(name -> name.matches("(?i)KUBE.*|.*_PROXY"));
        Process process = builder.start();
        running.add(process);
        return process;
    }

    void stop(Process process) {
        running.remove(process);
        process.destroyForcibly().onExit().join();
    }

    /** Polls a condition, for which an {@link IOException} counts as false. Fails if a program ends meanwhile. */
    void await(String what, long pauseMillis, Callable<Boolean> condition) throws Exception {
        long beganNanos = System.nanoTime();
        String detail = "";
        while (running.stream().allMatch(Process::isAlive) && System.nanoTime() - beganNanos < PATIENCE.toNanos()) {
            try {
                if (condition.call()) {
                    return;
                }
            } catch (IOException notYet) {
                detail = ": " + notYet;
            }
            // Polling interval: the other processes do not announce the condition.
            Thread.sleep(pauseMillis);
        }
        String log = Files.readString(lastLog);
        throw new CannotCompare(
                "gave up waiting for " + what + detail + "\n" + log.substring(Math.max(0, log.length() - LOG_TAIL)));
    }

    @Override
    public synchronized void close() {
        running.forEach(this::stop);
        Commands.output(60, List.of("rm", "-rf", directory.toString()));
    }
}
