package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.net.loop.Transport;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** What must hold before a node starts a successor. */
@NullMarked
final class Preconditions {

    private static final long MIB = 1 << 20;

    /** A JVM that has just started, without the state that it inherits. */
    private static final long EMPTY_NODE_BYTES = 192 * MIB;

    private Preconditions() {}

    /** Refuses a process whose exit would end its successor too. */
    static void requireReplaceable(Map<String, String> environment) throws UpgradeFailure {
        ProcessAncestry self = ProcessAncestry.ofThisProcess();
        if (self.endsContainer()) {
            throw new UpgradeFailure(
                    UpgradeProtocol.CANNOT_HAND_OVER,
                    "the node is the main process of a container, which would end with it;"
                            + " replace the container instead, one node at a time");
        }
        if (self.endsSystemdService(environment) && !environment.containsKey("NOTIFY_SOCKET")) {
            throw new UpgradeFailure(
                    UpgradeProtocol.CANNOT_HAND_OVER,
                    "systemd would stop the successor together with this process;"
                            + " set Type=notify in the unit and restart the service");
        }
    }

    static void requireEpoll(Transport transport) throws UpgradeFailure {
        if (transport != Transport.EPOLL) {
            throw new UpgradeFailure(
                    UpgradeProtocol.CANNOT_HAND_OVER,
                    "only the epoll transport can hand over its sockets (expected: node.transport auto or epoll);"
                            + " restart the node instead");
        }
    }

    /** Refuses to start a second JVM where the kernel would have to kill a process for it. */
    static void requireMemory() throws UpgradeFailure {
        Runtime heap = Runtime.getRuntime();
        long ownBytes = 1024 * KernelFiles.number(Path.of("/proc/self/status"), "RssAnon:");
        requireMemory(Path.of("/"), Math.min(ownBytes, EMPTY_NODE_BYTES + heap.totalMemory() - heap.freeMemory()));
    }

    static void requireMemory(Path root, long neededBytes) throws UpgradeFailure {
        long freeBytes = freeMemoryBytes(root);
        if (freeBytes < neededBytes) {
            throw new UpgradeFailure("too little memory for two processes: " + freeBytes / MIB
                    + " MiB is available, and the successor needs about " + neededBytes / MIB
                    + " MiB; free some, raise the limit, or restart the node instead");
        }
    }

    /** What the machine and every enclosing control group have left. */
    static long freeMemoryBytes(Path root) {
        long machineKib = KernelFiles.number(root.resolve("proc/meminfo"), "MemAvailable:");
        long freeBytes = machineKib < 0 ? Long.MAX_VALUE : 1024 * machineKib;
        Path groups = root.resolve("sys/fs/cgroup");
        Path group = KernelFiles.text(root.resolve("proc/self/cgroup"))
                .lines()
                .filter(line -> line.startsWith("0::/"))
                .map(line -> groups.resolve(line.substring("0::/".length())))
                .findFirst()
                .orElse(null);
        for (; group != null && group.startsWith(groups); group = group.getParent()) {
            long limit = KernelFiles.number(group.resolve("memory.max"), "");
            if (limit >= 0) {
                // The kernel drops the page cache before it kills.
                long used = KernelFiles.number(group.resolve("memory.current"), "")
                        - KernelFiles.number(group.resolve("memory.stat"), "file ");
                freeBytes = Math.min(freeBytes, limit - used);
            }
        }
        return freeBytes;
    }
}
