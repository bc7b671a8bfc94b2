package io.millrace.proxy.node;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The memory that the machine and the control groups of this process allow, in cgroup v1 or v2. Asking the JVM's beans
 * would slow the start.
 *
 * @param root the directory that holds {@code proc} and {@code sys}
 */
@NullMarked
public record SystemMemory(Path root) {

    public static final SystemMemory HOST = new SystemMemory(Path.of("/"));

    private record Version(String mount, String limitFile, String usageFile, String cacheLabel) {}

    private static final Version V1 =
            new Version("sys/fs/cgroup/memory", "memory.limit_in_bytes", "memory.usage_in_bytes", "total_cache ");
    private static final Version V2 = new Version("sys/fs/cgroup", "memory.max", "memory.current", "file ");

    private record Limit(Path group, Version version, long bytes) {
        /** The kernel drops the page cache before it kills. */
        long freeBytes() {
            long cacheBytes = KernelFiles.number(group.resolve("memory.stat"), version.cacheLabel());
            return bytes - (KernelFiles.number(group.resolve(version.usageFile()), "") - cacheBytes);
        }
    }

    /** The lowest limit of the enclosing control groups; {@link Long#MAX_VALUE} if there is none. */
    long limitBytes() {
        return limits().stream().mapToLong(Limit::bytes).min().orElse(Long.MAX_VALUE);
    }

    /** What the machine and every enclosing control group have left. */
    public long freeBytes() {
        long machineKib = KernelFiles.number(root.resolve("proc/meminfo"), "MemAvailable:");
        long machineBytes = machineKib < 0 ? Long.MAX_VALUE : 1024 * machineKib;
        return limits().stream().mapToLong(Limit::freeBytes).reduce(machineBytes, Math::min);
    }

    private List<Limit> limits() {
        List<Limit> limits = new ArrayList<>();
        for (String line :
                KernelFiles.text(root.resolve("proc/self/cgroup")).lines().toList()) {
            String[] fields = line.split(":", 3);
            if (fields.length == 3 && fields[1].isEmpty()) {
                addLimits(V2, fields[2], limits);
            } else if (fields.length == 3 && ("," + fields[1] + ",").contains(",memory,")) {
                addLimits(V1, fields[2], limits);
            }
        }
        return limits;
    }

    /** Ends at the mount point, which in a container is its own group, whatever the path says. */
    private void addLimits(Version version, String path, List<Limit> limits) {
        Path mount = root.resolve(version.mount());
        for (Path group = Path.of(mount + path); group != null && group.startsWith(mount); group = group.getParent()) {
            long bytes = KernelFiles.number(group.resolve(version.limitFile()), "");
            if (bytes >= 0) {
                limits.add(new Limit(group, version, bytes));
            }
        }
    }
}
