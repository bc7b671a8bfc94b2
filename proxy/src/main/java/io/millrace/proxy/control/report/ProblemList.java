package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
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

    /** Unserved clients come first. Their problem replaces a plainer one with its ID. */
    private static List<ProblemReport> merged(
            List<ProblemReport> core, List<ProblemReport> ofFeatures, List<ProblemReport> watched) {
        Set<String> replaced = watched.stream().map(ProblemReport::id).collect(Collectors.toSet());
        List<ProblemReport> all = new ArrayList<>(watched);
        Stream.concat(core.stream(), ofFeatures.stream())
                .filter(problem -> !replaced.contains(problem.id()))
                .forEach(all::add);
        return all;
    }
}
