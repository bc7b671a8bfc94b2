package io.millrace.proxy.cli.warmup;

import io.millrace.healthcheck.thread.ThreadScope;
import io.millrace.proxy.control.Handover;
import io.millrace.proxy.control.report.WarmUpReport;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.socket.Descriptors;
import io.millrace.proxy.node.NodeStartException;
import java.io.IOException;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One warm-up: repeats the episodes until they give the JIT compiler hardly any work, or the time is over. */
@NullMarked
final class WarmUpRun implements SampleTraffic.Pace {

    /** The first pass is short, so that the compiler has seen every protocol before it optimizes for one. */
    private static final int FIRST_REQUESTS = 400;

    /** Each pass is longer by this much. Every episode leaves a node as garbage, so there should be few. */
    private static final int MORE_REQUESTS = 3000;

    /** The optimizing compiler takes a method after 5,000 to 15,000 calls. */
    private static final int MIN_PASSES = 4;

    /** Rarely used methods keep the compiler a little busy for minutes. */
    private static final double QUIET_SHARE = 0.25;

    /** An episode takes about half as many, and the node's connection limit does not allow for them. */
    private static final int MIN_FREE_DESCRIPTORS = 1000;

    private static final Duration TICK = Duration.ofMillis(10);

    private final long deadlineNanos;
    private final long lastPassNanos;
    private final BooleanSupplier cancelled;
    private final @Nullable CpuBudget budget;
    private boolean served;
    private int pass = 1;
    private long checkedNanos = NanoClock.now();

    private WarmUpRun(Duration limit, Duration laterPasses, boolean yields, BooleanSupplier cancelled) {
        this.cancelled = cancelled;
        deadlineNanos = checkedNanos + limit.toNanos();
        lastPassNanos = checkedNanos + laterPasses.toNanos();
        budget = yields ? new CpuBudget(Runtime.getRuntime().availableProcessors(), checkedNanos, cpuNanos()) : null;
    }

    /** For a process that serves clients: it uses only the CPU time that they leave. */
    static WarmUpRun inBackground(Duration limit, BooleanSupplier cancelled) {
        return new WarmUpRun(limit, limit, true, cancelled);
    }

    /**
     * For a process without clients.
     *
     * @param laterPasses a shorter limit, which does not cut the first pass short, because that one loads the classes
     */
    static WarmUpRun atFullSpeed(Duration limit, Duration laterPasses, BooleanSupplier cancelled) {
        return new WarmUpRun(limit, laterPasses, false, cancelled);
    }

    WarmUpReport run(Shape shape) {
        ThreadScope scope = ThreadScope.unlogged();
        try {
            return scope.call(() -> runInScope(shape));
        } finally {
            scope.awaitEnd(Duration.ofSeconds(1), NanoClock::now);
        }
    }

    private WarmUpReport runInScope(Shape shape) {
        try (Backends backends = new Backends(70_000);
                SampleConfig site = new SampleConfig(shape, backends);
                SampleTraffic traffic = new SampleTraffic(backends, site)) {
            backends.start();
            List<SampleTraffic.Episode> episodes = new ArrayList<>();
            for (Shape.Listener listener : shape.listeners()) {
                await();
                episodes.addAll(traffic.episodes(listener));
            }
            return repeat(episodes, traffic);
        } catch (IOException | NodeStartException | GeneralSecurityException | RuntimeException | LinkageError e) {
            return WarmUpReport.incomplete("cannot run the sample node: " + e);
        }
    }

    private WarmUpReport repeat(List<SampleTraffic.Episode> episodes, SampleTraffic traffic)
            throws IOException, NodeStartException {
        for (; ; pass++) {
            long beganNanos = NanoClock.now();
            long beforeMillis = compilerMillis();
            boolean allServed = true;
            for (SampleTraffic.Episode episode : episodes) {
                if (isOver()) {
                    return cutShort();
                }
                if (Descriptors.free(Descriptors.limit()) < MIN_FREE_DESCRIPTORS) {
                    return WarmUpReport.incomplete("fewer than " + MIN_FREE_DESCRIPTORS + " file descriptors are free");
                }
                double share = traffic.play(episode, FIRST_REQUESTS + (pass - 1) * MORE_REQUESTS, this);

                served |= share > 0;
                allServed &= share > 0.25;
                if (isOver()) {
                    return cutShort();
                }
            }
            long passMillis = TimeUnit.NANOSECONDS.toMillis(NanoClock.now() - beganNanos);
            if (pass >= MIN_PASSES && compilerMillis() - beforeMillis <= QUIET_SHARE * passMillis) {
                return allServed ? WarmUpReport.WARM : WarmUpReport.incomplete("most sample requests failed");
            }
        }
    }

    /** The planned end of the later passes is no failure, so it counts as a cancellation. */
    private WarmUpReport cutShort() {
        return isLate() && !cancelled.getAsBoolean()
                ? WarmUpReport.incomplete("the time ran out in pass " + pass)
                : WarmUpReport.OFF;
    }

    private boolean isLate() {
        return NanoClock.now() - deadlineNanos >= 0;
    }

    boolean hasServed() {
        return served;
    }

    private static long compilerMillis() {
        CompilationMXBean compiler = ManagementFactory.getCompilationMXBean();
        return compiler != null && compiler.isCompilationTimeMonitoringSupported()
                ? compiler.getTotalCompilationTime()
                : 0;
    }

    @Override
    public void await() {
        if (budget == null || NanoClock.now() - checkedNanos < TICK.toNanos()) {
            return;
        }
        try {
            while (!budget.hasRoom(NanoClock.now(), cpuNanos()) && !isOver()) {
                Handover.pause(TICK);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        checkedNanos = NanoClock.now();
    }

    @Override
    public boolean isOver() {
        return isLate()
                || (pass > 1 && NanoClock.now() - lastPassNanos >= 0)
                || cancelled.getAsBoolean()
                || Thread.currentThread().isInterrupted();
    }

    private static long cpuNanos() {
        return ProcessHandle.current()
                .info()
                .totalCpuDuration()
                .orElse(Duration.ZERO)
                .toNanos();
    }
}
