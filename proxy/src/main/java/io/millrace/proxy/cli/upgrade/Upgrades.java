package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.cli.upgrade.UpgradeProtocol.Greeting;
import io.millrace.proxy.cli.upgrade.UpgradeProtocol.Request;
import io.millrace.proxy.cli.upgrade.UpgradeProtocol.Result;
import io.millrace.proxy.cli.warmup.WarmUp;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigText;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.report.ReloadStatus;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.SystemdNotifier;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferChannel;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.Versions;
import io.millrace.proxy.node.reload.Reloads;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of a {@code millrace run} process in upgrades: it may begin as a successor, and end by handing over to one.
 *
 * <p>Threading: the main thread. The thread of the socket passes commands and the successor's connection to it.
 */
@NullMarked
public final class Upgrades implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Upgrades.class);

    private record Command(TransferChannel channel, Request request) {

        /* The upgrade goes on if the command is interrupted. */
        void send(TransferMessage message) {
            try {
                channel.send(message);
            } catch (IOException gone) {
                channel.close();
            }
        }

        void progress(String text) {
            LOG.info("upgrade: {}", text);
            send(TransferMessage.of(UpgradeProtocol.PROGRESS, out -> out.writeUTF(text)));
        }

        void finish(int exitCode, String text) {
            send(new Result(exitCode, text).message());
            channel.close();
        }
    }

    private final Path file;
    private final List<String> arguments;
    private final Map<String, String> environment;
    private final @Nullable Successor asSuccessor;
    private final AtomicReference<@Nullable Command> command = new AtomicReference<>();
    private List<UpgradePart> parts = List.of();
    private CompletableFuture<Void> stop = new CompletableFuture<>();
    private @Nullable UpgradeSocket socket;
    private @Nullable Predecessor running;

    /**
     * Connects to the predecessor that the environment names, if any.
     *
     * @param arguments those of this process, for its successor
     */
    public Upgrades(Path file, List<String> arguments, Map<String, String> environment) {
        this.file = file.toAbsolutePath();
        this.arguments = arguments;
        this.environment = environment;
        asSuccessor = connect(environment.get(UpgradeProtocol.PREDECESSOR_VARIABLE));
    }

    private static @Nullable Successor connect(@Nullable String predecessor) {
        try {
            return predecessor == null ? null : new Successor(Path.of(predecessor));
        } catch (IOException gone) {
            LOG.warn("starting on its own, because the old process cannot be reached: {}", gone.getMessage());
            return null;
        }
    }

    public boolean isSuccessor() {
        return asSuccessor != null;
    }

    /** Warms up a successor, while its predecessor still serves. Returns whether it has. */
    public boolean warmUp(WarmUp warmUp, Config config) {
        String millis = environment.getOrDefault(UpgradeProtocol.TIMEOUT_VARIABLE, "");
        return asSuccessor != null
                && millis.matches("[0-9]{1,9}")
                && asSuccessor.warmUp(warmUp, config, Duration.ofMillis(Long.parseLong(millis)));
    }

    /** What the node starts with. A successor calls it when it has warmed up with {@code chosen}. */
    public Inheritance inherit(ConfigText chosen) throws IOException {
        return asSuccessor == null ? Inheritance.none() : asSuccessor.inherit(chosen.sha256());
    }

    /** Tells a predecessor why this process cannot start. */
    public void fail(int exitCode, String reason) {
        if (asSuccessor != null) {
            asSuccessor.fail(exitCode, reason);
        }
    }

    /**
     * Has a started successor take over, and opens the socket for the next upgrade.
     *
     * @param wake makes the main thread call {@link #handOver}
     * @param stopAsked completes when a signal asks the process to stop
     */
    public void begin(Node node, UpgradePart admin, Runnable wake, CompletableFuture<Void> stopAsked)
            throws IOException {
        parts = Stream.concat(Stream.of(admin), node.upgradeParts().stream()).toList();
        stop = stopAsked;
        var unused = stop.thenRun(this::abort);
        if (asSuccessor == null) {
            listen(wake);
        } else {
            asSuccessor.takeOver(parts, stop);
            asSuccessor.finish(parts, () -> listen(wake));
        }
    }

    /* A node without the socket serves all the same. */
    private synchronized void listen(Runnable wake) {
        try {
            socket = new UpgradeSocket(
                    SocketDirectories.newSocket(environment),
                    this::greeting,
                    (channel, first) -> onConnection(channel, first, wake));
        } catch (IOException | UnsupportedOperationException e) {
            LOG.info(
                    "this node cannot be upgraded without a restart, because its socket cannot be opened: {}"
                            + " (expected: a writable directory in {})",
                    e.getMessage(),
                    SocketDirectories.VARIABLE);
        }
    }

    private Greeting greeting() {
        return new Greeting(UpgradeProtocol.VERSION, Versions.ofMillrace(), file, command.get() != null);
    }

    private void onConnection(TransferChannel channel, TransferMessage first, Runnable wake) throws IOException {
        if (first.kind().equals(UpgradeProtocol.SUCCESSOR)) {
            UpgradeProtocol.versioned(first);
            adopt(channel);
            return;
        }
        try {
            if (!command.compareAndSet(null, new Command(channel, Request.of(first)))) {
                throw new IOException("an upgrade of this node is running already");
            }
            wake.run();
        } catch (IOException e) {
            channel.send(new Result(ExitCode.FAILED, "the node refuses: " + e.getMessage()).message());
            throw e;
        }
    }

    private synchronized void adopt(TransferChannel channel) throws IOException {
        if (running == null || !running.successor().adopt(channel)) {
            throw new IOException("this node has not started that process");
        }
    }

    private synchronized void abort() {
        if (running != null) {
            running.abort();
        }
    }

    /**
     * Runs the command that has come. Returns true when a successor has taken over and this process has drained, and false if this
     * node goes on.
     */
    public boolean handOver(Node node, Reloads reloads, SystemdNotifier systemd) throws InterruptedException {
        Command asked = Objects.requireNonNull(command.get());
        Predecessor predecessor;
        List<Worker> workers = node.context().workers().all();
        workers.forEach(worker -> worker.startsChild(true));
        try {
            predecessor = startSuccessor(asked, node, reloads);
            predecessor.handOver(reloads);
        } catch (UpgradeFailure e) {
            refuse(asked, e.exitCode(), String.valueOf(e.getMessage()));
            return false;
        } catch (RuntimeException bug) {
            LOG.error("the upgrade failed by a bug in Millrace", bug);
            refuse(asked, ExitCode.FAILED, "internal error in Millrace; see the node's log");
            return false;
        } finally {
            workers.forEach(worker -> worker.startsChild(false));
        }
        long successor = predecessor.successor().pid();
        systemd.replacedBy(successor);
        if (asSuccessor != null && asSuccessor.endOvertime()) {
            asked.progress("stopped process " + asSuccessor.predecessorPid()
                    + " of the last upgrade, which was still draining");
        }
        DrainLimits drain = DrainLimits.of(
                asked.request().drain(), node.inForce().config().node().shutdownGrace());
        try {
            predecessor.release();
            closeSocket();
            if (node.admission().open() > 0) {
                asked.progress("connections that cannot move yet: %d; the old process serves them for %s"
                        .formatted(node.admission().open(), drain.describe()));
            }
            asked.finish(
                    ExitCode.FINE,
                    "upgraded: process " + successor + " took over from process "
                            + ProcessHandle.current().pid());
        } catch (UpgradeFailure e) {
            LOG.error("upgrade: {}", e.getMessage());
            closeSocket();
            asked.finish(e.exitCode(), String.valueOf(e.getMessage()));
        }
        CompletableFuture<Void> leave = stop.copy();
        if (environment.containsKey("NOTIFY_SOCKET")) {
            // Nothing accepts clients after a crash, and systemd restarts the service only once this process is gone.
            predecessor.successor().onCrash(() -> leave.complete(null));
        }
        predecessor.drain(drain, leave);
        return true;
    }

    private void refuse(Command asked, int exitCode, String reason) {
        LOG.warn("upgrade failed, this process keeps serving: {}", reason.replace('\n', ' '));
        synchronized (this) {
            running = null;
        }
        command.set(null);
        asked.finish(exitCode, "not upgraded, and nothing has changed: " + reason);
    }

    private Predecessor startSuccessor(Command asked, Node node, Reloads reloads)
            throws UpgradeFailure, InterruptedException {
        Preconditions.requireEpoll(node.context().workers().all().get(0).transport());
        if (asSuccessor == null) {
            Preconditions.requireReplaceable(environment);
        } else {
            awaitGrace(asSuccessor, asked);
        }
        requireSettled(reloads);
        Preconditions.requireMemory();
        synchronized (this) {
            if (socket == null || stop.isDone()) {
                throw new UpgradeFailure("the node is stopping");
            }
            SuccessorProcess successor = new SuccessorProcess(asked.request(), arguments, socket.path());
            running = new Predecessor(node, parts, successor, asked::progress);
            return running;
        }
    }

    /** At most one old process drains at a time. */
    private void awaitGrace(Successor self, Command asked) throws UpgradeFailure, InterruptedException {
        if (self.graceOver().isDone()) {
            return;
        }
        asked.progress("waiting for process " + self.predecessorPid() + " of the last upgrade to finish draining");
        try {
            CompletableFuture.anyOf(self.graceOver(), stop)
                    .get(asked.request().timeout().toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            throw new UpgradeFailure("process " + self.predecessorPid()
                    + " of the last upgrade is still draining; wait for it, or end its connections with SIGTERM");
        }
    }

    /** The successor could not revert the change. */
    static void requireSettled(Reloads reloads) throws UpgradeFailure {
        if (reloads.guarding()) {
            throw new UpgradeFailure("a guarded reload is under way; try again when it has ended");
        }
    }

    /** After an undone reload, a successor must start with the active configuration, as it does if that was stored. */
    static void requireNotUndone(Reloads reloads, String successorSha256) throws UpgradeFailure {
        ReloadStatus status = reloads.status();
        if (status.undone() != null && status.fileDiffers() && !status.sha256().equals(successorSha256)) {
            throw new UpgradeFailure("the last reload was undone, and the successor would run the file again;"
                    + " restore the file, or correct and reload it first");
        }
    }

    private synchronized void closeSocket() {
        if (socket != null) {
            socket.close();
            socket = null;
        }
    }

    /** Takes no more commands. */
    @Override
    public void close() {
        closeSocket();
        Command waiting = command.getAndSet(null);
        if (waiting != null) {
            waiting.finish(ExitCode.FAILED, "not upgraded: the node is stopping");
        }
    }
}
