package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.control.decision.ReportTopic;
import io.millrace.proxy.feature.capacity.Prediction;
import io.millrace.proxy.feature.drill.Drill;
import io.millrace.proxy.feature.drill.DrillEnd;
import io.millrace.sessionsync.shared.SharedState;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One drill as this node reports it: exchanges recordings with the other nodes, and decides when the verdict is due.
 *
 * <p>Threading: {@link #update} runs on the report thread; the rest on any.
 */
@NullMarked
final class Measurement {
    private static final ReportTopic TOPIC = new ReportTopic(6);
    /** How long after the rollback the verdict waits for the other nodes. */
    private static final long VERDICT_WAIT_MILLIS = 3_000;
    /** How long after the rollback a node that was cut off can still complete the report. */
    private static final long LATE_NODE_MILLIS = TimeUnit.MINUTES.toMillis(10);

    private static final long REFRESH_MILLIS = 500;
    /** After its first minute a recording is large, and is sent less often. */
    private static final long SLOW_AFTER_MILLIS = 60_000;

    private static final long SLOW_SEND_MILLIS = 5_000;

    private final Drill drill;
    private final Recorder recorder;
    private final TrafficSource source;
    private final SharedState shared;
    /** The other nodes. One that was reachable at any time during the drill must report. */
    private final Map<String, Confirmation> peers;

    private final PeerRecordings recordings;
    private final boolean inCluster;
    private volatile @Nullable DrillEnd end;
    private volatile @Nullable DrillProgress progress;

    private volatile @Nullable Prediction prediction;
    private Recording.@Nullable Stage sentStage;
    private long sentMillis;
    private long builtMillis;
    private volatile boolean complete;
    private boolean settled;
    private volatile boolean over;

    Measurement(Drill drill, Recorder recorder, TrafficSource source, SharedState shared, boolean inCluster) {
        this.drill = drill;
        this.recorder = recorder;
        this.source = source;
        this.shared = shared;
        this.peers = new ConcurrentSkipListMap<>(shared.confirmations(List.of()));
        this.recordings = new PeerRecordings(drill.id());
        this.inCluster = inCluster;
    }

    SavedMeasurement save(boolean adopted) {
        return new SavedMeasurement(
                recorder.save(), Map.copyOf(peers), recordings.save(), prediction, complete, adopted);
    }

    /** Call it before the first update. {@code cause} is null unless the saved recording has its rollback. */
    void restore(SavedMeasurement saved, @Nullable DrillEnd cause) {
        peers.clear();
        peers.putAll(saved.peers());
        recordings.restore(saved.received());
        prediction = saved.prediction();
        complete = saved.complete();
        end = cause;
    }

    Drill drill() {
        return drill;
    }

    Recorder recorder() {
        return recorder;
    }

    void end(DrillEnd cause) {
        // A predecessor may have seen the end already.
        if (end == null) {
            end = cause;
            recorder.end();
        }
    }

    @Nullable
    DrillProgress progress() {
        return progress;
    }

    /** Whether the report will not change any more. */
    boolean over() {
        return over;
    }

    /** Returns the report if there is a new version. With {@code last}, it waits for nothing more. */
    @Nullable
    DrillReport update(boolean last) {
        long age = recorder.ageMillis();
        boolean news =
                recordings.receive(TOPIC.current(shared.reports()), age) || last || recorder.stage() != sentStage;
        if (!news && age - builtMillis < REFRESH_MILLIS) {
            return null;
        }
        builtMillis = age;
        Recording own = recorder.recording();
        send(own, age);
        Long rollback = own.endMillis();
        long sinceEnd = rollback == null ? 0 : age - rollback;
        if (rollback == null) {
            shared.confirmations(List.of())
                    .forEach((name, now) ->
                            peers.merge(name, now, (before, same) -> now == Confirmation.UNREACHABLE ? before : now));
        }
        if (settled && !news) {
            over = sinceEnd > LATE_NODE_MILLIS;
            return null;
        }
        DrillEnd cause = rollback == null ? null : end;
        boolean returning = cause != null && !last && (!own.finished() || recordings.measuring());
        boolean heardAll = recordings.rolledBack(expectedPeers());
        if (cause != null
                && (last || ((heardAll || sinceEnd >= VERDICT_WAIT_MILLIS) && !awaitsReturn(returning, sinceEnd)))) {
            complete = true;
        }
        settled = complete && !returning;
        over = settled && heardAll;
        return build(own, cause, returning);
    }

    private void send(Recording own, long age) {
        boolean due = age < SLOW_AFTER_MILLIS || age - sentMillis >= SLOW_SEND_MILLIS;
        if (inCluster && (own.stage() != sentStage || (due && !own.finished()))) {
            TOPIC.publish(shared.reports(), PeerRecordings.encode(own, recorder::ageMillis));
            sentMillis = age;
        }
        sentStage = own.stage();
    }

    private List<String> expectedPeers() {
        return peers.entrySet().stream()
                .filter(peer -> peer.getValue() == Confirmation.CONFIRMED || peer.getValue() == Confirmation.PENDING)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Only an expectation about the return holds up the verdict, since a failback may take minutes. */
    private boolean awaitsReturn(boolean returning, long sinceEnd) {
        Duration limit = drill.plan().expect().trafficReturnedWithin();
        return returning
                && limit != null
                && sinceEnd <= limit.toMillis() + Recorder.MAX_CONFIRM_MILLIS + REFRESH_MILLIS;
    }

    private DrillReport build(Recording own, @Nullable DrillEnd cause, boolean returning) {
        // The prediction for lost targets is the same whether or not they are out already.
        if (prediction == null && cause == null && (own.hasEndpoints() || !own.resumed())) {
            prediction = source.predict(drill.plan());
        }
        Totals totals = recordings.totals(own, drill.startedAt());
        DrillReport report = new ReportBuilder(drill, cause, totals).build(peers, prediction, complete, returning);
        progress = DrillProgress.of(
                report, NodeShift.asTargets(totals, drill.plan().nodes()));
        return report;
    }
}
