package io.millrace.bench.compare.host;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * A cgroup with a CPU quota, below the cgroup of this process.
 *
 * <p>Threading: the main thread; a shutdown hook may close it too.
 */
@NullMarked
public final class CpuQuota implements AutoCloseable {
    /** Short, so that the load is steady. The kernel's smallest quota is 1 ms, a tenth of this. */
    private static final int PERIOD_MICROS = 10_000;

    private final Path parent;
    private final Path group;
    private boolean enabledController;

    /** Errors: {@link UncheckedIOException} or {@link CannotCompare} if this process may not set a quota. */
    public static CpuQuota create(int percent) {
        return new CpuQuota(directory(Proc.read("/proc/self/cgroup"), Proc.read("/proc/self/mountinfo")), percent);
    }

    CpuQuota(Path parent, int percent) {
        this.parent = parent;
        group = parent.resolve("millrace-compare-" + ProcessHandle.current().pid());
        try {
            Files.createDirectory(group);
            configure(PERIOD_MICROS * percent / 100);
        } catch (IOException e) {
            close();
            throw new UncheckedIOException("cannot set a CPU quota below " + parent + ": " + e, e);
        }
    }

    private void configure(int quotaMicros) throws IOException {
        if (!Files.exists(parent.resolve("cgroup.controllers"))) {
            Files.writeString(group.resolve("cpu.cfs_period_us"), Integer.toString(PERIOD_MICROS));
            Files.writeString(group.resolve("cpu.cfs_quota_us"), Integer.toString(quotaMicros));
            return;
        }
        // In cgroup v2, a parent that has processes can pass a controller only to threaded children.
        Files.writeString(group.resolve("cgroup.type"), "threaded");
        if (!Files.exists(group.resolve("cpu.max"))) {
            Files.writeString(parent.resolve("cgroup.subtree_control"), "+cpu");
            enabledController = true;
        }
        Files.writeString(group.resolve("cpu.max"), quotaMicros + " " + PERIOD_MICROS);
    }

    /** The directory of a process's CPU cgroup, from /proc/PID/cgroup and /proc/PID/mountinfo. */
    static Path directory(String cgroups, String mounts) {
        String version1 = "\\d+:([^:]*,)?cpu(,[^:]*)?:.*";
        boolean isVersion1 = cgroups.lines().anyMatch(line -> line.matches(version1));
        String mountType = isVersion1 ? ".* - cgroup .*,cpu(,.*)?" : ".* - cgroup2 .*";
        return cgroups.lines()
                .filter(line -> line.matches(isVersion1 ? version1 : "0::.*"))
                .map(line -> Path.of(line.split(":", 3)[2]))
                .flatMap(own -> mounts.lines()
                        .filter(line -> line.matches(mountType))
                        .map(line -> line.split(" ", -1))
                        // Field 3 is the mounted part of the hierarchy, and field 4 the mount point.
                        .filter(mount -> own.startsWith(mount[3]))
                        .map(mount ->
                                Path.of(mount[4]).resolve(Path.of(mount[3]).relativize(own))))
                .findFirst()
                .orElseThrow(() -> new CannotCompare("no CPU cgroup is mounted"));
    }

    /** Applies the quota to a process and its children while {@code work} runs. */
    public <T> T limit(long pid, Supplier<T> work) {
        try {
            move(pid, group);
            return work.get();
        } finally {
            move(pid, parent);
        }
    }

    private static void move(long pid, Path target) {
        for (long each : Proc.tree(pid).toArray()) {
            try {
                Files.writeString(target.resolve("cgroup.procs"), Long.toString(each));
            } catch (IOException e) {
                if (ProcessHandle.of(each).isPresent()) {
                    throw new UncheckedIOException("cannot move process " + each + " to " + target, e);
                }
            }
        }
    }

    @Override
    public synchronized void close() {
        try {
            if (Files.exists(group)) {
                Files.delete(group);
                if (enabledController) {
                    Files.writeString(parent.resolve("cgroup.subtree_control"), "-cpu");
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot remove " + group, e);
        }
    }
}
