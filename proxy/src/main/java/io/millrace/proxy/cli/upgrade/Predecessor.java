package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.control.Handover;
import io.millrace.proxy.control.report.ReloadStatus;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.ReconnectPacer;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.reload.Reloads;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The old process's steps of one upgrade. Nothing is irreversible until the successor reports that it serves.
 *
 * <p>Threading: the main thread, except for {@link #abort}.
 */
@NullMarked
final class Predecessor {

    private static final Logger LOG = LoggerFactory.getLogger(Predecessor.class);

    /** Clients wait in the kernel for this long if the successor hangs at the worst moment. */
    private static final Duration MAX_PAUSE = Duration.ofSeconds(5);

    /** For the release, and for each round of the drain. */
    private static final Duration MAX_RELEASE = Duration.ofSeconds(30);

    /** Most requests that were under way end early, and the successor needs their sessions at once. */
    private static final long QUICK_ROUNDS_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final Duration QUICK_ROUND = Duration.ofMillis(10);
    private static final Duration SLOW_ROUND = Duration.ofMillis(100);

    private static final long SWEEP_NANOS = TimeUnit.SECONDS.toNanos(1);

    private interface Step {
        void run(UpgradePart part, TransferSink successor) throws IOException;
    }

    private final Node node;
    private final List<UpgradePart> parts;
    private final SuccessorProcess successor;
    private final Consumer<String> progress;
    private final List<ReconnectPacer> pacers;
    private String stage = "while it read the file and warmed up";
    private boolean aborted;
    private boolean committed;
    private boolean successorLost;

    Predecessor(Node node, List<UpgradePart> parts, SuccessorProcess successor, Consumer<String> progress) {
        this.node = node;
        this.parts = parts;
        this.successor = successor;
        this.progress = progress;
        this.pacers = Stream.generate(ReconnectPacer::new)
                .limit(node.context().workers().count())
                .toList();
    }

    SuccessorProcess successor() {
        return successor;
    }

    /** Returns when the successor serves. If it throws, the successor has ended and this node goes on. */
    void handOver(Reloads reloads) throws UpgradeFailure, InterruptedException {
        try (SuccessorThrottle throttle = successor.throttle()) {
            progress.accept("started process " + successor.pid());
            DataInputStream warm = successor.await(UpgradeProtocol.WARM).body();
            String release = warm.readUTF();
            String sha256 = warm.available() > 0 ? warm.readUTF() : "";
            ReloadStatus status = reloads.status();
            boolean stored = status.undone() != null
                    && status.fileDiffers()
                    && status.sha256().equals(sha256);
            progress.accept("Millrace " + release
                    + (stored
                            ? " has warmed up with the stored configuration, because the file was undone"
                            : " has read the file and warmed up"));
            synchronized (reloads) {
                Upgrades.requireSettled(reloads);
                Upgrades.requireNotUndone(reloads, sha256);
                transfer(throttle);
            }
        } catch (IOException e) {
            throw new UpgradeFailure(
                    isAborted() ? "the node is stopping" : "the successor " + successor.explain(e) + " " + stage);
        } finally {
            if (!committed) {
                successor.end();
            }
        }
    }

    private void transfer(SuccessorThrottle throttle) throws IOException, UpgradeFailure, InterruptedException {
        try {
            stage = "while it started";
            run(UpgradePart::offer, UpgradeProtocol.OFFERED);
            successor.await(UpgradeProtocol.STARTED, parts);
            throttle.close();
            stage = "while it copied the state";
            run(UpgradePart::copy, UpgradeProtocol.COPIED);
            successor.await(UpgradeProtocol.COPIED);
            successor.restoreOomScore();
            stage = "while it took over the sockets";
            successor.within(MAX_PAUSE);
            long pausedNanos = NanoClock.now();
            run(UpgradePart::pause, UpgradeProtocol.PAUSED);
            successor.limitBacklog();
            successor.await(UpgradeProtocol.SERVING);
            commit();
            node.markHandedOver();
            progress.accept("process " + successor.pid() + " serves; new clients waited for at most "
                    + TimeUnit.NANOSECONDS.toMillis(NanoClock.now() - pausedNanos) + " ms");
        } finally {
            if (!committed) {
                successor.kill();
                parts.forEach(UpgradePart::resume);
            }
        }
    }

    private void run(Step step, TransferMessage.Kind end) throws IOException {
        for (UpgradePart part : parts) {
            step.run(part, successor);
        }
        successor.send(TransferMessage.of(end));
    }

    private synchronized void commit() throws IOException {
        if (aborted) {
            throw new IOException("aborted");
        }
        committed = true;
    }

    /** Ends the upgrade unless the successor serves already. */
    synchronized void abort() {
        if (!committed) {
            aborted = true;
            successor.kill();
        }
    }

    private synchronized boolean isAborted() {
        return aborted;
    }

    /** Gives up the sockets, the cluster and the state directory. If it throws, there is still no way back. */
    void release() throws UpgradeFailure, InterruptedException {
        node.context().workers().onEach(worker -> pacers.get(worker.index()).delay(worker));
        runAll(UpgradePart::release);
        try {
            successor.within(MAX_RELEASE);
            successor.send(TransferMessage.of(UpgradeProtocol.RELEASED));
            successor.await(UpgradeProtocol.DONE);
        } catch (IOException e) {
            successorLost = true;
            throw new UpgradeFailure("the successor " + successor.explain(e)
                    + " after it had taken over the sockets; check that a node runs");
        }
    }

    /** Serves the connections that stay here until they have ended, the time is over or a stop is asked for. */
    void drain(DrainLimits limits, Future<?> stop) throws InterruptedException {
        // A drain discards compiled code. This process needs the quick replacement, but not the optimized one.
        ThreadPriority.lowerOptimizer(node.context().workers());
        LOG.info("draining {} connections for {}", node.admission().open(), limits.describe());
        List<IdleSweep> sweeps = Stream.generate(() -> new IdleSweep(limits))
                .limit(node.context().workers().count())
                .toList();
        long graceNanos = limits.grace().toNanos();
        long limitNanos = limits.longest().toNanos();
        long nextSweepNanos = 0;
        boolean overtime = false;
        boolean alone = false;
        long beganNanos = NanoClock.now();
        ReconnectClock clock = new ReconnectClock(
                new WorkerLoad(Path.of("/proc/self"), beganNanos)::times,
                new WorkerLoad(Path.of("/proc", String.valueOf(successor.pid())), beganNanos)::times);
        for (boolean last = false; !last; ) {
            long elapsedNanos = NanoClock.now() - beganNanos;
            Handover.pause(elapsedNanos < QUICK_ROUNDS_NANOS ? QUICK_ROUND : SLOW_ROUND);
            long pacedNanos = clock.advance(NanoClock.now() - beganNanos);
            node.context()
                    .workers()
                    .onEach(worker -> pacers.get(worker.index()).release(elapsedNanos, pacedNanos, limits.grace()));
            if (limits.extended() && elapsedNanos >= nextSweepNanos) {
                nextSweepNanos = elapsedNanos + SWEEP_NANOS;
                closeIdle(sweeps, elapsedNanos);
                if (!overtime && elapsedNanos >= graceNanos) {
                    overtime = true;
                    announceOvertime();
                }
            }
            if (!alone && !successor.alive()) {
                alone = true;
                successorLost = true;
                parts.forEach(UpgradePart::onSuccessorExit);
                limitNanos = Math.min(limitNanos, elapsedNanos + graceNanos);
            }
            last = node.admission().idle() || elapsedNanos >= limitNanos || stop.isDone();
            if (!successorLost) {
                runAll(UpgradePart::whileDraining);
                serveRequests();
            }
        }
    }

    private void serveRequests() {
        try {
            for (var next = successor.poll(); next.isPresent(); next = successor.poll()) {
                successor.send(UpgradeProtocol.ENDED.of(new UpgradeProtocol.Ended(endConnections(next.get()))));
            }
        } catch (IOException gone) {
            successorLost = true;
        }
    }

    private int endConnections(TransferMessage request) {
        try {
            return parts.stream()
                    .flatMap(part -> part.endConnections(request).stream())
                    .findFirst()
                    .orElse(-1);
        } catch (RuntimeException e) {
            LOG.error("cannot serve the successor's request {}", request.kind(), e);
            return -1;
        }
    }

    private void closeIdle(List<IdleSweep> sweeps, long elapsedNanos) {
        AtomicInteger closed = new AtomicInteger();
        node.context()
                .workers()
                .onEach(worker -> closed.addAndGet(sweeps.get(worker.index()).run(worker, elapsedNanos)));
        if (closed.get() > 0) {
            LOG.info("draining: closed {} connections that carried no data", closed);
        }
    }

    private void announceOvertime() {
        try {
            successor.within(successorLost ? Duration.ZERO : MAX_RELEASE);
            successor.send(UpgradeProtocol.OVERTIME.of(new UpgradeProtocol.Overtime()));
        } catch (IOException gone) {
            successorLost = true;
        }
    }

    /* One part's failure must not keep the others from letting go. */
    private void runAll(Step step) {
        for (UpgradePart part : parts) {
            try {
                successor.within(successorLost ? Duration.ZERO : MAX_RELEASE);
                step.run(part, successor);
            } catch (IOException e) {
                if (!successorLost) {
                    LOG.warn("the successor takes no more connections or sessions: {}", e.getMessage());
                }
                successorLost = true;
            } catch (RuntimeException e) {
                LOG.error("a step of the upgrade failed by a bug in Millrace", e);
            }
        }
    }
}
