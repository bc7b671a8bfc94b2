package io.millrace.proxy.node.problems;

import io.millrace.proxy.control.report.OutcomeReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The recent outcomes at a listener, a route, a pool or an endpoint. Threading: one thread, but any for {@link #report}. */
@NullMarked
class Place {

    static final int RECENT_SECONDS = 10;

    /** What the tables show of a problem. */
    record Mark(String words, Severity severity) {}

    final Episode episode;
    volatile @Nullable Mark mark;

    /** How many parts of the configuration use it. */
    int uses;

    final OutcomeCounts counts;

    /** Immutable while the place is idle, as most of a large node's are. */
    private List<OutcomeSnapshot> seconds = List.of();

    private OutcomeSnapshot seen = OutcomeSnapshot.NONE;
    private long seenTotal;
    private volatile OutcomeSnapshot recent = OutcomeSnapshot.NONE;

    Place(OutcomeCounts counts, Scope scope, double minShare) {
        this.counts = counts;
        this.episode = new Episode(scope, minShare);
    }

    /** Returns the outcomes since the last call. It allocates nothing for an idle place. */
    final OutcomeSnapshot advance() {
        OutcomeSnapshot second = OutcomeSnapshot.NONE;
        if (counts.total() != seenTotal) {
            OutcomeSnapshot now = counts.snapshot();
            second = now.minus(seen);
            seen = now;
            seenTotal = now.total();
        } else if (idle()) {
            return second;
        }
        if (seconds.isEmpty()) {
            seconds = new ArrayList<>(1);
        }
        seconds.addLast(second);
        OutcomeSnapshot sum = recent.plus(second);
        recent = seconds.size() > RECENT_SECONDS ? sum.minus(seconds.removeFirst()) : sum;
        if (idle()) {
            seconds = List.of();
            recent = OutcomeSnapshot.NONE;
        }
        return second;
    }

    final OutcomeSnapshot recent() {
        return recent;
    }

    final boolean idle() {
        return recent.counts().isEmpty();
    }

    /** Whether it needs no samples until its next client. */
    boolean atRest() {
        return idle() && episode.atRest();
    }

    final OutcomeReport report() {
        OutcomeSnapshot sum = recent;
        Mark shown = mark;
        return new OutcomeReport(
                sum.count(Outcome.SERVED),
                sum.count(Outcome.FAILED),
                sum.count(Outcome.ABANDONED),
                sum.count(Outcome.COVERED),
                sum.count(Outcome.SHED),
                sum.count(Outcome.REFUSED),
                shown == null ? null : shown.words(),
                shown == null ? null : shown.severity());
    }
}
