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
    private final List<ProcessHandle> processes;
    private final BooleanSupplier cancelled;
    private final CpuBudget budget;
    private boolean served;
    private long checkedNanos = NanoClock.now();

    /** @param processes those whose CPU time comes first */
    WarmUpRun(Duration limit, List<ProcessHandle> processes, BooleanSupplier cancelled) {
        this.processes = processes;
        this.cancelled = cancelled;
        deadlineNanos = checkedNanos + limit.toNanos();
        budget = new CpuBudget(Runtime.getRuntime().availableProcessors(), checkedNanos, cpuNanos());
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
        for (int pass = 1; ; pass++) {
            long beganNanos = NanoClock.now();
            long beforeMillis = compilerMillis();
            boolean allServed = true;
            for (SampleTraffic.Episode episode : episodes) {
                if (Descriptors.free(Descriptors.limit()) < MIN_FREE_DESCRIPTORS) {
                    return WarmUpReport.incomplete("fewer than " + MIN_FREE_DESCRIPTORS + " file descriptors are free");
                }
                double share = traffic.play(episode, FIRST_REQUESTS + (pass - 1) * MORE_REQUESTS, this);

                served |= share > 0;
                allServed &= share > 0.25;
                if (isOver()) {
                    return cancelled.getAsBoolean()
                            ? WarmUpReport.OFF
                            : WarmUpReport.incomplete("the time ran out in pass " + pass);
                }
            }
            long passMillis = TimeUnit.NANOSECONDS.toMillis(NanoClock.now() - beganNanos);
            if (pass >= MIN_PASSES && compilerMillis() - beforeMillis <= QUIET_SHARE * passMillis) {
                return allServed ? WarmUpReport.WARM : WarmUpReport.incomplete("most sample requests failed");
            }
        }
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
        if (NanoClock.now() - checkedNanos < TICK.toNanos()) {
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
        return NanoClock.now() - deadlineNanos >= 0
                || cancelled.getAsBoolean()
                || Thread.currentThread().isInterrupted();
    }

    private long cpuNanos() {
        long sum = 0;
        for (ProcessHandle process : processes) {
            sum += process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos();
        }
        return sum;
    }
}
