package io.millrace.proxy.node.problems;

import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Lists a problem until the memory budget has closed nothing for a minute. Threading: one thread at a time. */
@NullMarked
final class BudgetWatch {
    private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);

    private long shedBefore;
    private long shed;
    private long lastShedNanos;

    /** @param totalShed since the start of the node */
    Stream<ProblemReport> sample(long totalShed, long limitBytes, long nowNanos) {
        if (totalShed != shed) {
            shed = totalShed;
            lastShedNanos = nowNanos;
        } else if (nowNanos - lastShedNanos >= QUIET_NANOS) {
            shedBefore = shed;
        }
        if (shed == shedBefore) {
            return Stream.empty();
        }
        String text = "the memory budget of %d MiB is full, and has closed %d connections or requests;"
                        .formatted(limitBytes >> 20, shed - shedBefore)
                + " if this is normal load, give the node more memory or raise node.memory-budget";
        return Stream.of(ProblemReport.of("memory-budget", Severity.WARNING, text));
    }
}
