package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.node.KernelFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lowers the priority of background threads, for good. Each would take half of a core that it shares with a
 * worker. The threads that they start inherit it.
 *
 * <p>It runs {@code renice}, because a system call filter may kill the process that changes a priority.
 */
@NullMarked
public final class ThreadPriority {

    private static final Logger LOG = LoggerFactory.getLogger(ThreadPriority.class);

    /** The JIT compilers have seconds of work in a successor that takes over a load. */
    static final List<String> COMPILERS = List.of("C1 Compiler", "C2 Compiler");

    /** A thread still gets a tenth of a core that is never idle. */
    private static final int NICE_STEPS = 10;

    /** The position of the nice value among the fields of /proc/PID/stat that follow the name. */
    private static final int NICE_FIELD = 16;

    private ThreadPriority() {}

    /** Lowers this process's C2 compiler. Code that it has not optimized yet still gets the quick C1 compiler. */
    public static void lowerOptimizer(Workers workers) {
        workers.all().forEach(worker -> worker.startsChild(true));
        try {
            lower(Path.of("/proc/self"), List.of("C2 Compiler"));
        } finally {
            workers.all().forEach(worker -> worker.startsChild(false));
        }
    }

    /**
     * Lowers the threads whose names have one of these prefixes, of which the kernel knows 15 characters.
     *
     * @param process its directory in /proc
     */
    static void lower(Path process, List<String> prefixes) {
        String stat = KernelFiles.text(process.resolve("stat"));
        List<Path> threads = prefixes.stream()
                .flatMap(prefix -> WorkerLoad.threads(process, prefix).stream())
                .toList();
        if (stat.isEmpty() || threads.isEmpty()) {
            return;
        }
        int nice = Integer.parseInt(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[NICE_FIELD]);
        // BusyBox reads a negative value as a difference.
        List<String> command =
                new ArrayList<>(List.of("renice", String.valueOf(Math.clamp(nice + NICE_STEPS, 0, 19)), "-p"));
        threads.forEach(thread -> command.add(String.valueOf(thread.getFileName())));
        try {
            Process renice = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
            if (!renice.waitFor(5, TimeUnit.SECONDS) || renice.exitValue() != 0) {
                throw new IOException("renice has failed");
            }
        } catch (IOException e) {
            LOG.info("cannot lower the priority of background threads, so they may delay requests: {}", e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
