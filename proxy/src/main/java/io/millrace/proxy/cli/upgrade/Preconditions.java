package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.node.KernelFiles;
import io.millrace.proxy.node.SystemMemory;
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
        long freeBytes = new SystemMemory(root).freeBytes();
        if (freeBytes < neededBytes) {
            throw new UpgradeFailure("too little memory for two processes: " + freeBytes / MIB
                    + " MiB is available, and the successor needs about " + neededBytes / MIB
                    + " MiB; free some, raise the limit, or restart the node instead");
        }
    }
}
