package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The problems of a node, as a flat list. */
@NullMarked
public record ProblemList(
        @JsonPropertyDescription("Worst first; at most 100") List<ProblemReport> items,

        @JsonPropertyDescription("The number of further problems")
        int omitted) {

    private static final int MAX_ITEMS = 100;

    static ProblemList of(List<ProblemReport> problems) {
        List<ProblemReport> all = new ArrayList<>(problems);
        all.sort(Comparator.comparing(ProblemReport::severity, Comparator.nullsLast(Comparator.naturalOrder())));
        int kept = Math.min(MAX_ITEMS, all.size());
        return new ProblemList(List.copyOf(all.subList(0, kept)), all.size() - kept);
    }

    /** Unserved clients come first. Their problem replaces a plainer one with its ID. */
    static List<ProblemReport> merged(
            List<ProblemReport> core, List<ProblemReport> ofFeatures, List<ProblemReport> watched) {
        List<ProblemReport> all = new ArrayList<>(watched);
        Map<String, Integer> positions = new HashMap<>();
        for (int i = 0; i < watched.size(); i++) {
            positions.put(watched.get(i).id(), i);
        }
        Stream.concat(core.stream(), ofFeatures.stream()).forEach(problem -> {
            Integer position = positions.get(problem.id());
            if (position == null) {
                all.add(problem);
            } else {
                all.set(position, all.get(position).with(problem.relations()));
            }
        });
        return all;
    }
}
