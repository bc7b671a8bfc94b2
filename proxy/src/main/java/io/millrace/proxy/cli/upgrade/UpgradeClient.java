package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.cli.upgrade.UpgradeProtocol.Greeting;
import io.millrace.proxy.cli.upgrade.UpgradeProtocol.Request;
import io.millrace.proxy.cli.upgrade.UpgradeProtocol.Result;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.Harmless;
import io.millrace.proxy.net.transfer.TransferChannel;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.node.KernelFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The work of {@code millrace upgrade}: finds the node that runs a file, asks it to hand over, and prints how that goes. */
@NullMarked
public final class UpgradeClient {

    private static final List<String> PASSED_ON = List.of("MILLRACE_JAVA", "MILLRACE_JVM_OPTS");

    /** Added to the timeout, for the steps after the successor's start. */
    private static final Duration MARGIN = Duration.ofSeconds(90);

    private record Found(Path socket, Greeting greeting) {}

    private final Path file;
    private final @Nullable Long pid;
    private final Map<String, String> environment;

    /** @param pid null unless several nodes run the file */
    public UpgradeClient(Path file, @Nullable Long pid, Map<String, String> environment) {
        this.file = file;
        this.pid = pid;
        this.environment = environment;
    }

    /**
     * Returns the exit code.
     *
     * @param command starts the new Millrace
     * @param drain null for the default limits
     */
    public int run(List<String> command, Duration timeout, @Nullable Duration drain, PrintWriter out, PrintWriter err) {
        Map<String, String> passedOn = new HashMap<>(environment);
        passedOn.keySet().retainAll(PASSED_ON);
        // This Java suits the new installation. The one in the node's JAVA_HOME or PATH may be too old.
        passedOn.put("JAVA_HOME", System.getProperty("java.home"));
        passedOn.put(UpgradeProtocol.TIMEOUT_VARIABLE, String.valueOf(timeout.toMillis()));
        Result result;
        try {
            result = ask(find(), new Request(command, passedOn, timeout, drain), out);
        } catch (UpgradeFailure e) {
            result = new Result(e.exitCode(), String.valueOf(e.getMessage()));
        }
        String text = result.text().lines().map(Harmless::line).collect(Collectors.joining("\n"));
        if (result.exitCode() == ExitCode.FINE) {
            out.println(text);
        } else {
            err.println("millrace: " + text);
        }
        return result.exitCode();
    }

    private Found find() throws UpgradeFailure {
        if (!Files.exists(file)) {
            throw new UpgradeFailure(ExitCode.MISUSED, file + ": no such file (expected: the file that the node runs)");
        }
        SortedMap<Long, Found> nodes = new TreeMap<>();
        Set<Long> silent = new HashSet<>();
        for (Path socket : SocketDirectories.sockets(environment)) {
            try (TransferChannel channel = TransferChannel.connect(socket)) {
                long peer = channel.peer().pid();
                silent.add(peer);
                Greeting greeting = Greeting.of(channel.receive());
                silent.remove(peer);
                if ((pid == null || pid == peer) && isTheFile(greeting.file())) {
                    nodes.put(peer, new Found(socket, greeting));
                }
            } catch (IOException | InvalidPathException notANode) {
                // The socket of a killed node, or of another user's.
            }
        }
        if (nodes.isEmpty()) {
            throw explainAbsence(silent);
        } else if (nodes.values().stream().anyMatch(node -> node.greeting().busy())) {
            throw new UpgradeFailure("an upgrade of this node is running already");
        } else if (nodes.size() > 1) {
            throw new UpgradeFailure(
                    ExitCode.MISUSED, "processes " + nodes.keySet() + " all run " + file + "; choose one with --pid");
        }
        Found node = nodes.firstEntry().getValue();
        if (node.greeting().isTooOld()) {
            throw new UpgradeFailure(
                    UpgradeProtocol.CANNOT_HAND_OVER,
                    "the node runs Millrace " + node.greeting().release() + " (expected: 0.5.0 or later);"
                            + " upgrade it one release at a time, or restart it");
        }
        return node;
    }

    private boolean isTheFile(Path other) {
        try {
            return Files.isSameFile(file, other);
        } catch (IOException missing) {
            return false;
        }
    }

    private UpgradeFailure explainAbsence(Set<Long> silent) {
        long uid = KernelFiles.uid("self");
        Long other = ProcessHandle.allProcesses()
                .map(ProcessHandle::pid)
                .filter(each -> (pid == null || pid.equals(each)) && runsTheFile(each))
                .findFirst()
                .orElse(null);
        if (other == null) {
            return new UpgradeFailure(
                    UpgradeProtocol.CANNOT_HAND_OVER,
                    "no node" + (pid == null ? "" : " with process ID " + pid) + " runs " + file
                            + "; start one with millrace run (an embedded node cannot be upgraded)");
        } else if (silent.contains(other)) {
            return new UpgradeFailure("process " + other + " runs " + file + ", but does not respond");
        } else if (uid != 0 && uid != KernelFiles.uid(other.toString())) {
            return new UpgradeFailure(
                    "process " + other + " belongs to another user; run this command as that user or as root");
        }
        return new UpgradeFailure(
                UpgradeProtocol.CANNOT_HAND_OVER,
                "process " + other + " runs " + file + ", but cannot hand over: it is still starting,"
                        + " or has its socket in another " + SocketDirectories.VARIABLE
                        + "; restart it instead, one node at a time");
    }

    private boolean runsTheFile(long process) {
        Path directory = Path.of("/proc", String.valueOf(process));
        List<String> words =
                List.of(KernelFiles.text(directory.resolve("cmdline")).split("\0", -1));
        int main = Collections.indexOfSubList(words, List.of("io.millrace.proxy.cli.Main", "run"));
        try {
            return main >= 0
                    && words.stream()
                            .skip(main + 2L)
                            .anyMatch(word -> isTheFile(directory.resolve("cwd").resolve(word)));
        } catch (InvalidPathException otherEncoding) {
            return false;
        }
    }

    private static Result ask(Found node, Request request, PrintWriter out) throws UpgradeFailure {
        try (TransferChannel channel = TransferChannel.connect(node.socket())) {
            Greeting greeting = Greeting.of(channel.receive());
            out.println(
                    "upgrading process " + channel.peer().pid() + ", Millrace " + Harmless.line(greeting.release()));
            channel.send(request.message());
            channel.timeout(request.timeout().plus(MARGIN));
            TransferMessage message = channel.receive();
            for (; !message.kind().equals(UpgradeProtocol.RESULT); message = channel.receive()) {
                if (message.kind().equals(UpgradeProtocol.PROGRESS)) {
                    out.println(Harmless.line(message.body().readUTF()));
                }
            }
            return Result.of(message);
        } catch (SocketTimeoutException e) {
            throw new UpgradeFailure("the node does not respond; its log shows how far the upgrade has got");
        } catch (IOException e) {
            throw new UpgradeFailure(
                    "lost the connection to the node (" + e.getMessage() + "); check that a node runs");
        }
    }
}
