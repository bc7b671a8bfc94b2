package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The problems of a node, as the console, {@code ctl status} and {@code top} show them. */
@NullMarked
public record ProblemList(
        @JsonPropertyDescription("Worst first; at most 100") List<ProblemReport> items,

        @JsonPropertyDescription("The number of further problems")
        int omitted) {

    private static final int MAX_ITEMS = 100;

    /** A pure function of the other members, so that a client can apply it to the status of an older node. */
    public static ProblemList of(StatusReport status, List<ProblemReport> ofFeatures, List<ProblemReport> watched) {
        List<ProblemReport> all = merged(CoreProblems.of(status), ofFeatures, watched);
        all.sort(Comparator.comparing(ProblemReport::severity));
        int kept = Math.min(MAX_ITEMS, all.size());
        return new ProblemList(List.copyOf(all.subList(0, kept)), all.size() - kept);
    }

    /** Unserved clients come first. Their problem replaces a plainer one with its ID, and joins that of a dead pool. */
    private static List<ProblemReport> merged(
            List<ProblemReport> core, List<ProblemReport> ofFeatures, List<ProblemReport> watched) {
        Map<String, ProblemReport> first = new LinkedHashMap<>();
        watched.forEach(problem -> first.put(problem.id(), problem));
        List<ProblemReport> all = new ArrayList<>();
        for (ProblemReport problem :
                Stream.concat(core.stream(), ofFeatures.stream()).toList()) {
            String pool = problem.pool();
            ProblemReport unserved = problem.id().equals("service " + pool) ? first.remove("failures " + pool) : null;
            if (unserved != null) {
                String text = problem.text() + ";" + unserved.text().substring(("pool " + pool + ":").length());
                first.put(problem.id(), new ProblemReport(problem.id(), unserved.severity(), text, pool, null));
            } else if (!first.containsKey(problem.id())) {
                all.add(problem);
            }
        }
        all.addAll(0, first.values());
        return all;
    }
}
