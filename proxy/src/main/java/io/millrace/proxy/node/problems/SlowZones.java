package io.millrace.proxy.node.problems;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.control.report.ProblemReport;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The warnings about zones that have become slow, and have no requests that could test an idle zone. */
@NullMarked
final class SlowZones {

    private SlowZones() {}

    static Stream<ProblemReport> problems(List<Pool> pools) {
        return pools.stream()
                .filter(pool -> pool.samplerOrNull() != null)
                .flatMap(pool ->
                        pool.samplerOrNull().untestedSlowZones().stream().map(zone -> problem(pool.name(), zone)));
    }

    private static ProblemReport problem(String pool, String zone) {
        String text = "pool " + pool + ", zone " + zone + ": responses have become slow, and no request is safe to try"
                + " in another zone; unless they are long polls, check its backends";
        return new ProblemReport("slow " + pool + " " + zone, ProblemReport.Severity.WARNING, text, pool, null);
    }
}
