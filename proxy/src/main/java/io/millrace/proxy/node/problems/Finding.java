package io.millrace.proxy.node.problems;

import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.node.problems.ProblemAlarms.Subject;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A problem, for the status and the alarms.
 *
 * @param what the place and the cause
 * @param advice the key or the action that would help
 */
@NullMarked
record Finding(
        String id,
        Subject subject,
        Severity severity,
        @Nullable String pool,
        String what,
        String advice) {

    static Finding of(Subject subject, Severity severity, String what, String advice) {
        return new Finding(subject.pool() + " " + subject.name(), subject, severity, null, what, advice);
    }

    Finding withId(String other) {
        return new Finding(other, subject, severity, pool, what, advice);
    }

    ProblemReport report() {
        return new ProblemReport(id, severity, what + "; " + advice, pool, null);
    }
}
