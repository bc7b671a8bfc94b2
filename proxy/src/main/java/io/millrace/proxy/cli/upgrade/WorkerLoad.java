package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.node.KernelFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** How busy the workers of a process are. It asks the kernel, so it works for every release. */
@NullMarked
final class WorkerLoad {

    /** Below this share of a core, even code that is not compiled yet keeps up. */
    private static final double BUSY_SHARE = 0.05;

    /** The time that a worker has spent on a CPU, and waiting for one. */
    record Times(long runNanos, long waitNanos) {}

    private final List<Path> workers;
    private final long beganNanos;
    private final long beganCpuNanos;

    /** @param process its directory in /proc */
    WorkerLoad(Path process, long nowNanos) {
        workers = threads(process, "worker-");
        beganNanos = nowNanos;
        beganCpuNanos = cpuNanos();
    }

    /** Judges the time since this object was created. */
    boolean isBusy(long nowNanos) {
        return cpuNanos() - beganCpuNanos > BUSY_SHARE * (nowNanos - beganNanos);
    }

    private long cpuNanos() {
        return times().stream().mapToLong(Times::runNanos).sum();
    }

    /** One for each worker; zero for one that has ended. */
    List<Times> times() {
        List<Times> all = new ArrayList<>();
        for (Path worker : workers) {
            String[] fields = KernelFiles.text(worker.resolve("schedstat")).split(" ", -1);
            all.add(
                    fields.length < 2
                            ? new Times(0, 0)
                            : new Times(Long.parseLong(fields[0]), Long.parseLong(fields[1])));
        }
        return all;
    }

    /** The directories of the threads whose names have this prefix. */
    static List<Path> threads(Path process, String prefix) {
        try (Stream<Path> all = Files.list(process.resolve("task"))) {
            return all.filter(thread -> KernelFiles.text(thread.resolve("comm")).startsWith(prefix))
                    .toList();
        } catch (IOException | UncheckedIOException ended) {
            return List.of();
        }
    }
}
