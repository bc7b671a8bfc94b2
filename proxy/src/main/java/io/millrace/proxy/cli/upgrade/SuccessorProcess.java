package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.cli.upgrade.UpgradeProtocol.Request;
import io.millrace.proxy.cli.upgrade.UpgradeProtocol.Result;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.transfer.TransferChannel;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.node.KernelFiles;
import io.millrace.proxy.node.SystemMemory;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The successor as the old process sees it: a child process and, once that has connected, a channel. */
@NullMarked
final class SuccessorProcess implements TransferSink {

    private static final Logger LOG = LoggerFactory.getLogger(SuccessorProcess.class);
    private static final String KILL_FIRST = "1000";
    private static final int KILLED = 128 + 9;
    private static final long EXIT_WAIT_SECONDS = 2;

    private final Process process;
    private final CompletableFuture<TransferChannel> connection = new CompletableFuture<>();
    private volatile long pid;
    private long deadlineNanos;
    private Duration limit;
    private String limitOption = " (--timeout)";

    /** The child keeps this process's directory, output and limits. */
    SuccessorProcess(Request request, List<String> arguments, Path socket) throws UpgradeFailure {
        ProcessBuilder builder = new ProcessBuilder(Stream.concat(request.command().stream(), arguments.stream())
                        .toList())
                .inheritIO();
        try {
            builder.environment().putAll(request.environment());
            builder.environment().put(UpgradeProtocol.PREDECESSOR_VARIABLE, socket.toString());
            process = builder.start();
        } catch (IOException | IllegalArgumentException e) {
            throw new UpgradeFailure("the node cannot start its successor: " + e.getMessage());
        }
        pid = process.pid();
        setOomScore(KILL_FIRST);
        limit = request.timeout();
        deadlineNanos = NanoClock.now() + limit.toNanos();
        var unused = process.onExit().thenRun(() -> connection.completeExceptionally(new IOException("it has ended")));
    }

    boolean alive() {
        return process.isAlive();
    }

    long pid() {
        return pid;
    }

    /** It leaves the successor the last third of the upgrade's timeout without pauses. */
    SuccessorThrottle throttle() {
        WorkerLoad own = new WorkerLoad(Path.of("/proc/self"), NanoClock.now());
        return new SuccessorThrottle(
                () -> alive() ? pid : 0, own::times, limit.multipliedBy(2).dividedBy(3));
    }

    /** Takes a connection to the upgrade socket if it is the child's, or that of a process which a wrapper script has started. */
    boolean adopt(TransferChannel channel) throws IOException {
        long peer = channel.peer().pid();
        if (connection.isDone()
                || (peer != process.pid() && process.descendants().noneMatch(each -> each.pid() == peer))) {
            return false;
        }
        pid = peer;
        return connection.complete(channel);
    }

    /** Until this is called, the kernel ends the successor first when memory runs out. */
    void restoreOomScore() {
        setOomScore(KernelFiles.text(Path.of("/proc/self/oom_score_adj")));
    }

    private void setOomScore(String score) {
        try {
            Files.writeString(Path.of("/proc", String.valueOf(pid), "oom_score_adj"), score);
        } catch (IOException e) {
            LOG.debug("cannot set the successor's oom_score_adj: {}", e.toString());
        }
    }

    /** Gives the steps from here on this much time together. */
    void within(Duration next) {
        limit = next;
        limitOption = "";
        deadlineNanos = NanoClock.now() + next.toNanos();
    }

    @Override
    public void send(TransferMessage message) throws IOException {
        channel().send(message);
    }

    @Override
    public long freeMemoryBytes() {
        return SystemMemory.HOST.freeBytes();
    }

    void limitBacklog() throws IOException {
        channel().limitBacklog();
    }

    /** The next request of the successor, if it has sent one. */
    Optional<TransferMessage> poll() throws IOException {
        TransferChannel channel = channel();
        return channel.hasInput(Duration.ZERO) ? Optional.of(channel.receive()) : Optional.empty();
    }

    /** Waits for the successor to report a step, or its failure. */
    TransferMessage await(TransferMessage.Kind step) throws IOException, UpgradeFailure {
        return await(step, List.of());
    }

    /** The same, but gives {@code parts} the replies that come first. */
    TransferMessage await(TransferMessage.Kind step, List<UpgradePart> parts) throws IOException, UpgradeFailure {
        TransferMessage message = channel().receive();
        while (isTaken(message, parts)) {
            message = channel().receive();
        }
        if (message.kind().equals(UpgradeProtocol.RESULT)) {
            Result result = Result.of(message);
            String reason = result.text().replaceFirst("^millrace: ", "");
            throw new UpgradeFailure(result.exitCode(), "the successor reports: " + reason);
        }
        return UpgradeProtocol.expect(step, message);
    }

    private static boolean isTaken(TransferMessage message, List<UpgradePart> parts) throws IOException {
        for (UpgradePart part : parts) {
            if (part.receive(message)) {
                return true;
            }
        }
        return false;
    }

    private TransferChannel channel() throws IOException {
        try {
            TransferChannel channel = connection.get(deadlineNanos - NanoClock.now(), TimeUnit.NANOSECONDS);
            channel.timeout(Duration.ofNanos(deadlineNanos - NanoClock.now()));
            return channel;
        } catch (TimeoutException e) {
            throw new SocketTimeoutException("it has not connected");
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    /** Says what a failure of the channel means. */
    String explain(IOException failure) throws InterruptedException {
        if (failure instanceof SocketTimeoutException) {
            return "did not respond within " + limit.toSeconds() + " s" + limitOption;
        }
        if (!process.waitFor(EXIT_WAIT_SECONDS, TimeUnit.SECONDS)) {
            return "failed (" + failure.getMessage() + ")";
        }
        return process.exitValue() == KILLED
                ? "was killed (SIGKILL, perhaps for lack of memory)"
                : "exited with code " + process.exitValue() + " (the node's log has its output)";
    }

    /** Runs {@code action}, on any thread, if the process ends with an error or by a signal. */
    void onCrash(Runnable action) {
        var unused = process.onExit().thenRun(() -> {
            if (process.exitValue() != 0) {
                action.run();
            }
        });
    }

    /** Threading: any thread. */
    void kill() {
        List<ProcessHandle> descendants = process.descendants().toList();
        // The parent first: a launcher script that outlives its child would run its next command.
        process.destroyForcibly();
        descendants.forEach(ProcessHandle::destroyForcibly);
    }

    /** Kills it and waits until it can take no more clients. */
    void end() throws InterruptedException {
        kill();
        process.waitFor(EXIT_WAIT_SECONDS, TimeUnit.SECONDS);
        var unused = connection.thenAccept(TransferChannel::close);
    }
}
