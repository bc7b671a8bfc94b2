package io.millrace.proxy.node.reload;

import io.millrace.proxy.config.GuardConfig;
import io.millrace.proxy.control.report.GuardReport;
import io.millrace.proxy.control.report.GuardReport.GuardState;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The time after one reload in which failures are watched.
 *
 * @param before the baselines, by listener name
 * @param after returns the counts since the reload, by listener name
 */
@NullMarked
record GuardWindow(
        String id,
        GuardConfig settings,
        Instant startedAt,
        long startedNanos,
        Map<String, GuardBaseline> before,
        Supplier<Map<String, OutcomeSnapshot>> after) {

    /** The verdict so far: WATCHING, KEPT, or REVERTED if the change has to be reverted. */
    GuardReport judge(long nowNanos) {
        Map<String, OutcomeSnapshot> counts = after.get();
        FailureCount all =
                counts.values().stream().map(GuardSignal.FAILED::count).reduce(FailureCount.NONE, FailureCount::plus);
        long leftNanos = settings.window().toNanos() - (nowNanos - startedNanos);
        GuardReport report = watching(TimeUnit.NANOSECONDS.toMillis(leftNanos), all);
        String reason = GuardRule.reasonToRevert(before, counts, settings.errorRate());
        if (reason != null) {
            return report.ended(GuardState.REVERTED, reason);
        }
        return leftNanos > 0 ? report : report.ended(GuardState.KEPT, "");
    }

    GuardReport atStart() {
        return watching(settings.window().toMillis(), FailureCount.NONE);
    }

    private GuardReport watching(long leftMillis, FailureCount all) {
        long windowMillis = settings.window().toMillis();
        return new GuardReport(
                id, GuardState.WATCHING, startedAt, windowMillis, leftMillis, all.total(), all.failed(), "");
    }
}
