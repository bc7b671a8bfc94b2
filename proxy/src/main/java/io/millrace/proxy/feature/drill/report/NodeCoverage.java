package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.feature.drill.report.DrillReport.NodeResult;
import io.millrace.proxy.feature.drill.report.DrillReport.NodeResult.Coverage;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Says for each node how much of the drill its measurements cover, so that no node is silently counted as zero. */
@NullMarked
final class NodeCoverage {
    private NodeCoverage() {}

    static List<NodeResult> of(Totals totals, Map<String, Confirmation> peers, boolean ended) {
        SortedMap<String, NodeResult> nodes = new TreeMap<>();
        peers.forEach((name, presence) -> nodes.put(name, absent(name, presence)));
        totals.parts().stream()
                .collect(Collectors.groupingBy(part -> part.recording().node()))
                .forEach((name, parts) -> nodes.put(name, present(name, parts, totals, ended)));
        return List.copyOf(nodes.values());
    }

    private static NodeResult absent(String name, Confirmation presence) {
        return switch (presence) {
            case UNREACHABLE ->
                new NodeResult(name, Coverage.UNREACHABLE, "it was unreachable before the drill began", null, null);
            case CONFIRMED, PENDING, UNSUPPORTED ->
                new NodeResult(name, Coverage.MISSING, "it sent no measurements; it may be cut off", null, null);
        };
    }

    private static NodeResult present(String name, List<Totals.Part> parts, Totals totals, boolean ended) {
        Totals.Part first = parts.get(0);
        String gap = "";
        if (parts.size() > 1) {
            gap = "it restarted during the drill";
        } else if (first.late()) {
            gap = "it restarted or joined " + Units.time(first.offsetMillis()) + " after the start";
        } else if (ended && first.recording().endMillis() == null) {
            long heardMillis =
                    first.offsetMillis() + first.recording().timeline().lastMillis();
            gap = "it was last heard " + Units.time(heardMillis) + " after the start";
        }
        return new NodeResult(
                name,
                gap.isEmpty() ? Coverage.COMPLETE : Coverage.PARTIAL,
                gap,
                parts.stream()
                        .mapToLong(part -> totals.duringFault(part, Timeline.REQUESTS))
                        .sum(),
                parts.stream()
                        .mapToLong(part -> totals.duringFault(part, Timeline.FAILED))
                        .sum());
    }
}
