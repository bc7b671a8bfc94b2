package io.millrace.proxy.cli.upgrade;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** How busy the workers of another process are. It asks the kernel, so it works for every release. */
@NullMarked
final class WorkerLoad {

    /** Below this share of a core, even code that is not compiled yet keeps up. */
    private static final double BUSY_SHARE = 0.05;

    private final Path threads;
    private final long beganNanos;
    private final long beganCpuNanos;

    /** @param process its directory in /proc */
    WorkerLoad(Path process, long nowNanos) {
        threads = process.resolve("task");
        beganNanos = nowNanos;
        beganCpuNanos = cpuNanos();
    }

    /** Judges the time since this object was created. */
    boolean isBusy(long nowNanos) {
        return cpuNanos() - beganCpuNanos > BUSY_SHARE * (nowNanos - beganNanos);
    }

    private long cpuNanos() {
        try (Stream<Path> all = Files.list(threads)) {
            return all.filter(thread -> KernelFiles.text(thread.resolve("comm")).startsWith("worker-"))
                    .mapToLong(thread -> KernelFiles.number(thread.resolve("schedstat"), ""))
                    .sum();
        } catch (IOException | UncheckedIOException ended) {
            return 0;
        }
    }
}
