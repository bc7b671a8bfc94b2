package io.millrace.proxy.feature.drill;

import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.feature.drill.report.DrillReport;
import io.millrace.proxy.feature.drill.report.DrillReports;
import io.millrace.proxy.feature.drill.report.SavedMeasurement;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Passes the drill, its measurement and the recent reports to the successor in an upgrade.
 *
 * <p>The successor fails the targets from its start, since it has the lease. The predecessor measures until its release,
 * and the successor then adds the requests that it has served meanwhile. The offer has the same content as the release,
 * in case the predecessor dies in between.
 *
 * <p>Threading: the thread of the upgrade. The measurement changes hands under the lock of the decisions.
 */
@NullMarked
final class DrillUpgrade implements UpgradePart, DrillListener {

    private static final StateMessage<LatestDrill> DRILL = new StateMessage<>("drill/1", LatestDrill.class);
    private static final StateMessage<DrillReport> REPORT = new StateMessage<>("drill-report/1", DrillReport.class);

    /** {@code measurement} is null once the report is final. */
    record LatestDrill(SavedDrill drill, @Nullable SavedMeasurement measurement) {}

    private final Inheritance inheritance;
    private final DrillRecords records;
    private final Drills drills;
    private final DrillReports reports;
    private List<DrillReport> offered = List.of();
    private volatile @Nullable LatestDrill inherited;

    /** Whether the predecessor still measures. Then {@link #seen} has what the reports of this process must catch up on. */
    private boolean deferring;

    private Drills.@Nullable State seen;

    DrillUpgrade(Inheritance inheritance, DrillRecords records, Drills drills, DrillReports reports) {
        this.inheritance = inheritance;
        this.records = records;
        this.drills = drills;
        this.reports = reports;
        this.deferring = inheritance.waiting();
    }

    /** Call it after the stored reports are loaded, and before the decisions are opened. */
    void open() {
        REPORT.take(inheritance, reports::inherit);
        DRILL.take(inheritance, this::inherit);
    }

    /** Call it when the first configuration is active. */
    void awaitRelease() {
        if (inheritance.waiting()) {
            reports.suspend();
            inheritance.onceReleased(() -> records.locked(this::takeOver));
        }
    }

    @Override
    public void offer(TransferSink successor) throws IOException {
        offered = List.of();
        send(successor);
    }

    @Override
    public void release(TransferSink successor) throws IOException {
        records.locked(drills::release);
        reports.close();
        send(successor);
    }

    private void send(TransferSink successor) throws IOException {
        List<DrillReport> recent = reports.recent();
        for (int i = recent.size() - 1; i >= 0; i--) {
            if (!offered.contains(recent.get(i))) {
                successor.send(REPORT.of(recent.get(i)));
            }
        }
        offered = recent;
        List<LatestDrill> latest = new ArrayList<>(1);
        records.locked(() -> {
            SavedDrill drill = drills.save();
            if (drill != null) {
                latest.add(new LatestDrill(drill, reports.save(drill.id())));
            }
        });
        for (LatestDrill each : latest) {
            successor.send(DRILL.of(each));
        }
    }

    @Override
    public boolean receive(TransferMessage message) {
        return REPORT.receive(message, reports::inherit) || DRILL.receive(message, this::inherit);
    }

    private void inherit(LatestDrill latest) {
        inherited = latest;
        drills.inherit(latest.drill());
    }

    @Override
    public void onStarted(Drill drill, boolean resumed) {
        if (deferring) {
            seen = new Drills.State(drill, null, null);
        } else {
            reports.onStarted(drill, resumed);
        }
    }

    @Override
    public void onEnded(Drill drill, DrillEnd end) {
        if (deferring) {
            seen = new Drills.State(drill, end, null);
        } else {
            reports.onEnded(drill, end);
        }
    }

    private void takeOver() {
        LatestDrill latest = inherited;
        Drills.State own = seen;
        boolean same = latest != null
                && own != null
                && own.drill().id().equals(latest.drill().id());
        // A running drill that this process does not know would never end in its measurement.
        boolean continued = latest != null && (same || latest.drill().end() != null) && resume(latest);
        reports.takeOver();
        if (own != null && own.end() == null && !(same && continued)) {
            reports.onStarted(own.drill(), true);
        } else if (own != null && own.end() != null) {
            reports.onEnded(own.drill(), own.end());
        }
        deferring = false;
        inherited = null;
    }

    private boolean resume(LatestDrill latest) {
        Drill drill = latest.drill().drill().orElse(null);
        SavedMeasurement measurement = latest.measurement();
        if (drill == null || measurement == null) {
            return false;
        }
        reports.resume(drill, latest.drill().end(), measurement);
        return true;
    }
}
