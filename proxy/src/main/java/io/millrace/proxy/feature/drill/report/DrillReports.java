package io.millrace.proxy.feature.drill.report;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.control.decision.ReportTopic;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.feature.drill.Drill;
import io.millrace.proxy.feature.drill.DrillEnd;
import io.millrace.proxy.feature.drill.DrillListener;
import io.millrace.proxy.feature.drill.report.DrillReport.Verdict;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.sessionsync.shared.NodeReports;
import io.millrace.sessionsync.shared.SharedState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the drills of a node, applies their abort rule, and keeps their reports.
 *
 * <p>Samples are taken on one thread, and reports are built and sent on another, so that neither a report nor
 * a reload delays a sample or an abort. Threading: any thread but a worker or the health loop, unless a method says so.
 */
@NullMarked
public final class DrillReports implements DrillListener {
    private static final Logger LOG = LoggerFactory.getLogger(DrillReports.class);
    /** The topic with a node's latest report, for the nodes that missed the end of the drill. */
    private static final ReportTopic REPORT_TOPIC = new ReportTopic(7);

    private static final long UPDATE_MILLIS = 50;
    private static final long SAVE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final String node;
    private final TrafficSource source;
    private final SharedState shared;
    private final boolean inCluster;
    private final BiConsumer<String, String> abort;
    private final ReportStore store;
    private final Baseline baseline = new Baseline();
    private final ScheduledExecutorService sampler = OnDemandThread.named("millrace-drill-sampler");
    private final ScheduledExecutorService reporter = OnDemandThread.named("millrace-drill-report");
    private final Map<Verdict, LongAdder> verdicts = new EnumMap<>(Verdict.class);
    private final Map<String, ByteBuffer> adopted = new HashMap<>();
    private volatile @Nullable Measurement current;
    /** The drill whose report was last taken from a peer. This node's own does not replace it. */
    private volatile String adoptedId = "";

    /** Whether another process has the state directory, as during an upgrade. */
    private volatile boolean suspended;

    private volatile @Nullable Counters idle;

    // These belong to the report thread.
    private @Nullable DrillReport saved;
    private long savedNanos;

    /** {@code abort} takes the ID of a drill whose error rate is too high, and the reason. It must not block. */
    public DrillReports(
            String node,
            TrafficSource source,
            SharedState shared,
            boolean inCluster,
            @Nullable StateDirectory stateDirectory,
            BiConsumer<String, String> abort) {
        this.node = node;
        this.source = source;
        this.shared = shared;
        this.inCluster = inCluster;
        this.abort = abort;
        this.store = new ReportStore(stateDirectory);
        Stream.of(Verdict.values()).forEach(verdict -> verdicts.put(verdict, new LongAdder()));
    }

    /** Reads the stored reports. */
    public void load() {
        store.load();
    }

    /** Starts to read the counters once a second on {@code executor}, which may be the health loop. */
    public Future<?> watchBaseline(ScheduledExecutorService executor) {
        return executor.scheduleWithFixedDelay(
                () -> baseline.read(source.pools(), Counters.dnsAnswers(source)),
                Baseline.INTERVAL_MILLIS,
                Baseline.INTERVAL_MILLIS,
                TimeUnit.MILLISECONDS);
    }

    /** In a successor: stores nothing until {@link #takeOver}. Call it once there are pools, before the first client. */
    public void suspend() {
        suspended = true;
        idle = Counters.read(source, pool -> true);
    }

    /** Adds a report of the predecessor, which may not have been able to write it. */
    public void inherit(DrillReport report) {
        if (!report.equals(store.get(report.id()))) {
            store.put(report);
            store.save(report);
        }
    }

    /** Continues a measurement of the predecessor, before {@link #takeOver}. {@code end} is null if the drill was running. */
    public void resume(Drill drill, @Nullable DrillEnd end, SavedMeasurement earlier) {
        Recorder recorder = new Recorder(drill, earlier.recorder(), source, Objects.requireNonNull(idle));
        Measurement continued = new Measurement(drill, recorder, source, shared, inCluster);
        continued.restore(earlier, end);
        adoptedId = earlier.adopted() ? drill.id() : "";
        current = continued;
        later(sampler, 0, () -> sample(continued, ""));
        later(reporter, 0, () -> {
            saved = store.get(drill.id());
            savedNanos = NanoClock.now() - SAVE_NANOS;
            update(continued);
        });
    }

    /** Ends {@link #suspend}. An unfinished report that no measurement continues counts as interrupted. */
    public void takeOver() {
        Measurement measuring = current;
        store.all().stream()
                .filter(report -> !report.complete() || report.returning())
                .filter(report -> measuring == null || !measuring.drill().id().equals(report.id()))
                .forEach(report -> store.put(report.interrupted()));
        idle = null;
        suspended = false;
    }

    /** The measurement of this drill, up to this moment; null if there is none or its report is final. */
    public @Nullable SavedMeasurement save(String id) {
        Measurement measuring = current;
        if (measuring == null || measuring.over() || !measuring.drill().id().equals(id)) {
            return null;
        }
        // The next sample sees a breach of the abort rule again.
        measuring.recorder().sample();
        return measuring.save(id.equals(adoptedId));
    }

    @Override
    public void onStarted(Drill drill, boolean resumed) {
        if (sampler.isShutdown()) {
            return;
        }
        Measurement previous = current;
        if (previous != null) {
            previous.recorder().finish();
        }
        Recorder recorder = new Recorder(drill, node, resumed, source, baseline.readings());
        Measurement started = new Measurement(drill, recorder, source, shared, inCluster);
        current = started;
        later(sampler, 0, () -> sample(started, ""));
        later(reporter, 0, () -> {
            if (previous != null && !previous.over()) {
                keep(previous.update(true));
            }
        });
        // The first report loads many classes, which must not compete with the switch for a processor.
        later(reporter, 2 * UPDATE_MILLIS, () -> update(started));
    }

    @Override
    public void onEnded(Drill drill, DrillEnd end) {
        Measurement running = current;
        if (running != null && running.drill().id().equals(drill.id())) {
            running.end(end);
        }
    }

    private void sample(Measurement measurement, String lastBreach) {
        String breach = Objects.requireNonNullElse(measurement.recorder().sample(), "");
        if (!breach.isEmpty() && lastBreach.isEmpty()) {
            abort.accept(measurement.drill().id(), breach);
        }
        if (measurement.recorder().stage() != Recording.Stage.FINISHED) {
            later(sampler, Recorder.INTERVAL_MILLIS, () -> sample(measurement, breach));
        }
    }

    private void update(Measurement measurement) {
        if (measurement.equals(current) && !measurement.over() && !sampler.isShutdown()) {
            later(reporter, UPDATE_MILLIS, () -> update(measurement));
            keep(measurement.update(false));
        }
    }

    private static void later(ScheduledExecutorService thread, long millis, Runnable task) {
        var unused = thread.schedule(
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException e) {
                        LOG.error("measuring a drill failed", e);
                    }
                },
                millis,
                TimeUnit.MILLISECONDS);
    }

    private void keep(@Nullable DrillReport report) {
        if (report == null || report.id().equals(adoptedId)) {
            return;
        }
        DrillReport before = saved != null && saved.id().equals(report.id()) ? saved : null;
        if (report.complete() && (before == null || !before.complete())) {
            DrillReport shown = report.shown();
            Objects.requireNonNull(verdicts.get(shown.verdict())).increment();
            LOG.info("drill {} ({}) {}: {}", shown.name(), shown.id(), Words.word(shown.verdict()), shown.summary());
        }
        boolean due = before == null
                || before.verdict() != report.verdict()
                || (report.complete() && !report.returning())
                || NanoClock.now() - savedNanos >= SAVE_NANOS;
        store.put(report);
        if (due) {
            saved = report;
            savedNanos = NanoClock.now();
            store.save(report);
            share(report);
        }
    }

    private void share(DrillReport report) {
        Measurement measuring = current;
        boolean resumed = measuring != null && measuring.recorder().resumed();
        if (inCluster && report.complete() && !resumed) {
            byte[] message = ReportJson.compress(report);
            if (message.length <= NodeReports.MAX_BYTES) {
                REPORT_TOPIC.publish(shared.reports(), message);
            }
        }
    }

    /** Takes over the latest reports of the other nodes, if this node did not measure those drills to their end. */
    private synchronized void adoptFromPeers() {
        Map<String, ByteBuffer> offered = REPORT_TOPIC.current(shared.reports());
        offered.forEach((peer, message) -> {
            if (!message.equals(adopted.get(peer))) {
                try {
                    adopt(ReportStore.checked(ReportJson.decompress(message, DrillReport.class)));
                } catch (IOException | RuntimeException e) {
                    LOG.debug("the drill report of node {} cannot be read", peer, e);
                }
            }
        });
        adopted.clear();
        adopted.putAll(offered);
    }

    private void adopt(DrillReport report) {
        Measurement measuring = current;
        DrillReport known = store.get(report.id());
        boolean own = measuring != null && measuring.drill().id().equals(report.id());
        boolean better = known == null
                ? store.all().stream().allMatch(other -> other.startedAt().isBefore(report.startedAt()))
                : known.end() == null || known.returning();
        // The peers still have what this node measured before it restarted.
        if (own ? measuring != null && measuring.recorder().resumed() : better) {
            adoptedId = report.id();
            store.put(report);
            store.save(report);
        }
    }

    /** The recent reports, newest first. That of a running drill has the figures so far. */
    public List<DrillReport> recent() {
        if (!suspended) {
            adoptFromPeers();
        }
        return store.all();
    }

    /** The newest report that has a verdict. It does not block for long, so metrics may call it. */
    public @Nullable DrillReport lastJudged() {
        return store.all().stream().filter(DrillReport::complete).findFirst().orElse(null);
    }

    /** Null unless this node measures that drill and has its first figures. */
    public @Nullable DrillProgress progress(String id) {
        Measurement measuring = current;
        return measuring != null && measuring.drill().id().equals(id) ? measuring.progress() : null;
    }

    /** Why stored reports were skipped or cannot be written. */
    public List<String> problems() {
        return store.problems();
    }

    /** How many drills got this verdict since the process started. */
    public long count(Verdict verdict) {
        return Objects.requireNonNull(verdicts.get(verdict)).sum();
    }

    /** Stops measuring and stores what there is. It must run before the health thread ends. A second call does nothing. */
    public void close() {
        OnDemandThread.finish(sampler);
        Measurement measuring = current;
        later(reporter, 0, () -> {
            DrillReport last =
                    measuring == null ? null : store.get(measuring.drill().id());
            if (last != null && !last.equals(saved)) {
                store.save(last);
            }
        });
        OnDemandThread.finish(reporter);
    }
}
