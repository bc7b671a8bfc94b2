package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The problems of a node, as the console, {@code ctl status} and {@code top} show them. */
@NullMarked
public record ProblemList(
        @JsonPropertyDescription("Worst first; at most 100") List<ProblemReport> items,

        @JsonPropertyDescription("The number of further problems")
        int omitted) {

    private static final int MAX_ITEMS = 100;

    /** A pure function of the other members, so that a client can apply it to the status of an older node. */
    public static ProblemList of(StatusReport status, List<ProblemReport> ofFeatures) {
        List<ProblemReport> all = new ArrayList<>(CoreProblems.of(status));
        all.addAll(ofFeatures);
        all.sort(Comparator.comparing(ProblemReport::severity));
        int kept = Math.min(MAX_ITEMS, all.size());
        return new ProblemList(List.copyOf(all.subList(0, kept)), all.size() - kept);
    }
}
