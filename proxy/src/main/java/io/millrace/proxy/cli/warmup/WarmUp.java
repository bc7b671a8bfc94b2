package io.millrace.proxy.cli.warmup;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.WarmUpMode;
import io.millrace.proxy.control.report.WarmUpReport;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.WarmUpPart;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when the process warms up: before it takes over in an upgrade, after its start, and when its configuration
 * comes to use more code.
 *
 * <p>Threading: the main thread calls it. The warm-up runs on a thread of its own, which ends when it is idle.
 */
@NullMarked
public final class WarmUp implements WarmUpPart, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);
    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** Real traffic and the warm-up in the background do the rest. */
    private static final Duration TAKEOVER_LIMIT = Duration.ofSeconds(4);

    /** A controller's changes come in bursts, and each check reads all routes. */
    private static final long CHANGE_DELAY_SECONDS = 5;

    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-warm-up");
    private final boolean automatic;
    private final Future<?> stop;
    private final AtomicBoolean checkPlanned = new AtomicBoolean();
    private final Set<Object> warmed = new HashSet<>();
    private long firstDelaySeconds;
    private volatile WarmUpReport report;
    private volatile boolean suspended = true;

    /**
     * @param automatic false if {@code auto} means off
     * @param stop completes when the process is asked to stop
     */
    public WarmUp(Config first, boolean automatic, Future<?> stop) {
        this.automatic = automatic;
        this.stop = stop;
        report = isWanted(first, false) ? WarmUpReport.WARMING : WarmUpReport.OFF;
    }

    boolean isWanted(Config config, boolean succeedsBusyNode) {
        return switch (config.node().warmUp()) {
            case ON -> true;
            case OFF -> false;
            case AUTO ->
                automatic
                        && (succeedsBusyNode
                                || config.cluster() != null
                                || config.features().stream()
                                        .anyMatch(each ->
                                                each instanceof WarmUpMode.Standby standby && standby.takesOver()));
        };
    }

    /**
     * Blocks for at most {@code limit}, and returns whether it has sent traffic.
     *
     * @param giveWay runs first on the warm-up's thread, to lower its priority
     */
    public boolean beforeTakeover(
            Config config, ProcessHandle predecessor, boolean busy, Duration limit, Runnable giveWay) {
        if (isWanted(config, busy) && !limit.isNegative()) {
            Future<?> exit = predecessor.onExit();
            WarmUpRun run = WarmUpRun.atFullSpeed(
                    Collections.min(List.of(limit, LIMIT)), TAKEOVER_LIMIT, () -> stop.isDone() || exit.isDone());
            // The buffer allocator's cache of a thread is freed only when that thread ends.
            CompletableFuture.runAsync(
                            () -> {
                                giveWay.run();
                                warm(Shape.of(config), run);
                            },
                            thread)
                    .join();
            if (report.equals(WarmUpReport.OFF) && run.hasServed()) {
                LOG.info("warm-up ends early, for the takeover");
            }
            if (!report.equals(WarmUpReport.WARM) && isWanted(config, false)) {
                // The rest runs in the background, once the clients have moved.
                warmed.clear();
                report = WarmUpReport.WARMING;
                firstDelaySeconds = CHANGE_DELAY_SECONDS;
            }
            return run.hasServed();
        }
        return false;
    }

    /** Blocks for a whole warm-up, for the profiles of the class archive. */
    public void train(Config config) {
        warm(Shape.of(config), WarmUpRun.atFullSpeed(LIMIT, LIMIT, stop::isDone));
    }

    /** Warms up in the background from now on, whenever the node needs it. */
    public void follow(Node node) {
        suspended = false;
        planCheck(node, firstDelaySeconds);
    }

    @Override
    public void onConfigChange(Node node) {
        planCheck(node, CHANGE_DELAY_SECONDS);
    }

    @Override
    public WarmUpReport report() {
        return report;
    }

    /** Cancels the warm-up until the next {@link #follow}. */
    public void suspend() {
        suspended = true;
    }

    private void planCheck(Node node, long delaySeconds) {
        if (!suspended && isWanted(node.inForce().config(), false) && checkPlanned.compareAndSet(false, true)) {
            var unused = thread.schedule(() -> check(node), delaySeconds, TimeUnit.SECONDS);
        }
    }

    private void check(Node node) {
        checkPlanned.set(false);
        BooleanSupplier cancelled = () ->
                suspended || stop.isDone() || node.inForce().config().node().warmUp() == WarmUpMode.OFF;
        Shape shape = Shape.of(node.inForce().config());
        if (warmed.isEmpty() || !warmed.containsAll(shape.traits())) {
            warm(shape, WarmUpRun.inBackground(LIMIT, cancelled));
        }
    }

    private void warm(Shape shape, WarmUpRun run) {
        if (shape.listeners().isEmpty()) {
            report = WarmUpReport.OFF;
            return;
        }
        report = WarmUpReport.WARMING;
        long beganNanos = NanoClock.now();
        WarmUpReport result = run.run(shape);
        long seconds = TimeUnit.NANOSECONDS.toSeconds(NanoClock.now() - beganNanos);
        if (result.reason() != null) {
            LOG.info("warm-up incomplete after {} s: {}", seconds, result.reason());
        } else if (result.equals(WarmUpReport.WARM)) {
            LOG.info("warm-up complete after {} s", seconds);
        }
        // Only a cancelled one is repeated. What has failed once would fail again after every change.
        if (!result.equals(WarmUpReport.OFF)) {
            warmed.addAll(shape.traits());
        }
        report = result;
    }

    @Override
    public void close() {
        suspend();
        OnDemandThread.finish(thread);
    }
}
