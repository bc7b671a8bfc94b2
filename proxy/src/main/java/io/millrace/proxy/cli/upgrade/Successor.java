package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.cli.upgrade.UpgradeProtocol.Greeting;
import io.millrace.proxy.cli.upgrade.UpgradeProtocol.Result;
import io.millrace.proxy.cli.warmup.WarmUp;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.Handover;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.OldProcess;
import io.millrace.proxy.net.transfer.TransferChannel;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.node.Versions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The new process's steps of an upgrade. The predecessor watches the time, and kills this process if it is late.
 *
 * <p>Threading: the main thread; then a thread of its own takes what the predecessor sends while it drains.
 */
@NullMarked
final class Successor {

    private static final Logger LOG = LoggerFactory.getLogger(Successor.class);
    private static final Duration NO_LIMIT = Duration.ofDays(3650);

    /** A predecessor that hangs in its release must not keep this node from its cluster and its signals. */
    private static final Duration MAX_RELEASE_STEP = Duration.ofSeconds(30);

    private static final Duration LOAD_SAMPLE = Duration.ofMillis(200);
    private static final Duration REQUEST_DELAY = Duration.ofMillis(50);
    private static final Path SELF = Path.of("/proc/self");

    private final TransferChannel channel;
    private final long predecessorPid;
    private final Optional<ProcessHandle> predecessor;
    private final CompletableFuture<Void> graceOver = new CompletableFuture<>();
    private final boolean busy;
    private volatile boolean overtime;
    private Inheritance inheritance = Inheritance.none();

    Successor(Path socket) throws IOException {
        channel = TransferChannel.connect(socket);
        try {
            channel.timeout(NO_LIMIT);
            predecessorPid = channel.peer().pid();
            predecessor = ProcessHandle.of(predecessorPid);
            Greeting greeting = Greeting.of(channel.receive());
            channel.send(TransferMessage.of(UpgradeProtocol.SUCCESSOR, out -> out.writeInt(UpgradeProtocol.VERSION)));
            LOG.debug("taking over from process {}, Millrace {}", predecessorPid, greeting.release());
        } catch (IOException e) {
            channel.close();
            throw e;
        }
        busy = isBusy(predecessorPid);
        if (busy) {
            ThreadPriority.lower(SELF, ThreadPriority.COMPILERS);
        }
    }

    private static boolean isBusy(long pid) {
        WorkerLoad load = new WorkerLoad(Path.of("/proc", String.valueOf(pid)), NanoClock.now());
        try {
            Handover.pause(LOAD_SAMPLE);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return load.isBusy(NanoClock.now());
    }

    long predecessorPid() {
        return predecessorPid;
    }

    /** Completes when the predecessor has ended, or has used up its grace period. */
    CompletableFuture<Void> graceOver() {
        return graceOver;
    }

    /** Stops a predecessor that drains beyond its grace period, and returns whether there was one. */
    boolean endOvertime() {
        return overtime && predecessor.map(ProcessHandle::destroy).orElse(false);
    }

    /** Leaves half of the upgrade's {@code timeout} to the steps that follow. It has run since the launcher started. */
    static Duration warmUpLimit(Duration timeout, Instant now) {
        Instant started = ProcessHandle.current().info().startInstant().orElse(now);
        return Duration.between(now, started.plus(timeout.dividedBy(2)));
    }

    boolean warmUp(WarmUp warmUp, Config config, Duration timeout) {
        Duration limit = warmUpLimit(timeout, WallClock.source().instant());
        Runnable giveWay = () -> ThreadPriority.lower(SELF, List.of("millrace-warm"));
        return predecessor.isPresent() && warmUp.beforeTakeover(config, predecessor.get(), busy, limit, giveWay);
    }

    /** Reports that this process has warmed up with the configuration of this hash, and takes the offer. */
    Inheritance inherit(String sha256) throws IOException {
        channel.send(TransferMessage.of(UpgradeProtocol.WARM, out -> {
            out.writeUTF(Versions.ofMillrace());
            out.writeUTF(sha256);
        }));
        List<TransferMessage> offered = new ArrayList<>();
        for (TransferMessage message = channel.receive();
                !message.kind().equals(UpgradeProtocol.OFFERED);
                message = channel.receive()) {
            offered.add(message);
        }
        inheritance = Inheritance.of(offered);
        oldProcess().killWith(this::killPredecessor);
        return inheritance;
    }

    private OldProcess oldProcess() {
        return inheritance.oldProcess().orElseThrow();
    }

    private void killPredecessor() {
        inheritance.onceReleased(() -> predecessor.ifPresent(ProcessHandle::destroyForcibly));
    }

    /**
     * Takes the state, and starts to serve. If it throws, this process has taken no client.
     *
     * @param stop completes when a signal asks this process to stop
     */
    void takeOver(List<UpgradePart> parts, Future<?> stop) throws IOException {
        requireNoStop(stop);
        for (UpgradePart part : parts) {
            part.reply(channel);
        }
        channel.send(TransferMessage.of(UpgradeProtocol.STARTED));
        receiveUntil(UpgradeProtocol.COPIED, parts);
        channel.send(TransferMessage.of(UpgradeProtocol.COPIED));
        receiveUntil(UpgradeProtocol.PAUSED, parts);
        requireNoStop(stop);
        inheritance.serve();
    }

    /* Taking over and then stopping would leave no node. */
    private static void requireNoStop(Future<?> stop) throws IOException {
        if (stop.isDone()) {
            throw new IOException("a signal has stopped the successor");
        }
    }

    /** Takes the connections that move, and then the cluster and the state directory. It goes on alone if the predecessor dies. */
    void finish(List<UpgradePart> parts, Runnable beforeDone) {
        boolean connected = true;
        try {
            channel.send(TransferMessage.of(UpgradeProtocol.SERVING));
            channel.timeout(MAX_RELEASE_STEP);
            receiveUntil(UpgradeProtocol.RELEASED, parts);
        } catch (IOException e) {
            LOG.warn("process {} has not finished handing over: {}", predecessorPid, e.getMessage());
            connected = false;
        }
        inheritance.release();
        beforeDone.run();
        LOG.info("took over from process {}", predecessorPid);
        if (connected) {
            Thread thread = new Thread(() -> followDrain(parts), "millrace-predecessor");
            thread.setDaemon(true);
            thread.start();
        } else {
            disconnect();
        }
    }

    private void followDrain(List<UpgradePart> parts) {
        try {
            channel.timeout(NO_LIMIT);
            channel.send(TransferMessage.of(UpgradeProtocol.DONE));
            while (true) {
                oldProcess().sendQueued(channel);
                if (channel.hasInput(REQUEST_DELAY)) {
                    onDrainMessage(channel.receive(), parts);
                }
            }
        } catch (IOException ended) {
            LOG.info("the old process {} has ended", predecessorPid);
        } finally {
            disconnect();
        }
    }

    private void onDrainMessage(TransferMessage message, List<UpgradePart> parts) throws IOException {
        if (message.kind().equals(UpgradeProtocol.OVERTIME.kind())) {
            overtime = true;
            graceOver.complete(null);
        } else if (!UpgradeProtocol.ENDED.receive(message, ended -> oldProcess().onReply(ended.count()))) {
            deliver(message, parts);
        }
    }

    private void disconnect() {
        channel.close();
        inheritance.onPredecessorEnded();
        overtime = false;
        graceOver.complete(null);
    }

    private void receiveUntil(TransferMessage.Kind end, List<UpgradePart> parts) throws IOException {
        for (TransferMessage message = channel.receive(); !message.kind().equals(end); message = channel.receive()) {
            deliver(message, parts);
        }
    }

    /* A message that no part takes is for a feature that the file no longer has, or from a later release. */
    private void deliver(TransferMessage message, List<UpgradePart> parts) throws IOException {
        try {
            for (UpgradePart part : parts) {
                if (part.receive(message)) {
                    break;
                }
            }
        } catch (IOException | RuntimeException e) {
            if (inheritance.waiting()) {
                throw new IOException("cannot take over the " + message.kind() + ": " + e, e);
            }
            LOG.error("cannot take over the {} of the old process", message.kind(), e);
        } finally {
            message.discard();
        }
    }

    /** Tells the predecessor why this process cannot start. */
    void fail(int exitCode, String reason) {
        try {
            channel.send(new Result(exitCode, reason).message());
        } catch (IOException e) {
            LOG.debug("cannot report the failure to the old process: {}", e.toString());
        }
    }
}
